import ForgeClusterAccess
import ForgeDCOS
package import ForgeEngine
package import ForgeModel
import ForgeNodeProtocol
package import ForgePlanning
import ForgePorts
import ForgeSupport

/// Replaces the data of all masters with those of a backup.
///
/// Every run does all of it, so a run that was killed is simply repeated.
package struct Restore: Sendable {
  private let wanted: WantedCluster
  private let restoration: Restoration
  private let context: ForgeContext
  private let connections: NodeConnections

  package init(
    _ restoration: Restoration, onto spec: ClusterSpec, keys: ClusterKeys, context: ForgeContext
  ) {
    var restoration = restoration
    restoration.epoch = Restoration.epoch(atMilliseconds: context.clock.wallMilliseconds)
    var wanted = WantedCluster(spec: spec, keys: keys)
    wanted.restoration = restoration
    self.wanted = wanted
    self.restoration = restoration
    self.context = context
    connections = NodeConnections(spec, keys: keys, shell: context.shell)
  }

  private var spec: ClusterSpec { wanted.spec }
  private var backup: BackupArchive { restoration.backup }

  /// Throws unless the backup fits every master; returns what the restore will change, a line each.
  package func check() async throws(ForgeError) -> [String] {
    if let unsupported = spec.unsupported { throw unsupported }
    _ = try await observeWithoutExcludedHosts()
    return try await connections.closing { () async throws(ForgeError) in
      let readings = await connections.describe(spec.nodes(.master))
      for master in spec.nodes(.master) {
        guard let own = try readings[master.name]?.get() else { continue }
        if let refusal = refusal(of: master, own) { throw refusal }
      }
      let mesos = MesosClient(spec, connections: connections)
      var lines: [String] = []
      if restoration.stores.contains(.zooKeeper) {
        let changes = (try? await mesos.workloads())?.differences(from: backup.workloads)
        lines =
          changes.map { $0.isEmpty ? ["no app, pod or job definition differs"] : $0 }
          ?? ["Marathon and Metronome do not respond, so their changes cannot be listed"]
        lines.append(
          "the backup's apps and jobs will start on \(spec.name), even if they also run elsewhere")
      }
      if restoration.stores.contains(.mesos), let saved = backup.settings {
        lines +=
          (try? await mesos.settings()).map { saved.changes(to: $0).map(\.description) }
          ?? ["Mesos does not respond, so the changes to its settings cannot be listed"]
      }
      return lines
    }
  }

  /// The agents answer without a leading master, and the master for agents that are cut off or not
  /// in the cluster file.
  private func survey() async -> AgentSurvey {
    var survey = AgentSurvey()
    guard restoration.stores.contains(.zooKeeper) else { return survey }
    let mesos = MesosClient(spec, connections: connections)
    var listed: [AgentsReport.Agent]?
    for master in spec.nodes(.master) where listed == nil {
      listed = try? await mesos.agents(via: master).agents
    }
    survey.volumes = Set((listed ?? []).flatMap(\.volumes))
    let addresses = Set((listed ?? []).map(\.hostname))
    let agents = spec.members.filter(\.role.isAgent)
    let states = await connections.visit(agents, atOnce: 64) { (agent) async throws(ForgeError) in
      try await mesos.state(of: agent)
    }
    for (agent, state) in zip(agents, states) {
      if let state = try? state.get() {
        survey.volumes.formUnion(state.volumes)
        survey.tasks[agent.name] = state.running
      } else if !addresses.contains(agent.address.description) {
        survey.unknown.insert(agent.name)
      }
    }
    return survey
  }

  private func refusal(of master: NodeSpec, _ own: NodeDescription) -> ForgeError? {
    func refused(_ summary: String, _ observed: String, _ move: Move) -> ForgeError {
      ForgeError(
        .refused, summary, on: "\(master.name)", observed: observed.shortened(to: 300),
        next: [move], advice: "nothing was changed", disposition: .final)
    }
    if own.dcos != .installed(.master) {
      return refused("DC/OS is not installed", "", .run("up"))
    }
    if master.existing != nil, !spec.accepts(claim: own.about.claim, of: master.name) {
      return refused("is not adopted", "", .run("adopt"))
    }
    if !backup.hasVersion(of: own) {
      return refused(
        "the backup is from another DC/OS version",
        "running \(own.release), backup "
          + (backup.release.isEmpty ? "with a different package list" : backup.release),
        .external(
          .provideFile,
          "use a backup of the running version, or reinstall the cluster with the backup's version")
      )
    }
    guard !restoration.force, own.about.clusterID != backup.clusterID else { return nil }
    return refused(
      "the backup is from another cluster",
      "cluster ID \(backup.clusterID) in the backup, \(own.about.clusterID) on the master",
      .retry(
        "if this cluster replaces or copies that one, its apps will start here: repeat",
        with: "--force"))
  }

  /// Throws unless the run has the lease of every master's host; asks nothing if it has all leases.
  private func observeWithoutExcludedHosts() async throws(ForgeError) -> ObservedCluster {
    guard !context.hypervisors.excluded.isEmpty else { return ObservedCluster(hypervisors: [:]) }
    let observed = try await Holdings(of: spec, context: context, reachableOnly: true).observed
    let hidden = observed.unlocatedNodes(of: spec).filter { $0.role == .master }
    guard hidden.isEmpty else {
      throw observed.hostError(
        "a restore needs the hypervisor of every master", on: hidden.map(\.name.description))
    }
    return observed
  }

  /// Runs to the health verdict; failures are in the report.
  package func run(delegate: some RunDelegate) async throws -> RunReport {
    let observed = try await observeWithoutExcludedHosts()
    let prepare: PlanRunner.Preparation = {
      Prepared(
        plan: Planner.restorePlan(restoration, onto: wanted, agents: await survey())
          .skippingUnlocated(observed, of: spec),
        blueprint: Blueprint(wanted), connections: connections)
    }
    return try await PlanRunner(.restore, context: context, delegate: delegate)
      .run(try await prepare(), again: prepare)
  }
}
