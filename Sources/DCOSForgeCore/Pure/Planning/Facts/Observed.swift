package import ForgeHealth
package import ForgeModel
package import ForgeNodeProtocol

/// The observed state of a cluster's hypervisors and nodes. Anything that could not be queried is
/// treated as unknown, never as absent.
package struct ObservedCluster: Sendable {
  package enum Node: Hashable, Sendable {
    case notRunning
    /// A node that should be running, but did not respond.
    case unreachable(ForgeError)
    case facts(FactsReport)
  }

  /// The hypervisors by their names in the cluster file.
  package var hypervisors: [String: ObservedHypervisor]
  /// The hypervisors that did not respond. It is empty for a command that creates anything.
  package var unreachable: [String: ForgeError] = [:]
  package var nodes: [NodeName: Node]
  /// The nodes outside the run's selection, which were not queried over SSH.
  package var uninspected: Set<NodeName>
  /// The order in which to take masters down, or empty unless the command takes some down.
  package var masterOrder: [NodeName] = []
  /// The guard of the quorum, or nil unless the request takes a master down.
  package var quorum: QuorumGuard?
  /// The masters' health, or nil unless ``AvailabilityGuards`` needs it.
  package var masterHealth: ClusterHealth?
  /// The masters' DC/OS installations. Like ``survey``, they are read only for `restore`.
  package var descriptions: [NodeName: NodeDescription] = [:]
  package var survey = AgentSurvey()
  /// The persistent volumes in the checkpoint of each agent that could be asked. They are read only
  /// for a ``VolumeComparison``.
  package var checkpointedVolumes: [NodeName: Set<String>] = [:]
  /// The volumes of a ``VolumeComparison`` that each master's data has, if it could be asked.
  package var knownVolumes: [NodeName: Set<String>] = [:]
  /// The bootstrap node's `config.yaml`, fetched only if a node recorded another configuration.
  package var generatedConfig: GenconfFiles?
  /// The Mesos leader's list of agents, fetched only for `up`.
  package var agentList: AgentsReport?
  /// The changes made to the nodes' DC/OS outside dcosforge. The planner fills in this and
  /// `generatedNodes` when it converts the recorded inputs to the current format.
  var drifts: [NodeName: NodeDrift] = [:]
  /// The nodes that run a DC/OS configuration that dcosforge generated.
  var generatedNodes: Set<NodeName> = []
  package var nodesRespondingWithoutVM: Set<NodeName> = []
  /// The authorized keys from the seed images of unreachable VMs that dcosforge 0.1.0 or earlier
  /// created, by the login in the VM's metadata (`USER:PORT DIGEST`).
  package var seedKeys: [String: [String]] = [:]
  /// The persistent volumes on each running agent's system disk that will be replaced.
  package var systemVolumes: [NodeName: Result<SystemVolumes, ForgeError>] = [:]
  /// The state of the agents that will be restarted or erased.
  package var agents: [NodeName: AgentStateReport] = [:]
  /// The Mesos leader's list of agents, fetched only where volumes may be lost.
  package var listedAgents: AgentsReport?
  /// The workloads that the plan may disturb or wake, or nil if Marathon was not asked.
  package var workloads: Result<WorkloadListing, ForgeError>?
  /// The operator's programs that still run, read only on the plan's ``Plan/interruptedNodes``.
  package var runningPrograms: [NodeName: [OperatorProgram]] = [:]
  /// The time of the reading, in seconds since 1970.
  package var time: Int64 = 0

  package init(
    hypervisors: [String: ObservedHypervisor], nodes: [NodeName: Node] = [:],
    uninspected: Set<NodeName> = []
  ) {
    self.hypervisors = hypervisors
    self.nodes = nodes
    self.uninspected = uninspected
  }

  package var domains: [DomainRecord] {
    hypervisors.sorted { $0.key < $1.key }.flatMap(\.value.domains)
  }

  package var keptDisks: [KeptDisk] {
    hypervisors.sorted { $0.key < $1.key }.flatMap(\.value.keptDisks)
  }

  /// Returns the nodes whose VM may be on an unreachable hypervisor.
  package func unlocatedNodes(of spec: ClusterSpec) -> [NodeSpec] {
    guard !unreachable.isEmpty else { return [] }
    let seen = Set(ClusterIdentity(spec).owned(among: domains).map(\.metadata.node))
    return spec.nodes.filter { $0.existing == nil && !seen.contains($0.name) }
  }

  /// Returns the agents that `drain` keeps out of service and whose VMs do not run. A run leaves
  /// them alone, unless it wipes them or has a wipe to finish.
  package func restingAgents(_ blueprint: Blueprint) -> [NodeName: DrainRecord] {
    let named = Set(blueprint.request.wiping + blueprint.request.keepingDataDisks)
    return blueprint.identity.owned(among: domains).reduce(into: [:]) { agents, vm in
      let metadata = vm.metadata
      guard metadata.drain != nil, vm.record.state != .running, !named.contains(metadata.node),
        !metadata.isPendingReplacement, !metadata.isWipingSystemDisk, !metadata.awaitsInstallation,
        blueprint.spec.node(metadata.node) != nil
      else { return }
      agents[metadata.node] = metadata.drain
    }
  }

  /// Returns whether the node's VM is known to be off or missing.
  package func lacksRunningVM(_ node: NodeSpec, of spec: ClusterSpec) -> Bool {
    guard node.existing == nil else { return false }
    let vm = ClusterIdentity(spec).domain(of: node.name, among: domains)
    return vm.map { $0.record.state != .running } ?? unreachable.isEmpty
  }

  package func hostError(_ summary: String, on subjects: [String]) -> ForgeError {
    let causes = unreachable.sorted { $0.key < $1.key }
    return ForgeError(
      causes.first?.value.category ?? .hypervisor, summary, on: subjects.joined(separator: ", "),
      observed: causes.map { "hypervisor \($0.key): \($0.value)" }.joined(separator: "\n"),
      next: [.startHypervisor], code: .libvirtOutOfReach)
  }

  package var hosts: [String: HostFacts] { hypervisors.mapValues(\.host) }

  /// Returns the pool's volumes on all hypervisors, or nil if none has it or any cannot list it.
  package func volumes(inPool uuid: String) -> [String]? {
    let there = hypervisors.values.filter { $0.pools.contains { $0.uuid == uuid } }
    guard !there.isEmpty, there.allSatisfy({ $0.poolContents != nil }) else { return nil }
    return there.flatMap { $0.poolContents?.volumes ?? [] }
  }
}

