import Foundation
import Testing

@testable import ForgeConfiguration
@testable import ForgeEngine
@testable import ForgeEvents
@testable import ForgeKeys
@testable import ForgeModel
@testable import ForgeNodeProtocol
@testable import ForgePlanning
@testable import ForgeState
@testable import ForgeTestBasics
@testable import ForgeTestHosts
@testable import ForgeTestPlans

/// What a release's `import`, `adopt` and `backup` wrote for a mock cluster of DC/OS 2.1.3.
@Suite(.limited(.cpu)) struct StoredImportTests {
  private func spec(_ release: Release) throws -> ClusterSpec {
    let reading = ClusterFileReader(environment: [:]).read(
      try release.bytes("imported/dcosforge.yaml"), file: "",
      baseDirectory: release.url("imported").path)
    #expect(reading.findings.isEmpty)
    return try #require(reading.cluster)
  }

  /// What today's script finds on a node with DC/OS and the recorded `/var/lib/dcosforge`.
  private func facts(
    of node: NodeSpec, _ wanted: WantedCluster, _ release: Release
  ) async throws -> FactsReport {
    let sandbox = try NodeSandbox()
    try sandbox.link(["stat"])
    try sandbox.makeFolder("opt/mesosphere/active/dcos-config")
    try sandbox.write("opt/mesosphere/etc/dcos-version.json", #"{"version": "2.1.3"}"#)
    try sandbox.write("etc/mesosphere/roles/" + (node.role == .master ? "master" : "slave"), "")
    try sandbox.write("etc/machine-id", "\(node.name)\n")
    let records = release.url("imported/nodes/\(node.name)")
    // `copyItem` also copies the owner, which needs root.
    for name in try FileManager.default.contentsOfDirectory(atPath: records.path) {
      let text = try String(contentsOf: records.appending(path: name), encoding: .utf8)
      try sandbox.write("var/lib/dcosforge/\(name)", text)
    }
    let task = NodeTask.facts(Blueprint(wanted).factsRequest(node))
    return try FactsReport(try await sandbox.run(task.script), on: node.name)
  }

  @Test(.needs(.sandbox), arguments: Release.importing)
  func nothingIsPlannedUntilTheConfigurationChanges(_ release: Release) async throws {
    let spec = try spec(release)
    var wanted = WantedCluster(spec: spec, keys: ClusterKeys(userPublicLine: "", hosts: [:]))
    wanted.genconf = try GenconfDirectory(path: spec.dcos.genconf).read()
    var observed = ObservedCluster(hypervisors: [:])
    for node in spec.nodes {
      observed.nodes[node.name] = .facts(try await facts(of: node, wanted, release))
    }
    let plan = Planner(wanted, observed: observed).plan()
    #expect(plan.steps.map(\.id.kind) == [.health] && plan.refusals == [] && plan.warnings == [])
    let changed = Planner(wanted.adding("telemetry_enabled: 'false'"), observed: observed).plan()
    #expect(
      changed.refusals.map(\.summary) == ["this change needs a bootstrap node and the installer"])
  }

  @Test(arguments: Release.importing)
  func theStateDirectoryOpens(_ release: Release) throws {
    let (spec, scratch) = (try spec(release), try Scratch())
    let folder = try StateDirectory(root: scratch.file("state"), cluster: spec.name)
    let keys = try JSONDecoder().decode(
      [String: [String]].self, from: Data(try release.bytes("imported/keys.json")))
    try release.fill(folder, keys: keys, journal: "imported/journal.ndjson")
    let key = try folder.readKeys(for: spec).user.privateKeyFile.split(separator: "\n")
    #expect(key.dropFirst().dropLast().map(String.init) == keys["id_ed25519"])
    let history = try folder.history()
    #expect(history.gaps == [])
    #expect(history.runs.map { $0.records.map(\.step.id.kind) } == [[.adopt, .adopt]])
  }

  @Test(arguments: Release.importing)
  func theBackupIsVerifiedAndRead(_ release: Release) async throws {
    let archive = try await BackupArchive.read(release.url("backup.tar.gz").path)
    #expect(archive.clusterID == (try spec(release).imported?.clusterID))
    #expect(archive.release == "2.1.3" && archive.created != nil)
    #expect(archive.stores == [.zooKeeper, .users, .etcd])
    let empty = Workloads(
      apps: Array(#"{"apps":[]}"#.utf8), pods: Array("[]".utf8), groups: nil,
      jobs: Array("[]".utf8))
    #expect(
      empty.differences(from: archive.workloads) == ["app /web: restored", "job nightly: restored"])
  }
}
