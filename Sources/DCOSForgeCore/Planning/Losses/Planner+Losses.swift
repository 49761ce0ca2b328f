package import ForgeModel
import ForgeNodeProtocol
import ForgeSupport

/// What each step takes away.
extension Planner {
  typealias VM = (record: DomainRecord, mark: OwnershipMark)

  /// How many task IDs the plan shows for one agent.
  private static let shownTasks = 3

  func vm(of node: NodeName) -> VM? {
    blueprint.identity.domain(of: node, among: domains[node, default: []])
  }

  /// The losses of a node's step, of the kinds that its row declares.
  func losses(of kind: StepKind, on node: NodeName) -> [Loss] {
    let vm = vm(of: node)
    func interruption(_ detail: String) -> [Loss] {
      [Loss(.interrupt, .services, of: node, detail)]
    }
    func whereInUse(_ detail: String) -> [Loss] {
      guard case .facts(let facts)? = observed.nodes[node] else { return [] }
      return facts.dcos.isFinished || spec.node(node)?.existing != nil ? interruption(detail) : []
    }
    switch kind {
    case .drain: return [.markGone(node), tasks(on: node)]
    case .retire: return [tasks(on: node)] + (vm.map { removal(of: $0, erases: false) } ?? [])
    case .remove:
      let erases = vm.map { $0.mark.pending.contains(.wipe) } ?? erasesLeftovers(of: node)
      let kept = keptDisks.filter {
        erases && $0.node == node && $0.generation == vm?.mark.generation ?? $0.generation
      }
      return (vm.map { removal(of: $0, erases: erases) } ?? []) + kept.map(\.erasure)
    case .stop, .restart: return vm.map(powerOff) ?? []
    case .machine:
      guard let vm else { return [spec.node(node).flatMap(emptyReturn)].compactMap(\.self) }
      switch spec.node(node).map(transition) {
      case .restart?: return powerOff(vm)
      case .create? where vm.record.state.hasMemory: return powerOff(vm)
      default: return []
      }
    case .disks:
      guard let mark = vm?.mark, mark.role.isAgent else { return [] }
      let isReimaged = mark.isReimaging || blueprint.wanted.reimaging.contains(node)
      return whereInUse("the Mesos agent" + (isReimaged ? "" : "; tasks keep running"))
    case .prerequisites: return whereInUse("Docker and its containers, if its settings change")
    case .preScripts, .postScripts: return whereInUse("whatever the operator's scripts restart")
    case .upgradeAgent:
      return interruption("DC/OS's services, for the upgrade")
        + (blueprint.wanted.drainsAgents ? [tasks(on: node)] : [])
    case .upgradeMasters: return interruption("DC/OS's services, one master at a time")
    case .resyncZooKeeper: return interruption("ZooKeeper; its files are moved aside")
    case .resetAgent:
      return [Loss(.detach, .agent, of: node, "the agent from its ID in Mesos; its volumes stay")]
    default: return []
    }
  }

  /// Only `wipe` erases what a node without a VM has left.
  func erasesLeftovers(of node: NodeName) -> Bool { command == .wipe && wiping.contains(node) }

  /// The running tasks of an agent, such as `1 task: web.4f2a`; nil if they are not known.
  func taskList(on node: NodeName) -> String? {
    observed.agents[node].map { agent in
      let tasks = agent.running.sorted()
      let names =
        tasks.prefix(Self.shownTasks).map { $0.shortened(to: 80) }
        + (tasks.count > Self.shownTasks ? ["…"] : [])
      return tasks.isEmpty ? "" : "\(tasks.count.of("task")): \(names.joined(separator: ", "))"
    }
  }

  func tasks(on node: NodeName) -> Loss {
    let list = taskList(on: node).flatMap { $0.isEmpty ? nil : $0 }
    return Loss(.interrupt, .tasks, of: node, list ?? "any tasks that run")
  }

  func powerOff(_ vm: VM) -> [Loss] {
    let node = vm.mark.node
    let hasTasks = vm.mark.role.isAgent && !vm.mark.pending.contains(.installation)
    return [Loss(.powerOff, .vm, of: node, "the VM")] + (hasTasks ? [tasks(on: node)] : [])
      + vm.record.transientDevices.map { Loss(.detach, .device($0), of: node, $0) }
  }

  /// A VM is undefined; unless it `erases`, its disks stay.
  func removal(of vm: VM, erases: Bool) -> [Loss] {
    let (node, kind) = (vm.mark.node, erases ? Loss.Kind.erase : .detach)
    let disks = blueprint.identity.disks(of: vm).map { Loss(.erase, .disk($0.id), of: node, $0.1) }
    let snapshots = snapshots[vm.record.uuid, default: []].map {
      Loss(kind, .snapshot($0.name), of: node, "its part of snapshot \($0.label)")
    }
    return [Loss(kind, .vm, of: node, erases ? "the VM" : "the VM from its disks, which are kept")]
      + (erases ? divergedDisks(of: vm).flatMap { erasure(of: $0, on: node) } + disks : [])
      + snapshots
      + vm.record.extraDevices.map { Loss(.detach, .device($0), of: node, $0) }
      + (vm.record.state.hasMemory ? powerOff(vm) : [])
  }

  /// Overlays in the volume's pool go with it; files elsewhere are not ours to delete.
  private func erasure(of disk: DivergedDisk, on node: NodeName) -> [Loss] {
    let overlays = overlayVolumes(of: disk)
    let others = disk.files.filter { file in !overlays.contains { $0.name == file.fileName } }
    return overlays.map { Loss(.erase, .disk($0), of: node, "external snapshot \($0.name)") }
      + others.map {
        Loss(.detach, .device($0), of: node, "\($0), unreadable afterwards if it is an overlay")
      }
  }

  /// Why these steps must not erase what they would.
  func erasureRefusals(_ steps: [PlannedStep], besides own: Set<String>? = nil) -> [ForgeError] {
    let going = Set(steps.flatMap(\.erasedDisks).map(\.name))
    let copies = Set(keptDisks.filter { $0.supersededOn != nil }.map(\.id))
    return steps.flatMap(\.losses).compactMap { loss in
      guard let disk = loss.erasedDisk, let found = observed.hypervisors[disk.hypervisor] else {
        return nil
      }
      if disk.pool != blueprint.identity.poolName, found.dataPools[disk.pool] == nil,
        found.pools.contains(where: { $0.name == disk.pool })
      {
        return .inactivePool(disk.pool)
      }
      let node = Set([loss.key.node.flatMap(vm)?.record.uuid].compactMap(\.self))
      let own = (own ?? node).union(copies.contains(disk) ? node : [])
      // Hosts may share a pool; a digest in the name identifies the volume on any of them.
      let hosts =
        blueprint.identity.owner(of: disk.name) == nil ? [disk.hypervisor] : diskUsage.keys.sorted()
      return hosts.compactMap { diskUsage[$0]?.refusal(erasing: disk, besides: own, with: going) }
        .first
    }
  }
}

extension ForgeError {
  package static func inactivePool(_ name: String) -> ForgeError {
    ForgeError(
      .refused, "may hold disks of this cluster, but is inactive or transient",
      on: "pool \(name)",
      next: [.external(.startPool, "start it", command: "virsh pool-start \(name)")],
      disposition: .final)
  }
}