package struct ObservedHypervisor: Sendable {
  package var host: HostFacts
  package var networks: [NetworkRecord]
  package var pools: [PoolRecord]
  /// The listing of the cluster's pool, or nil while it is inactive or has no directory.
  package var poolContents: PoolContents?
  /// Whether only the pool's directory exists, in which case ``pools`` lists it as inactive.
  package var isPoolUndefined = false
  /// The unrelated files in the directory where the cluster's pool would be created.
  package var foreignFiles: [String] = []
  /// The free space of the pool's file system, queried only by `doctor`.
  package var freeSpace: ByteCount?
  package var domains: [DomainRecord]
  /// The volume names of each other active pool that may contain data disks.
  package var dataPools: [String: Set<String>] = [:]
  package var keptDisks: [KeptDisk] = []
  /// The snapshots of all domains, listed only if a VM or disk is to be removed.
  package var snapshots: [SnapshotRecord] = []
  /// The disk images that may be qcow2 overlays, and their backing files, by path.
  package var files: [String: VolumeRecord] = [:]

  package init(
    host: HostFacts, networks: [NetworkRecord], pools: [PoolRecord],
    poolContents: PoolContents?, domains: [DomainRecord]
  ) {
    self.host = host
    self.networks = networks
    self.pools = pools
    self.poolContents = poolContents
    self.domains = domains
  }
}
