import ForgeClusterAccess
import ForgeDCOS
package import ForgeEngine
package import ForgeModel
import ForgeNodeProtocol
package import ForgePlanning
import ForgeSupport

/// Replaces the data of all masters with those of a backup.
///
/// Every run does all of it, so a run that was killed is simply repeated.
package struct Restore: Sendable {
  private let wanted: WantedCluster
  private let backup: BackupArchive
  private let context: ForgeContext
  private let connections: NodeConnections

  package init(
    _ backup: BackupArchive, onto spec: ClusterSpec, keys: ClusterKeys, context: ForgeContext
  ) {
    var wanted = WantedCluster(spec: spec, keys: keys)
    wanted.backup = backup
    self.wanted = wanted
    self.backup = backup
    self.context = context
    connections = NodeConnections(spec, keys: keys, shell: context.shell)
  }

  private var spec: ClusterSpec { wanted.spec }

  /// Throws unless the backup fits every master; returns what the restore will change, a line each.
  ///
  /// `force` accepts another cluster ID, which masters have after they were all reimaged.
  package func check(force: Bool = false) async throws(ForgeError) -> [String] {
    if let unsupported = spec.unsupported { throw unsupported }
    return try await connections.closing { () async throws(ForgeError) in
      let readings = await connections.describe(spec.nodes(.master))
      for master in spec.nodes(.master) {
        guard let own = try readings[master.name]?.get() else { continue }
        if let refusal = refusal(of: master, own, force: force) { throw refusal }
      }
      let mesos = MesosClient(spec, connections: connections)
      guard let live = try? await mesos.workloads(timeout: connections.queryTimeout) else {
        return ["Marathon and Metronome do not respond, so the changes cannot be listed"]
      }
      return live.differences(from: backup.workloads)
    }
  }

  private func refusal(of master: NodeSpec, _ own: NodeDescription, force: Bool) -> ForgeError? {
    func refused(_ summary: String, _ observed: String, _ advice: String) -> ForgeError {
      ForgeError(
        .refused, summary, on: "\(master.name)", observed: observed.shortened(to: 300),
        advice: "\(advice); nothing was changed", disposition: .final)
    }
    if own.dcos != .installed(.master) {
      return refused("DC/OS is not installed", "", "run `dcosforge up` first")
    }
    if master.existing != nil, own.about.claim != spec.claim(of: master.name) {
      return refused("is not adopted", "", "run `dcosforge adopt` first")
    }
    if !backup.hasVersion(of: own) {
      return refused(
        "the backup is from another DC/OS version",
        "running \(own.release), backup "
          + (backup.release.isEmpty ? "with a different package list" : backup.release),
        "use a backup of the running version, or reinstall the cluster with the backup's version")
    }
    guard !force, own.about.clusterID != backup.clusterID else { return nil }
    return refused(
      "the backup is from another cluster",
      "cluster ID \(backup.clusterID) in the backup, \(own.about.clusterID) on the master",
      "if this cluster was rebuilt to replace that one, use --force")
  }

  /// Runs to the health verdict; failures are in the report.
  package func run(delegate: some RunDelegate) async throws -> RunReport {
    let prepared = Prepared(
      plan: Planner.restorePlan(wanted), blueprint: Blueprint(wanted), connections: connections)
    return try await PlanRunner(.restore, context: context, delegate: delegate)
      .run(prepared) { prepared }
  }
}
