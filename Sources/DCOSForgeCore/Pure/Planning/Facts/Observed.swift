package import ForgeHealth
package import ForgeModel
package import ForgeNodeProtocol

/// The observed state of a cluster's hypervisors and nodes. Anything that could not be queried is
/// treated as unknown, never as absent.
package struct ObservedCluster: Sendable {
  /// The result of trying to read a node's facts over SSH.
  package enum Node: Hashable, Sendable {
    /// The node's VM is not running, so it was not queried.
    case notRunning
    /// The node should be running, but did not respond.
    case unreachable(ForgeError)
    /// The node reported these facts.
    case facts(FactsReport)
  }

  /// The hypervisors are keyed by their names in the cluster file.
  package var hypervisors: [String: ObservedHypervisor]
  /// These hypervisors did not respond. This is always empty for a command that creates anything.
  package var unreachable: [String: ForgeError] = [:]
  /// This has the observations of the nodes in the cluster file.
  package var nodes: [NodeName: Node]
  /// These nodes are outside the run's selection, so they were not queried over SSH.
  package var uninspected: Set<NodeName>
  /// This is the order in which to take masters down, and is empty unless the command takes some
  /// down.
  package var masterOrder: [NodeName] = []
  /// This determines which masters can go down without losing the quorum. It is nil unless the
  /// request takes a master down.
  package var quorum: QuorumGuard?
  /// This is the masters' health, which is nil unless ``AvailabilityGuards`` needs it to check the
  /// plan.
  package var masterHealth: ClusterHealth?
  /// These describe the masters' DC/OS installations. Like ``survey``, they are read only when the
  /// command is `restore`.
  package var descriptions: [NodeName: NodeDescription] = [:]
  package var survey = AgentSurvey()
  /// The surviving master has no record of these persistent volumes, so rebuilding the masters from
  /// its data would destroy them. It is empty unless such a rebuild is planned.
  package var volumesLostByRebuild = AgentSurvey()
  /// This is the `genconf/` on the bootstrap node. It is fetched only if the configuration inputs
  /// that the nodes have recorded differ from the local configuration.
  package var generatedConfig: GenconfFiles?
  /// This is the Mesos leader's list of agents, which is fetched only when the command is `up`.
  package var agentList: AgentsReport?
  /// These changes were made to the nodes' DC/OS outside dcosforge. The planner fills this in when
  /// it converts the configuration inputs that the nodes have recorded to the current format.
  var drifts: [NodeName: NodeDrift] = [:]
  /// These nodes run a DC/OS configuration that dcosforge generated. The planner fills this in when
  /// it converts the configuration inputs that the nodes have recorded to the current format.
  var generatedNodes: Set<NodeName> = []
  /// These nodes respond although no hypervisor has their VM.
  package var nodesRespondingWithoutVM: Set<NodeName> = []
  /// These are the authorized keys from the seed images of unreachable VMs that dcosforge 0.1.0 or
  /// earlier created. They are keyed by the VM's `MachinePart.login` value.
  package var seedKeys: [String: [String]] = [:]
  /// This maps each running agent whose system disk will be replaced to the Mesos persistent
  /// volumes on that disk.
  package var systemVolumes: [NodeName: Result<SystemVolumes, ForgeError>] = [:]
  /// This has the state of the agents that will be restarted or erased.
  package var agents: [NodeName: AgentStateReport] = [:]
  /// This is the Mesos leader's list of agents, which is fetched only if the disk of an agent that
  /// did not respond is to be erased.
  package var listedAgents: AgentsReport?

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

  /// Returns the error for work that cannot proceed while some hypervisors are unreachable.
  package func hostError(_ summary: String, on subjects: [String]) -> ForgeError {
    let causes = unreachable.sorted { $0.key < $1.key }
    return ForgeError(
      causes.first?.value.category ?? .hypervisor, summary, on: subjects.joined(separator: ", "),
      observed: causes.map { "hypervisor \($0.key): \($0.value)" }.joined(separator: "\n"),
      next: [.startHypervisor], code: .libvirtOutOfReach)
  }

  /// These are the facts about each hypervisor's machine, keyed by hypervisor name.
  package var hosts: [String: HostFacts] { hypervisors.mapValues(\.host) }

  /// Returns the volumes in the pools with this UUID on all hypervisors. Returns nil if no such
  /// pool exists, or if any of them cannot be listed.
  package func volumes(inPool uuid: String) -> [String]? {
    let there = hypervisors.values.filter { $0.pools.contains { $0.uuid == uuid } }
    guard !there.isEmpty, there.allSatisfy({ $0.poolContents != nil }) else { return nil }
    return there.flatMap { $0.poolContents?.volumes ?? [] }
  }
}

/// The observed state of one hypervisor.
package struct ObservedHypervisor: Sendable {
  package var host: HostFacts
  package var networks: [NetworkRecord]
  package var pools: [PoolRecord]
  /// This lists the cluster's pool, and is nil while the pool is inactive or has no directory.
  package var poolContents: PoolContents?
  /// This is true if the cluster's pool is not defined but its directory still exists, in which
  /// case ``pools`` lists it as inactive.
  package var isPoolUndefined = false
  /// These unrelated files are in the directory where the cluster's pool would be created.
  package var foreignFiles: [String] = []
  /// This is the free space that the pool's file system reports, and is queried only by the
  /// `doctor` command.
  package var freeSpace: ByteCount?
  package var domains: [DomainRecord]
  /// This maps each storage pool that may contain data disks, apart from the cluster's own pool, to
  /// its volume names. Inactive pools are left out.
  package var dataPools: [String: Set<String>] = [:]
  package var keptDisks: [KeptDisk] = []
  /// These are the snapshots of all domains, which are listed only if a VM or disk is to be
  /// removed.
  package var snapshots: [SnapshotRecord] = []
  /// This has the disk images that may be qcow2 overlays, and their backing files, keyed by path.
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
