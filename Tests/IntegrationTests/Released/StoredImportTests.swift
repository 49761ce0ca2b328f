import Foundation
import Testing

@testable import ForgeConfiguration
@testable import ForgeFiles
@testable import ForgeGenconf
@testable import ForgeModel
@testable import ForgeNodeProtocol
@testable import ForgePlanning
@testable import ForgeTestBasics
@testable import ForgeTestHosts
@testable import ForgeTestPlans
@testable import ForgeTestSamples
@testable import ForgeTestSandboxes
@testable import ForgeTestSimulated

/// Tests of the files that an earlier `import` and `adopt` wrote on mock DC/OS 2.1.3 nodes.
@Suite(.limited(.cpu)) struct StoredImportTests {
  /// Runs the `facts` script on a sandboxed node with DC/OS and the recorded `/var/lib/dcosforge`.
  private func facts(
    of node: NodeSpec, _ wanted: WantedCluster, _ release: Release
  ) async throws -> FactsReport {
    let sandbox = try NodeSandbox()
    try sandbox.link(["stat"])
    try sandbox.makeDirectory("opt/mesosphere/active/dcos-config")
    try sandbox.write("opt/mesosphere/etc/dcos-version.json", #"{"version": "2.1.3"}"#)
    try sandbox.write("etc/mesosphere/roles/" + (node.role == .master ? "master" : "slave"), "")
    try sandbox.write("etc/machine-id", "\(node.name)\n")
    let records = release.url("imported/nodes/\(node.name)")
    // The files are rewritten because `copyItem` also copies the owner, which needs root.
    for name in try FileManager.default.contentsOfDirectory(atPath: records.path) {
      let text = try String(contentsOf: records.appending(path: name), encoding: .utf8)
      try sandbox.write("var/lib/dcosforge/\(name)", text)
    }
    let task = Blueprint(wanted).factsRequest(node)
    return try FactsReport(try await sandbox.run(task.script), on: node.name)
  }

  @Test(.needs(.sandbox), arguments: Release.importing)
  func clusterImportedByEarlierReleaseNeedsNoChangesUntilConfigIsEdited(_ release: Release)
    async throws
  {
    let spec = try release.importedSpec()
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
}
