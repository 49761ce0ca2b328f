package import ForgeModel
import ForgeNodeProtocol
import ForgeSupport

/// The rule for every command that lets a scheduler meet a disk that it may not know. Marathon and
/// dcos-commons destroy each offered persistent volume that their data lacks
/// (`OfferMatcherReconciler.scala`, `OfferProcessor.java`), so such a volume is an erasure, and so
/// is a disk whose volumes are unknown.
package struct VolumeComparison: Sendable {
  /// A set of disks that one agent offers, or will offer once it returns.
  struct Holder: Sendable {
    enum Place: Hashable, Sendable {
      case machine
      case keptDisks(generation: Int, hypervisor: String)
      /// The agents at these addresses, which only Mesos knows.
      case elsewhere([String])
      /// The cluster's pool on these hypervisors, where it cannot be listed.
      case hiddenPools([String])
    }

    var node: NodeName?
    var place: Place
    /// The IDs of the volumes, or nil if they are unknown.
    var volumes: Set<String>?
    /// The apps that were last seen with volumes there.
    var owners: [String] = []
  }

  private(set) var holders: [Holder] = []

  /// Collects all disks that an agent of the cluster may offer.
  package init(_ spec: ClusterSpec, _ observed: ObservedCluster) {
    let vms = ClusterIdentity(spec).owned(among: observed.domains).map(\.metadata)
    let vmOfNode = Dictionary(vms.map { ($0.node, $0) }) { first, _ in first }
    let disks = observed.keptDisks.filter { $0.mayOfferVolumes(beside: vmOfNode[$0.node], spec) }
    let unlocated = Set(observed.unlocatedNodes(of: spec).map(\.name))
    let withoutVM = Set(disks.map(\.node)).subtracting(vmOfNode.keys).subtracting(unlocated)
    let agents =
      spec.nodes.filter(\.role.isAgent).map { ($0.name, $0.address) }
      + vms.filter { $0.role.isAgent && spec.node($0.node) == nil }.map { ($0.node, $0.address) }
    for (name, address) in agents where !withoutVM.contains(name) {
      let vm = vmOfNode[name]
      var volumes = observed.checkpointedVolumes[name]
      // During a system disk wipe, the checkpoint reaches the new system disk late.
      if vm?.isWipingSystemDisk == true, volumes?.isEmpty == true { volumes = nil }
      guard volumes != nil || vm?.hasNeverJoined != true else { continue }
      // Only Mesos lists the volumes of an agent's resource providers (`needCheckpointing`).
      let listed = observed.listedAgents?.agents(at: address) ?? []
      volumes?.formUnion(listed.filter(\.isActive).flatMap(\.volumes).map(\.id))
      holders.append(
        Holder(
          node: name, place: .machine, volumes: volumes, owners: listed.first?.volumes.owners ?? [])
      )
    }
    holders += Self.holders(of: disks)
    let own = agents.map(\.1) + observed.keptDisks.compactMap(\.metadata?.address)
    let others = Set(observed.listedAgents?.readable.map(\.hostname) ?? [])
      .subtracting(own.map(\.description))
    if !others.isEmpty { holders.append(Holder(place: .elsewhere(others.sorted()))) }
    let pool = ClusterIdentity(spec).poolUUID
    let inactive = observed.hypervisors.filter { _, found in
      found.poolContents == nil && found.pools.contains { $0.uuid == pool }
    }
    let hidden = Array(observed.unreachable.keys) + inactive.keys
    if !hidden.isEmpty { holders.append(Holder(place: .hiddenPools(hidden.sorted()))) }
  }

  /// Collects the kept disks that must be compared before they return. The others need not be,
  /// because the masters have not gone back in time since those disks left.
  package init(returning disks: some Sequence<KeptDisk>) {
    // dcosforge 0.5.0 and earlier recorded only the apps of an agent that they retired.
    holders = Self.holders(
      of: disks.filter { disk in
        disk.volumes != nil
          || disk.metadata.map { !$0.isPendingReplacement && $0.lifecycle.volumeOwners ?? [] != [] }
            == true
      })
  }

  /// Collects the volumes that agents have just listed, and the agents that have not.
  package init(of agents: [NodeName], answers: [NodeName: Set<String>]) {
    holders = agents.map { Holder(node: $0, place: .machine, volumes: answers[$0]) }
  }

  private static func holders(of disks: [KeptDisk]) -> [Holder] {
    disks.gathered { "\($0.node) \($0.generation) \($0.id.hypervisor)" }.map { same in
      let disk = same[0]
      return Holder(
        node: disk.node,
        place: .keptDisks(generation: disk.generation, hypervisor: disk.id.hypervisor),
        volumes: disk.volumes?.ids, owners: disk.metadata?.lifecycle.volumeOwners ?? [])
    }
  }

  package var volumes: Set<String> { Set(holders.flatMap { $0.volumes ?? [] }) }

  /// The agents that have listed their own volumes, and so could still get new ones.
  var askedAgents: [NodeName] {
    holders.filter { $0.place == .machine && $0.volumes != nil }.compactMap(\.node)
  }

  /// The files that would record the volumes of the kept disks whose volumes are unknown.
  package func missingRecords(_ identity: ClusterIdentity) -> [VolumeID] {
    holders.compactMap { holder in
      guard case .keptDisks(let generation, let hypervisor) = holder.place, let node = holder.node,
        holder.volumes == nil
      else { return nil }
      let name = identity.volumes(of: node, generation: generation).keptVolumes
      return VolumeID(name, in: identity.poolName, on: hypervisor)
    }
  }

  /// Leaves out the disks that these nodes' VMs have now.
  func excluding(machinesOf nodes: Set<NodeName>) -> VolumeComparison {
    var rest = self
    rest.holders.removeAll { $0.place == .machine && $0.node.map(nodes.contains) == true }
    return rest
  }

  /// Returns the erasures if the schedulers run on `data`, such as `the backup`, which has the
  /// `known` volumes. Those are nil if that data cannot be read.
  package func losses(on data: String, knowing known: Set<String>?) -> [Loss] {
    holders.flatMap { holder in
      holder.losses(on: data, knowing: known).map { loss in
        var loss = loss
        loss.awaitsReturn = holder.place != .machine || holder.volumes == nil
        return loss
      }
    }
  }

  /// Returns the erasures of a rebuild, which may take the data of any of the `survivors`.
  package func losses(onSurvivors survivors: [NodeName], knowing known: [NodeName: Set<String>])
    -> [Loss]
  {
    let answers = survivors.compactMap { known[$0] }
    let common = answers.reduce(volumes) { $0.intersection($1) }
    return losses(
      on: "the surviving master", knowing: answers.count < survivors.count ? nil : common)
  }
}

