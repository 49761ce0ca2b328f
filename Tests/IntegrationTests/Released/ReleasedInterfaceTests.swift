import Foundation
import Testing

@testable import ForgeModel
@testable import ForgeTestBasics
@testable import ForgeTestHosts
@testable import ForgeTestSamples
@testable import ForgeTestSandboxes
@testable import ForgeTestSimulated

/// Tests that scripts written for an earlier release keep working. ``ReleaseRecorder`` adds each
/// release's commands, options, exit codes and output fields to `Released/Recorded/interface.txt`.
@Suite(.limited(.io)) struct ReleasedInterfaceTests {
  private static let calls = [
    "validate -o json", "validate --genconf genconf -o json", "validate -o sarif",
    "rehearse --seed 7 -o json", "rehearse --seeds 1..3 -o json", "render config",
    "explain resolvers -o json", "explain -o json", "config show -o json", "config schema",
    "plan -o json", "status -o json", "status -o prometheus", "diagnose -o json",
    "repair -o json", "doctor -o json", "history -o json", "endpoints -o json",
    "exec --all -o json -- true", "cp --all -o json image :/tmp/", "snapshot list -o json",
    "destroy --yes -o json", "explain resolvers",
  ]

  @Test(.needs(.isolatedState, .curl, .ssh, .xorriso))
  func everyReleasedCommandOptionAndOutputFieldStillExists() async throws {
    let recorded = try Release.interface()
    let today = try await Self.facts(of: Executable.path)
    #expect(recorded.count > 1900)
    #expect(recorded.subtracting(today).sorted() == [])
  }

  static func facts(of executable: String) async throws -> Set<String> {
    var facts: Set<String> = []
    try await Executable.inDirectory { tool in
      let directory = tool.directory.path(percentEncoded: false)
      func run(_ call: String) async throws -> CommandResult {
        try await LocalProgram.run(
          ["/usr/bin/unshare", "--net", executable]
            + call.split(separator: " ").map(String.init),
          environment: ["DCOSFORGE_STATE_DIR": directory + "/state"], directory: directory)
      }
      try prepare(tool)
      let help = Data(try await run("--experimental-dump-help").standardOutput.utf8)
      let root = try JSONSerialization.jsonObject(with: help) as? [String: Any]
      facts = options(of: try #require(root?["command"] as? [String: Any]), "")
      for call in calls where facts.contains("command " + call.prefix { $0 != " " }) {
        let result = try await run(call)
        // A usage error means that this build of dcosforge lacks one of the options in the command
        // line.
        guard !result.standardError.contains("Usage:") else { continue }
        facts.formUnion(
          (["\(result.status)"] + fields(in: result.standardOutput)).map { "\(call): \($0)" })
      }
    }
    return facts
  }

  private static func prepare(_ tool: Executable) throws {
    try tool.writeArtifacts()
    try tool.write(
      """
      version: 1
      hypervisor: {uri: "test:///default", allow_overcommit: true}
      image: {source: image}
      dcos: {installer: {source: installer}}
      """, to: "dcosforge.yaml")
    try FileManager.default.createDirectory(
      at: tool.directory.appending(path: "genconf"), withIntermediateDirectories: false)
    try tool.write(Genconf.file([("unknown_key", "x")]), to: "genconf/config.yaml")
    try tool.write("#!/bin/sh\necho 10.1.1.49\n", to: "genconf/ip-detect")
  }

  /// Returns one line for each command, alias, option and listed option value.
  private static func options(of command: [String: Any], _ words: String) -> Set<String> {
    var facts: Set<String> = []
    for argument in command["arguments"] as? [[String: Any]] ?? [] {
      for name in argument["names"] as? [[String: String]] ?? [] {
        let option = "option\(words) \(name["kind"] == "long" ? "--" : "-")\(name["name"] ?? "")"
        let values = argument["allValues"] as? [String] ?? []
        facts.formUnion([option] + values.map { "\(option)=\($0)" })
      }
    }
    for child in command["subcommands"] as? [[String: Any]] ?? [] {
      let names = [child["commandName"] as? String ?? ""] + (child["aliases"] as? [String] ?? [])
      if names[0] == command["defaultSubcommand"] as? String {
        facts.formUnion(options(of: child, words))
      }
      for name in names {
        facts.formUnion(options(of: child, "\(words) \(name)") + ["command\(words) \(name)"])
      }
    }
    return facts
  }

  /// Returns the field paths of JSON output, or the metric and label names of Prometheus output.
  private static func fields(in output: String) -> [String] {
    if let json = try? JSONSerialization.jsonObject(with: Data(output.utf8)) {
      return ReleasedOutput.fields(of: json).sorted()
    }
    return output.split(separator: "\n").filter { $0.hasPrefix("dcosforge_") }.map { line in
      let name = line.prefix { $0 != " " }
      return name.split(separator: "\"").enumerated().filter { $0.offset % 2 == 0 }.map(\.element)
        .joined()
    }
  }
}
