import Foundation
import Testing

@testable import DCOSForgeCore
@testable import ForgeModel
@testable import ForgeNodeProtocol
@testable import ForgePlanning
@testable import ForgeRehearsal
@testable import ForgeReporting
@testable import ForgeSimulation
@testable import ForgeState
@testable import ForgeTestBasics
@testable import ForgeTestHosts
@testable import ForgeTestPlans
@testable import ForgeTestSamples
@testable import ForgeTestSimulated

/// What a script written against a release relies on is still there.
///
/// `interface.txt` has a fact a line. ``ReleaseRecorder`` writes it.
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

  private static let today = Task { try await facts(of: Executable.path) }

  @Test(.needs(.isolatedState, .curl, .ssh, .xorriso), arguments: Release.all)
  func nothingIsRemoved(_ release: Release) async throws {
    let recorded = String(decoding: try release.bytes("interface.txt"), as: UTF8.self)
      .split(separator: "\n").map(String.init)
    #expect(recorded.count > 700)
    #expect(Set(recorded).subtracting(try await Self.today.value).sorted() == [])
  }

  /// No call shows these fields while every invariant holds.
  @Test func aBrokenSeedHasBothNamesForItsInvariant() throws {
    var entry = SeedSummary.Entry(Simulated.rehearsal.simulate(seed: 3))
    entry.violation = "order"
    let summary = SeedSummary("x", [entry])
    let record = SeedSummaryRecord(summary) { _ in "again" }
    let fields = Self.fields(
      of: try JSONSerialization.jsonObject(with: JSONEncoder().encode(record)))
    #expect(fields.isSuperset(of: [".broken[].law", ".broken[].invariant", ".broken[].repeat"]))
  }

  /// These commands need a running cluster; `output/` has what they printed for a mock one.
  @Test(arguments: Release.sinceFormat3)
  func importExportAndBackupKeepTheirFields(_ release: Release) async throws {
    let archive = try await BackupArchive.read(release.url("backup.tar.gz").path)
    #expect(archive.stores == [.zooKeeper, .users, .etcd])
    for (command, record) in try Self.records(archive) {
      let recorded = try JSONSerialization.jsonObject(
        with: Data(try release.bytes("output/\(command).json")))
      let today = try JSONSerialization.jsonObject(with: JSONEncoder().encode(record))
      #expect(Self.fields(of: recorded).subtracting(Self.fields(of: today)) == [], "\(command)")
    }
  }

  @Test func obsoleteOptionsAreAcceptedAndNotShown() async throws {
    try await Executable.inFolder { tool in
      #expect(try await tool.run("config", "show", "-v").succeeded)
      let help = try await tool.run("dcos-cli", "--help").standardOutput
      #expect(help.contains("--config") && !help.contains("--lock-timeout"))
    }
  }

  /// What `import`, `export` and `backup` print, by command.
  static func records(_ archive: BackupArchive) throws -> [String: any Encodable] {
    let cluster = SimulatedCluster(seed: 5)
    _ = try Simulated.up(
      on: cluster, wanted: Samples.wanted().adding("bootstrap_url: http://10.1.1.8:8080"))
    cluster.change { world in
      for disk in world.machines.keys { world.machines[disk]?.hasRecord = false }
    }
    let found = try Simulation.run(on: cluster) { cluster in
      try await Import(shell: cluster.shell, login: OperatorLogin()) { _ in }
        .run(from: OperatorLogin().at("10.1.1.50"), listed: [])
    }.value
    return [
      "import": ImportRecord(Samples.spec, found, files: []),
      "export": ExportRecord(Samples.spec, archive.workloads, directory: ""),
      "backup": BackupRecord(cluster: "", archive, missing: ""),
    ]
  }

  static func facts(of executable: String) async throws -> Set<String> {
    var facts: Set<String> = []
    try await Executable.inFolder { tool in
      let folder = tool.folder.path(percentEncoded: false)
      func run(_ call: String) async throws -> CommandResult {
        try await LocalProgram.run(
          ["/usr/bin/unshare", "--net", executable]
            + call.split(separator: " ").map(String.init),
          environment: ["DCOSFORGE_STATE_DIR": folder + "/state"], folder: folder)
      }
      try prepare(tool)
      let help = Data(try await run("--experimental-dump-help").standardOutput.utf8)
      let root = try JSONSerialization.jsonObject(with: help) as? [String: Any]
      facts = options(of: try #require(root?["command"] as? [String: Any]), "")
      for call in calls where facts.contains("command " + call.prefix { $0 != " " }) {
        let result = try await run(call)
        // The release does not have that option.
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
      at: tool.folder.appending(path: "genconf"), withIntermediateDirectories: false)
    try tool.write(Genconf.file([("unknown_key", "x")]), to: "genconf/config.yaml")
    try tool.write("#!/bin/sh\necho 10.1.1.49\n", to: "genconf/ip-detect")
  }

  /// Commands, aliases, options and the values that they list.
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
      for name in names {
        facts.formUnion(options(of: child, "\(words) \(name)") + ["command\(words) \(name)"])
      }
    }
    return facts
  }

  /// The fields of JSON, or the metrics with their labels.
  private static func fields(in output: String) -> [String] {
    if let json = try? JSONSerialization.jsonObject(with: Data(output.utf8)) {
      return fields(of: json).sorted()
    }
    return output.split(separator: "\n").filter { $0.hasPrefix("dcosforge_") }.map { line in
      let name = line.prefix { $0 != " " }
      return name.split(separator: "\"").enumerated().filter { $0.offset % 2 == 0 }.map(\.element)
        .joined()
    }
  }

  private static func fields(of json: Any, _ path: String = "") -> Set<String> {
    if let items = json as? [Any] { return Set(items.flatMap { fields(of: $0, path + "[]") }) }
    let members = json as? [String: Any] ?? [:]
    return Set(
      members.flatMap { name, value -> [String] in
        // In the schema only the keys of the cluster file count.
        let isKeyword = path.hasPrefix(".properties") && !path.hasSuffix(".properties")
        if isKeyword, ["anyOf", "default", "description"].contains(name) { return [] }
        let id = name == "id" ? (value as? String).map { ["\(path).id=\($0)"] } ?? [] : []
        return ["\(path).\(name)"] + id + fields(of: value, "\(path).\(name)")
      })
  }
}