extension VolumeComparison.Holder {
  fileprivate func losses(on data: String, knowing known: Set<String>?) -> [Loss] {
    guard let volumes else {
      let detail = "any persistent volumes that \(data) lacks; \(obstacle)"
      return [Loss(.erase, object, of: node, detail)]
    }
    let isKept = place != .machine
    let cause = known == nil ? ", if \(data) lacks it" : isKept ? ", because \(data) lacks it" : ""
    return volumes.subtracting(known ?? []).sorted().map { id in
      let detail = "persistent volume \(id)" + (isKept ? " when its kept disk returns" : "")
      return Loss(.erase, .volume(id), of: node, detail + cause)
    }
  }

  /// The object of the loss if the volumes are unknown. Consent for a node's kept disks must not
  /// cover the disks that it runs on.
  private var object: Loss.Object {
    switch place {
    case .machine, .elsewhere: .data
    case .keptDisks, .hiddenPools: .keptVolumes
    }
  }

  private var obstacle: String {
    let apps = owners.isEmpty ? "" : ", and had those of \(owners.brief)"
    return switch place {
    case .machine: "the agent cannot be asked" + apps
    case .keptDisks: "its kept disks cannot be asked" + apps
    case .hiddenPools(let hosts):
      "the pool's disks cannot be listed" + (hosts == [""] ? "" : " on \(hosts.brief)")
    case .elsewhere(let addresses):
      "the cluster file lacks the agents at "
        + addresses.map { $0.shortened(to: 80).escaped }.brief
    }
  }
}

extension KeptDisk {
  /// Returns whether an agent could return to this disk with its reservations. `vm` is the node's
  /// present VM, whose own checkpoint decides about a data disk that it has lost.
  fileprivate func mayOfferVolumes(beside vm: VMMetadata?, _ spec: ClusterSpec) -> Bool {
    // Only agents can leave the cluster file.
    guard (metadata?.role ?? spec.node(node)?.role ?? .agent).isAgent, supersededOn == nil else {
      return false
    }
    return vm?.generation == generation
      ? isSystemDisk && !isMarkedSuperseded : metadata?.hasNeverJoined != true
  }
}
