import ForgeEngine
import ForgeHealth
import ForgeModel
import ForgePlanning
import ForgePorts
import ForgeSupport

extension HealthReader {
  /// Records in `health` whether the cluster exists yet, and which run is changing it.
  func addLifecycle(to health: inout ClusterHealth, _ domains: [DomainRecord]) async {
    let identity = ClusterIdentity(spec)
    let metadata = identity.owned(among: domains).map(\.metadata)
    if isBuiltIn, let refusal = identity.builtInRefusal(among: domains),
      spec.nodes.contains(where: { node in
        !metadata.contains { $0.node == node.name && $0.address == node.address }
      })
    {
      health.obstacle = refusal
      health.verdict = .unknown
    }
    guard health.obstacle == nil else { return }
    health.run = await leaseHolder()
    guard spec.nodes(.master).allSatisfy({ $0.existing == nil }) else { return }
    let vms = health.nodes.filter { $0.machine != .existing }
    if metadata.isEmpty, vms.allSatisfy({ $0.machine == .absent && $0.took == nil }) {
      health.isNew = true
      health.obstacle = notCreated(beside: domains)
    }
    // The agents' metadata marks the installation as pending until `up` has seen a healthy cluster,
    // and the masters' metadata only until it has seen a quorum. The agents are therefore checked
    // if there are any.
    let members = metadata.filter { $0.role != .bootstrap }
    let last = members.contains(where: \.role.isAgent) ? members.filter(\.role.isAgent) : members
    if Set(metadata.map(\.generation)).count == 1 {
      health.isNew = last.allSatisfy { $0.awaitsInstallation }
    }
  }

  /// Adds a note for each agent that takes no tasks, or may take none.
  static func addClosedAgents(
    to health: inout ClusterHealth, _ ownership: ClusterOwnership, besides wiped: Set<NodeName>
  ) {
    let marked = Set(
      ownership.vms.filter {
        $0.record.state == .running
          && ($0.metadata.awaitsReactivation || $0.metadata.isWipingSystemDisk)
      }.map(\.metadata.node))
    // An agent that a run has closed and stopped is reopened by `start`.
    let stopped = Set(ownership.vms.filter { !$0.record.state.isOn }.map(\.metadata.node))
    for (index, node) in health.nodes.enumerated() {
      health.nodes[index].isClosed =
        marked.contains(node.node) || node.isClosed && !stopped.contains(node.node)
    }
    health.notes += marked.subtracting(health.nodes.map(\.node)).sorted().map {
      ForgeError(
        .unreachable, "may take no tasks", on: "\($0)",
        observed: "a run has drained it, and it is no longer in the cluster file",
        next: [.run("up", to: "retire it, or put it back into the file first")], disposition: .final
      )
    }
    let unfinished = Set(health.unfinishedDrains)
    health.notes += health.nodes.filter(\.role.isAgent).compactMap { agent in
      let undo = Remedy.run(["drain", agent.node, "--undo"], to: "return it to service")
      func note(_ summary: String, _ observed: String, _ next: [Remedy]) -> ForgeError {
        ForgeError(
          .unreachable, summary, on: "\(agent.node)", observed: observed, next: next,
          disposition: .final)
      }
      guard !unfinished.contains(agent.node) else { return nil }
      if let drain = agent.drain { return note("is drained", "drained \(drain)", [undo]) }
      guard !wiped.contains(agent.node) else { return nil }
      if marked.contains(agent.node) {
        return note(
          "may take no tasks", "a run has drained it, and has not returned it to service",
          [.run(["up", agent.node], to: "if that run has ended, return it")])
      }
      let cause = "it was drained or deactivated in Mesos, by hand or by an unfinished run"
      return agent.isClosed ? note("takes no tasks", cause, [undo]) : nil
    }
  }

  private func notCreated(beside domains: [DomainRecord]) -> ForgeError {
    let others = isBuiltIn ? Set(domains.compactMap(\.metadata?.cluster)).sorted() : []
    let select = Remedy.external(
      .changeArguments, "change to your cluster's directory, or pass its file with -c")
    return ForgeError(
      .unreachable, "none of its VMs exists", on: spec.name,
      observed: others.isEmpty ? "" : "the hypervisor has other clusters: \(others.brief)",
      next: (isBuiltIn ? [select] : []) + [.run("up", to: "create them")], disposition: .final)
  }

  /// Returns the run that holds the lease, ignoring a stale lease from a killed run.
  private func leaseHolder() async -> LockHolder? {
    guard let name = context.hypervisors.names.first,
      let lease = try? await context.hypervisors.named(name).lease(of: spec.name)
    else { return nil }
    let limit = (ClusterLease.overdueThreshold + ClusterLease.clockTolerance).wholeMilliseconds
    return lease.renewed > context.clock.wallMilliseconds - limit ? lease.holder : nil
  }
}
