package import ForgeHealth
package import ForgeModel
package import ForgeNodeProtocol

/// What there is, as far as it could be asked.
///
/// What could not be asked is unknown, never absent.
package struct ObservedCluster: Sendable {
  /// What is known of a node's inside.
  package enum Node: Hashable, Sendable {
    /// Its machine does not run, so nothing could be asked.
    case notRunning
    /// Its machine runs and did not answer.
    case unreachable(ForgeError)
    /// It answered.
    case facts(FactsReport)
  }

  /// The hypervisors, by their names in the cluster file.
  package var hypervisors: [String: ObservedHypervisor]
  /// The hypervisors that did not answer; empty for every command that creates something.
  package var unreachable: [String: ForgeError] = [:]
  /// The planned nodes.
  package var nodes: [NodeName: Node]
  /// The planned nodes that the run is not about: nothing is known of their inside.
  package var unasked: Set<NodeName>
  /// The masters in the order in which they should go down; empty unless some will.
  package var masterOrder: [NodeName] = []
  /// What the masters can spare; read only if the request takes one down.
  package var quorum: QuorumGuard?
  /// Read only for a plan that ``AvailabilityGuards`` must judge.
  package var masterHealth: ClusterHealth?
  /// What the masters run; read only for `restore`, like ``survey``.
  package var descriptions: [NodeName: NodeDescription] = [:]
  package var survey = AgentSurvey()
  /// The volumes that a surviving master has no record of; read only for a rebuild.
  package var doomedVolumes: Set<PersistentVolume> = []
  /// The configuration on the bootstrap node; read only if a record differs from the file.
  package var generatedConfig: GenconfFiles?
  /// The leader's list of agents; read only for `up`.
  package var agentList: AgentsReport?
  /// What has changed on nodes outside dcosforge, once the records are translated.
  var drifts: [NodeName: NodeDrift] = [:]
  /// The nodes that run what dcosforge has generated, once the records are translated.
  var generatedNodes: Set<NodeName> = []
  /// The nodes that answer although no hypervisor has their VM.
  package var strays: Set<NodeName> = []
  /// By `MachinePart.login`: the listed keys of silent VMs from releases up to 0.1.0.
  package var seedKeys: [String: [String]] = [:]
  /// What the running agents that will be reimaged have on their system disks.
  package var systemVolumes: [NodeName: Result<SystemVolumes, ForgeError>] = [:]
  /// The state of the agents that will be restarted or erased.
  package var agents: [NodeName: AgentStateReport] = [:]
  /// The leader's list; read only if a disk is to be erased whose agent has not answered.
  package var listedAgents: AgentsReport?

  package init(
    hypervisors: [String: ObservedHypervisor], nodes: [NodeName: Node] = [:],
    unasked: Set<NodeName> = []
  ) {
    self.hypervisors = hypervisors
    self.nodes = nodes
    self.unasked = unasked
  }

  /// The domains of all hypervisors.
  package var domains: [DomainRecord] {
    hypervisors.sorted { $0.key < $1.key }.flatMap(\.value.domains)
  }

  /// The kept disks of all hypervisors.
  package var keptDisks: [KeptDisk] {
    hypervisors.sorted { $0.key < $1.key }.flatMap(\.value.keptDisks)
  }

  /// The nodes whose VM may be on an unreachable hypervisor.
  package func unlocatedNodes(of spec: ClusterSpec) -> [NodeSpec] {
    guard !unreachable.isEmpty else { return [] }
    let seen = Set(ClusterIdentity(spec).owned(among: domains).map(\.metadata.node))
    return spec.nodes.filter { $0.existing == nil && !seen.contains($0.name) }
  }

  /// The error of work that has to wait for the unreachable hypervisors.
  package func hostError(_ summary: String, on subjects: [String]) -> ForgeError {
    let causes = unreachable.sorted { $0.key < $1.key }
    return ForgeError(
      causes.first?.value.category ?? .hypervisor, summary, on: subjects.joined(separator: ", "),
      observed: causes.map { "hypervisor \($0.key): \($0.value)" }.joined(separator: "\n"),
      next: [.startHypervisor], code: .libvirtOutOfReach)
  }

  /// The hosts by the names of their hypervisors.
  package var hosts: [String: HostFacts] { hypervisors.mapValues(\.host) }

  /// What is in the pools with that UUID; nil while one does not run, or where there is none.
  package func volumes(inPool uuid: String) -> [String]? {
    let there = hypervisors.values.filter { $0.pools.contains { $0.uuid == uuid } }
    guard !there.isEmpty, there.allSatisfy({ $0.poolContents != nil }) else { return nil }
    return there.flatMap { $0.poolContents?.volumes ?? [] }
  }
}

/// A hypervisor as it is.
package struct ObservedHypervisor: Sendable {
  package var host: HostFacts
  /// All its networks.
  package var networks: [NetworkRecord]
  /// All its storage pools.
  package var pools: [PoolRecord]
  /// What is in the cluster's pool; nil while it is inactive, or has no directory.
  package var poolContents: PoolContents?
  /// Whether only the directory of the cluster's pool is left; ``pools`` then lists it as inactive.
  package var isPoolUndefined = false
  /// What others keep in the directory where the cluster's pool would be created.
  package var foreignFiles: [String] = []
  /// What the pool's file system reports; only `doctor` asks it.
  package var freeSpace: ByteCount?
  /// All its domains.
  package var domains: [DomainRecord]
  /// The volumes of the other pools that may hold data disks; a pool that does not run is left out.
  package var dataPools: [String: Set<String>] = [:]
  package var keptDisks: [KeptDisk] = []
  /// The snapshots of all domains; read only if a VM or disk is to go.
  package var snapshots: [SnapshotRecord] = []
  /// The disk images that may be overlays, and their backing files, by path.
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
