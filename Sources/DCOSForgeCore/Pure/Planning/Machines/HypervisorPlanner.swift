import ForgeModel
import ForgeSupport

/// The planner for each hypervisor's network, pool and base image, and for recording migrations.
struct HypervisorPlanner {
  let inventory: ClusterInventory
  let step: StepFactory
  private var blueprint: Blueprint { inventory.blueprint }

  func sharedSteps(_ nodeStates: [NodeState]) -> [PlannedStep] {
    let nodesByHypervisor = Dictionary(grouping: nodeStates.filter { $0.node.existing == nil }) {
      inventory.placement[$0.node.name]
    }
    return inventory.spec.hypervisors.map(\.name).flatMap { name in
      // A hypervisor that has no VM of the cluster needs no steps.
      nodesByHypervisor[name].map { sharedSteps($0, on: name) } ?? []
    }
  }

  func infrastructureSteps(on name: String) -> [PlannedStep] {
    var steps: [PlannedStep] = []
    if let reason = networkReason(on: name) {
      steps.append(step(.network, on: name, reason: reason))
    }
    if let reason = poolReason(on: name) { steps.append(step(.pool, on: name, reason: reason)) }
    return steps
  }

  func poolReason(on name: String) -> String? {
    guard let pool = inventory.pool(on: name) else {
      return "pool \(blueprint.identity.poolName) does not exist"
    }
    if inventory.hypervisors[name]?.isPoolUndefined == true {
      return "the pool is not defined; its volumes are in \(pool.path ?? "its directory")"
    }
    return pool.isActive ? nil : "the pool is not active"
  }

  private func sharedSteps(_ nodeStates: [NodeState], on name: String) -> [PlannedStep] {
    var steps = infrastructureSteps(on: name)
    if let isOn = inventory.spec.hypervisors.first(where: { $0.name == name })?.autostart {
      let count = nodeStates.count { nodeState in
        let isEnabled = !nodeState.transition.createsVM && nodeState.vm?.record.autostarts == true
        return isEnabled != isOn
      }
      if count > 0 {
        steps.append(
          step(.autostart, on: name, reason: "\(isOn ? "enable" : "disable") for \(count.of("VM"))")
        )
      }
    }
    // If the image file is missing, existing VMs can still start on the base image that their pool
    // already has.
    let usesImageInPool =
      blueprint.wanted.missing[.image] != nil && !nodeStates.contains(where: \.transition.createsVM)
      && inventory.volumes[name]?.contains(where: Blueprint.isBaseImage) != false
    if !usesImageInPool, nodeStates.contains(where: \.transition.needsImage),
      inventory.volumes[name]?.contains(blueprint.baseVolume.name) != true
    {
      let isPoolListed =
        inventory.pool(on: name) == nil || inventory.hypervisors[name]?.poolContents != nil
      steps.append(
        step(
          .baseImage, on: name,
          reason: isPoolListed ? "the image is not in the pool" : "the image may not be in the pool"
        ))
    }
    return steps
  }

  func networkReason(on name: String) -> String? {
    guard let wanted = blueprint.network else { return nil }
    let networks = inventory.hypervisors[name]?.networks ?? []
    guard let found = networks.first(where: { $0.uuid == wanted.uuid }) else {
      return "network \(wanted.name) does not exist"
    }
    if !found.isActive { return "the network is not active" }
    if inventory.owned.contains(where: \.record.lacksBridge) { return "its bridge is gone" }
    // An agent that was removed from the cluster file keeps its static host entry in the libvirt
    // network until its VM is undefined.
    let departed = Set(inventory.departed.map(\.metadata.node))
    let hosts = found.hosts.filter {
      inventory.request.command.canRunStep(.retire) || !departed.contains($0.name)
    }
    return Set(hosts) == Set(wanted.hosts)
      ? nil : "static host entries differ from the cluster file"
  }

  func migrationSteps(_ nodeStates: [NodeState]) -> [PlannedStep] {
    guard inventory.request.command.canRunStep(.recordMigration) else { return [] }
    return nodeStates.compactMap { nodeState in
      let name = nodeState.node.name
      guard let kept = inventory.keptDisksByNode[name], let vm = nodeState.vm,
        vm.metadata.hasCompletedFirstBoot,
        !nodeState.transition.createsVM
      else { return nil }
      let hosts = kept.filter {
        $0.supersededOn != nil && $0.id.name == vm.record.diskName && !$0.isMarkedSuperseded
      }.map(\.id.hypervisor)
      guard !hosts.isEmpty else { return nil }
      let reason =
        "VM is on \(vm.record.hypervisor); its disks on \(hosts.joined(separator: ", ")) "
        + "are outdated"
      return step(.recordMigration(name, copiesOn: hosts), reason: reason)
    }
  }

  func pinWarnings(_ nodeStates: [NodeState]) -> [String] {
    nodeStates.compactMap { nodeState in
      let name = nodeState.node.name
      guard nodeState.vm != nil, let pin = nodeState.node.hypervisor,
        pin != inventory.placement[name]
      else {
        return nil
      }
      return
        "\(name) is pinned to \(pin), but stays on \(inventory.placement[name]) until it is "
        + "migrated or wiped"
    }
  }
}

extension Placement {
  /// Places each existing VM on its current hypervisor, and chooses a hypervisor for each missing
  /// VM. A VM that is recreated moves if its hypervisor is `closed`, or if the cluster file pins
  /// the node to another one. With three or more open hypervisors, a recreated master also moves
  /// away from a hypervisor that has a majority of the masters.
  init(
    _ blueprint: Blueprint, _ observed: ObservedCluster, _ domains: [NodeName: [DomainRecord]]
  ) {
    let spec = blueprint.spec
    let closed = Set(spec.hypervisors.filter(\.isClosed).map(\.name))
    var fixedHypervisors: [NodeName: String] = [:]
    var recreatedNodes: [NodeSpec] = []
    let kept = Dictionary(grouping: observed.keptDisks, by: \.node)
    for node in spec.nodes {
      let candidates = domains[node.name, default: []]
      guard let own = blueprint.identity.domain(of: node.name, among: candidates)?.record else {
        // A node without a VM is placed on the hypervisor that has the disks of its former VM.
        let disks = kept[node.name, default: []].filter {
          $0.generation == blueprint.generation(node)
        }
        fixedHypervisors[node.name] =
          (disks.first { !$0.id.name.contains(".data-") } ?? disks.first)?.id.hypervisor
        continue
      }
      fixedHypervisors[node.name] = own.hypervisor
      let transition = blueprint.transition(node, among: candidates)
      let keepsDisks =
        own.metadata?.isWipingSystemDisk == true && own.metadata?.isPendingReplacement == false
      if transition.createsVM, transition != .create, !keepsDisks { recreatedNodes.append(node) }
    }
    let masters = spec.nodes(.master)
    let spreadsMasters = spec.hypervisors.count - closed.count > 2 && masters.count > 1
    for node in recreatedNodes {
      guard let host = fixedHypervisors[node.name] else { continue }
      let isCrowded =
        spreadsMasters && node.role == .master
        && masters.count { fixedHypervisors[$0.name] == host } * 2 > masters.count
      let isPinnedElsewhere = node.hypervisor != nil && node.hypervisor != host
      if closed.contains(host) || isPinnedElsewhere || isCrowded {
        fixedHypervisors[node.name] = nil
      }
    }
    self.init(
      spec, fixedHypervisors: fixedHypervisors,
      room: Self.room(for: spec, on: observed.hosts, observed.domains))
  }
}
