package import ForgeModel
import ForgeNodeProtocol
import ForgeSupport

struct LossAssessor {
  let inventory: ClusterInventory
  let observed: ObservedCluster
  private var spec: ClusterSpec { inventory.spec }
  private var request: Request { inventory.request }

  var volumes: VolumeLosses { VolumeLosses(inventory: inventory, observed: observed) }

  /// Returns a step's losses on a node, which are only of the kinds that ``StepCatalog`` declares.
  func losses(of kind: StepKind, on node: NodeName) -> [Loss] {
    let vm = inventory.vm(of: node)
    func interruption(_ detail: String) -> [Loss] {
      [Loss(.interrupt, .services, of: node, detail)]
    }
    func interruptionIfInUse(_ detail: String) -> [Loss] {
      guard case .facts(let facts)? = observed.nodes[node] else { return [] }
      return facts.dcos.isFinished || spec.node(node)?.existing != nil ? interruption(detail) : []
    }
    switch kind {
    case .drain: return [tasks(on: node)]
    case .markGone: return [.markGone(node)]
    case .retire:
      var ended = tasks(on: node)
      ended.isRetirement = true
      return [ended]
        + (vm.map { removal(of: $0, erases: false) + volumes.losses(retiring: $0) } ?? [])
    case .stop, .restart: return vm.map(powerOff) ?? []
    case .machine:
      guard let vm else {
        return spec.node(node).flatMap {
          KeptDiskReview(inventory: inventory).missingSystemDiskLoss(of: $0, observed.agentList)
        }.map { [$0] } ?? []
      }
      switch spec.node(node).map(inventory.transition) {
      case .restart?: return powerOff(vm)
      case .create? where vm.record.state.hasLiveMemoryState: return powerOff(vm)
      default: return []
      }
    case .disks:
      guard let metadata = vm?.metadata, metadata.role.isAgent else { return [] }
      let keepsDataDisks = metadata.isWipingSystemDisk || request.keepingDataDisks.contains(node)
      return interruptionIfInUse("the Mesos agent" + (keepsDataDisks ? "" : "; tasks keep running"))
    case .prerequisites:
      if case .facts(let facts)? = observed.nodes[node],
        facts.prerequisites.filter(\.needsFix).map(\.item) == [Prerequisites.dockerLock]
      {
        return []
      }
      return interruptionIfInUse("Docker and its containers, if its settings change")
    case .preScripts, .postScripts:
      return interruptionIfInUse("whatever the operator's scripts restart")
    case .upgradeAgent:
      return interruption("DC/OS's services, for the upgrade")
        + (request.drains ? [tasks(on: node)] : [])
    case .resyncZooKeeper: return interruption("ZooKeeper; its files are moved aside")
    case .repairEpoch: return interruption("Exhibitor, for a restart")
    case .resetAgent: return [.agentID(of: node)]
    default: return []
    }
  }

  func powerOff(_ vm: VM) -> [Loss] {
    let node = vm.metadata.node
    // An agent takes tasks once it is installed, which an interrupted run has not recorded.
    var mayBeInstalled = !vm.metadata.hasNeverJoined
    if case .facts(let facts)? = observed.nodes[node] { mayBeInstalled = facts.dcos.isFinished }
    let hasTasks = vm.metadata.role.isAgent && (mayBeInstalled || !vm.metadata.awaitsInstallation)
    let deleted = inventory.storage(of: vm).missingFiles.map { ", with the last copy of its \($0)" }
    return [Loss(.powerOff, .vm, of: node, "the VM" + deleted.joined())]
      + (hasTasks ? [tasks(on: node)] : [])
      + vm.record.transientDevices.map { Loss(.detach, .device($0), of: node, $0) }
  }

  func removal(of vm: VM, erases: Bool) -> [Loss] {
    let node = vm.metadata.node
    let kind = erases ? Loss.Kind.erase : .detach
    let disks = inventory.blueprint.identity.disks(of: vm).map {
      Loss(.erase, .disk($0.id), of: node, $0.1)
    }
    return [Loss(kind, .vm, of: node, erases ? "the VM" : "the VM from its disks, which are kept")]
      + (erases
        ? inventory.divergedDisks(of: vm).flatMap { erasure(of: $0, on: node) } + disks : [])
      + (erases ? volumes.losses(on: vm) : []) + snapshots(of: vm)
      + vm.record.extraDevices.map { Loss(.detach, .device($0), of: node, $0) }
      + (vm.record.state.hasLiveMemoryState ? powerOff(vm) : [])
  }

  /// Returns the VM's parts of snapshots. Even if its disks are kept, nothing brings those back.
  private func snapshots(of vm: VM) -> [Loss] {
    inventory.snapshots[vm.record.uuid, default: []].map {
      Loss(.erase, .snapshot($0.name), of: vm.metadata.node, "its part of snapshot \($0.label)")
    }
  }

