import Foundation
import Glibc
import Testing

@testable import DCOSForge
@testable import ForgeModel
@testable import ForgeTestBasics
@testable import ForgeTestHosts

/// Tests that with `-o json`, every command prints its error on standard output.
@Suite(.limited(.io)) struct ScriptOutputTests {
  enum Ending: CaseIterable {
    case unknownOption, invalidFile, missingFile, noLibvirt
  }

  /// The arguments that each command needs, besides options, to get as far as its cluster.
  private static let arguments: [String: [String]] = [
    "wipe": ["--all"], "exec": ["--all", "--", "true"], "cp": ["cluster.yaml", "boot:/tmp/x"],
    "restore": ["cluster.yaml"], "import": ["--ssh-config", "cluster.yaml", "nowhere.invalid"],
    "snapshot create": ["s"], "snapshot restore": ["s"], "snapshot delete": ["s"],
    "disks delete": ["--all"], "wait": ["--timeout", "1s"],
  ]

  /// Returns the JSON values in the text, which must be one document or one for each line.
  private func values(in text: String) throws -> [[String: Any]] {
    func parse(_ text: some StringProtocol) -> [String: Any]? {
      try? JSONSerialization.jsonObject(with: Data(text.utf8)) as? [String: Any]
    }
    if let document = parse(text) { return [document] }
    return try text.split(separator: "\n").map { try #require(parse($0), "\(text)") }
  }

  @Test(arguments: TestSize.only([.noLibvirt], of: Ending.allCases))
  func everyCommandPrintsItsError(_ ending: Ending) async throws {
    let commands = try await HelpDump.commands().filter { _, command in
      command.subcommands == nil
        && command.arguments?.contains { $0.names?.contains { $0.text == "-o" } == true } == true
    }.map(\.words)
    #expect(commands.count > 30)
    try await Executable.inDirectory { tool in
      try tool.writeArtifacts()
      // Neither libvirt nor a node is reached, because the socket and the keys do not exist.
      let file = """
        version: 1
        cluster: c
        hypervisor: {uri: "qemu+unix:///system?socket=\(tool.directory.path)/none"}
        network: {cidr: 127.9.9.0/24}
        image: {source: image}
        dcos: {installer: {source: installer}}
        nodes:
          - {names: boot, role: bootstrap, address: 127.9.9.2}
          - {names: m1, role: master, address: 127.9.9.3}
        """
      try tool.write(ending == .invalidFile ? "cluster: [" : file, to: "cluster.yaml")
      var failures = 0
      for words in TestSize.every(4, of: commands) {
        let name = words.joined(separator: " ")
        guard ending == .unknownOption || !["import", "explain", "rehearse"].contains(name) else {
          continue
        }
        let options =
          ["-o", "json", "-c", ending == .missingFile ? "absent.yaml" : "cluster.yaml"]
          + (ending == .unknownOption ? ["--unknown"] : [])
        let result = try await tool.run(
          words + options + Self.arguments[name, default: []],
          environment: ["DCOSFORGE_STATE_DIR": tool.directory.path + "/state"])
        let printed = try values(in: result.standardOutput)
        guard result.standardError.lowercased().contains("error: ") else { continue }
        failures += 1
        let error = try #require(printed.last?["error"] as? [String: Any], "\(name): \(result)")
        #expect(error["category"] is String && error["next_moves"] is [Any], "\(name)")
      }
      #expect(failures > 3)
    }
  }

  @Test(arguments: [
    ("up -o json", true), ("up --output=json", true), ("validate --format json", true),
    ("up -o json -o text", false), ("exec -- ls -o json", false), ("up", false),
  ])
  func jsonIsRecognizedWithoutTheParser(line: String, isRequested: Bool) {
    #expect(
      ScriptOutput.isRequested(by: line.split(separator: " ").map(String.init)) == isRequested)
  }
}
