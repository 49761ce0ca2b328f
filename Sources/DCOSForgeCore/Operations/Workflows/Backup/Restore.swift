import ForgeClusterAccess
package import ForgeEngine
package import ForgeModel
import ForgeNodeProtocol
package import ForgePlanning
import ForgePorts

/// The replacement of all masters' data with that of a backup. A run that was killed can be
/// repeated.
package struct Restore: Sendable {
  private let restoration: Restoration
  private let workflow: Workflow

  package init(
    _ restoration: Restoration, onto spec: ClusterSpec, keys: ClusterKeys, context: ForgeContext
  ) {
    var restoration = restoration
    restoration.epoch = Restoration.epoch(atMilliseconds: context.clock.wallMilliseconds)
    self.restoration = restoration
    workflow = Workflow(
      Request(.restore(restoration)), WantedCluster(spec: spec, keys: keys), context: context)
  }

  package func run(delegate: some RunDelegate, announce: ([String]) -> Void = { _ in }) async throws
    -> RunReport
  {
    try await PlanRunner(workflow.context, delegate).run(try await prepare(announce))
  }

  package func plan(announce: ([String]) -> Void) async throws(ForgeError) -> Plan {
    try await prepare(announce).closeConnections()
  }

  private func prepare(_ announce: ([String]) -> Void) async throws(ForgeError) -> PreparedRun {
    let prepared = try await workflow.prepare()
    let spec = workflow.wanted.spec
    let backup = restoration.backup
    // The restore's effects cannot be described to the operator if the backup does not match the
    // masters, or if the masters were not queried.
    guard !prepared.plan.steps.isEmpty, !prepared.observed.descriptions.isEmpty else {
      return prepared
    }
    let mesos = MesosClient(spec, connections: prepared.connections)
    var lines: [String] = []
    if restoration.isResumed(on: prepared.observed.descriptions, of: spec) {
      lines = ["an earlier run has replaced the masters' data, so only its last steps are left"]
    } else if restoration.stores.contains(.zooKeeper) {
      let changes = (try? await mesos.definitions())?.differences(from: backup.definitions)
      lines =
        changes.map { $0.isEmpty ? ["no app, pod or job definition differs"] : $0 }
        ?? ["Marathon and Metronome do not respond, so their changes cannot be listed"]
      lines.append(
        "the backup's apps and jobs will start on \(spec.name), except as the outages say; on a "
          + "copy, they then run twice")
    }
    if restoration.stores.contains(.mesos), let saved = backup.settings {
      lines +=
        (try? await mesos.settings()).map { saved.changes(to: $0).map(\.description) }
        ?? ["Mesos does not respond, so the changes to its settings cannot be listed"]
    }
    announce(lines)
    return prepared
  }
}
