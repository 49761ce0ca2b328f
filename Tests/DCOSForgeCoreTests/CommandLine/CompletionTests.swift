import ForgeModel
import Foundation
import Testing

@testable import ForgeTestBasics
@testable import ForgeTestHosts

/// Tests of shell tab completion.
@Suite(.limited(.io)) struct CompletionTests {
  /// Completes the last word of `line` by calling the script `completion` as readline does.
  private func completions(_ line: [String], in tool: Executable) async throws -> [String] {
    let script = """
      tool=$1; shift; export DCOSFORGE_STATE_DIR=$PWD/state
      dcosforge() { "$tool" "$@"; }
      source ./completion
      COMP_WORDS=(dcosforge "$@"); COMP_CWORD=$#; COMP_LINE="${COMP_WORDS[*]}"
      COMP_POINT=${#COMP_LINE}
      _dcosforge dcosforge "${COMP_WORDS[COMP_CWORD]}" "${COMP_WORDS[COMP_CWORD-1]}"
      [ ${#COMPREPLY[@]} = 0 ] || printf '%s\\n' "${COMPREPLY[@]}"
      """
    let result = try await LocalProgram.run(
      ["/bin/bash", "-c", script, "bash", Executable.path] + line,
      directory: tool.directory.path(percentEncoded: false))
    #expect(result.standardError.isEmpty, "\(line)")
    return result.standardOutput.split(separator: "\n").map(String.init)
  }

  @Test func bashCompletesNodeNamesRunNumbersAndIDsForTheExplainCommand() async throws {
    try await Executable.inDirectory { tool in
      let nodes =
        "{names: b1, role: bootstrap, address: 10.1.1.8}, "
        + "{names: m1, role: master, address: 10.1.1.9}"
      try tool.write("version: 1\nnodes: [\(nodes)]\n", to: "north.yaml")
      let script = try await tool.run("--generate-completion-script", "bash")
      try tool.write(script.standardOutput, to: "completion")
      #expect(try await completions(["exec", "--node", "lxzk"], in: tool).sorted() == Self.masters)
      #expect(try await completions(["wait", "lxb001,lxzk01"], in: tool) == ["lxb001,lxzk01"])
      #expect(try await completions(["logs", "-c", "north.yaml", "m"], in: tool) == ["m1"])
      #expect(
        try await completions(["explain", "no-zookeeper-l"], in: tool) == ["no-zookeeper-leader"])
      #expect(try await completions(["explain", "master_li"], in: tool) == ["master_list"])
      #expect(
        try await completions(["rehearse", "--fault", "never-boots=lxb"], in: tool).count == 3)
      #expect(try await completions(["timeline", "--run", ""], in: tool).isEmpty)
      let state = tool.directory.appending(path: "state/dcos_gsi")
      try FileManager.default.createDirectory(at: state, withIntermediateDirectories: true)
      try tool.write(
        #"{"schema":1,"time":"2024-01-01T00:00:00.000Z","elapsed_ms":0,"event":"run-started","#
          + #""command":"up","cluster":"dcos_gsi","steps":1}"# + "\n",
        to: "state/dcos_gsi/journal.ndjson")
      try FileManager.default.setAttributes(
        [.posixPermissions: 0o600], ofItemAtPath: state.path + "/journal.ndjson")
      #expect(try await completions(["timeline", "--run", ""], in: tool) == ["1"])
      // An invalid cluster file produces no completions and no error output.
      try tool.write("version: [", to: "dcosforge.yaml")
      #expect(try await completions(["exec", "--node", "lxzk"], in: tool).isEmpty)
    }
  }

  private static let masters = ["lxzk01", "lxzk02", "lxzk03"]
}