  /// Returns the persistent volumes that the schedulers destroy if the node gets a VM on its kept
  /// disks. One master that knows a volume suffices, because the newest data wins an election.
  func losses(returning node: NodeSpec) -> [Loss] {
    guard inventory.vm(of: node.name) == nil else { return [] }
    let disks = inventory.keptDisksByNode[node.name, default: []].filter {
      $0.generation == inventory.blueprint.generation(node)
    }
    let answers = observed.knownVolumes.values
    return VolumeComparison(returning: disks)
      .losses(on: "ZooKeeper", knowing: answers.isEmpty ? nil : Set(answers.joined()))
  }

  func erasure(of disks: [KeptDisk]) -> [Loss] {
    disks.map(\.erasure) + disks.flatMap(volumes.losses(on:))
  }

  /// Returns the losses of a disk's overlays or copies. Overlays in the volume's pool are erased
  /// with it, while files elsewhere are only detached because dcosforge does not own them.
  private func erasure(of disk: DivergedDisk, on node: NodeName) -> [Loss] {
    let overlays = inventory.overlayVolumes(of: disk)
    let others = disk.files.filter { file in !overlays.contains { $0.name == file.fileName } }
    return overlays.map { Loss(.erase, .disk($0), of: node, "external snapshot \($0.name)") }
      + others.map {
        Loss(.detach, .device($0), of: node, "\($0), unreadable afterwards if it is an overlay")
      }
  }

  func losses(keepingDataDisks vm: VM, volumes ids: [String]) -> [Loss] {
    let name = vm.metadata.node
    let system = inventory.blueprint.identity.disks(of: vm)[0]
    let contents = [
      ("/var/lib/mesos/slave/", "task sandboxes"),
      ("/var/lib/docker/", "Docker's images and volumes"), ("/var/log/", "logs"),
    ].filter { path, _ in !vm.metadata.dataDisks.contains { path.hasPrefix($0.mount + "/") } }
    let detail = (contents.map(\.1) + ["all files outside the data disks"]).joined(separator: ", ")
    var losses: [Loss] = []
    // An interrupted replacement of the system disk may already have erased that disk, or left a
    // blank one in its place.
    if vm.metadata.hasCompletedFirstBoot,
      inventory.presence(of: system.id) != .missing || vm.record.state.isOn
    {
      losses = [Loss(.erase, .disk(system.id), of: name, "\(system.detail): \(detail)")]
      losses += volumes.losses(ofIDs: ids, on: name)
    }
    losses += snapshots(of: vm)
    losses += vm.record.extraDevices.map { Loss(.detach, .device($0), of: name, $0) }
    return losses + powerOff(vm) + [tasks(on: name)]
  }

  private func tasks(on node: NodeName) -> Loss { .tasks(on: node, observed.agents[node]) }
}

extension ForgeError {
  package static func inactivePool(_ name: String, at uri: String) -> ForgeError {
    ForgeError(
      .refused, "may hold disks of this cluster, but is inactive or transient",
      on: "pool \(name)",
      next: [.external(.startPool, "start it", command: .virsh(["pool-start", name], uri: uri))],
      disposition: .final)
  }
}

extension AgentStateReport {
  private static let shownNames = 8

  /// A description of the running tasks, such as `3 tasks: db, web (2)`.
  var taskList: String? {
    let groups = runningNames.sorted().gathered(by: \.self)
    var names = groups.prefix(Self.shownNames).map { same in
      same[0].shortened(to: 80).escaped + (same.count > 1 ? " (\(same.count))" : "")
    }
    let others = groups.dropFirst(Self.shownNames).joined().count
    if others > 0 { names.append("and \(others) more") }
    return running.isEmpty ? nil : "\(running.count.of("task")): \(names.joined(separator: ", "))"
  }
}

extension Loss {
  static func tasks(on node: NodeName, _ agent: AgentStateReport?) -> Loss {
    let detail = agent.map { $0.taskList ?? "any tasks that start; none runs now" }
    return Loss(.interrupt, .tasks, of: node, detail ?? "any tasks that run")
  }

  static func agentID(of node: NodeName) -> Loss {
    Loss(.detach, .agent, of: node, "the agent from its ID in Mesos; its volumes stay")
  }

  static func markGone(_ node: NodeName) -> Loss {
    Loss(.markGone, .agent, of: node, "the agent's ID in Mesos")
  }
}

extension StepOutcome {
  package static func notMarkedGone(
    _ node: NodeName, _ reason: String = "its agent ID is not recorded"
  ) -> StepOutcome {
    let warning =
      "\(node) is not marked gone: \(reason); if its tasks stay unreachable, "
      + "run `dcos node decommission` with their agent ID, or "
      + "`dcos marathon task stop --wipe TASK`, which erases the task's volume, for each that "
      + "waits for one"
    return .unchanged("not marked gone", warnings: [warning])
  }
}
