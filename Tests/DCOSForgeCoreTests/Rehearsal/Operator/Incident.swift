@testable import ForgeDCOS
@testable import ForgeModel
@testable import ForgeNodeProtocol
@testable import ForgePlanning
@testable import ForgeRehearsal
@testable import ForgeSupport
@testable import ForgeTestSamples
@testable import ForgeTestSimulated
@testable import ForgeWorld

/// A failure, mistake or wrong edit that affects a simulated cluster until a remedy fixes it.
struct Incident: Sendable, CustomStringConvertible {
  enum Kind: CaseIterable {
    case off, paused, linkDown, undefined, clock, serviceDown, systemDiskLost, machineLost
    case tornZooKeeper, lostLog, deletedLog, portsBlocked
    case tornCheckpoint, missingLine, otherAddress
    case smallerDisk, missingMaster, addedMasters, otherUser, filesDeleted
    case powerCut, hostDown, hostFull
    case unmountedPool, undefinedPool, reinstalledHost, missingVolume, overlay, migration, clone
    case failedRevert
    case halfInstalled, attachedDisk, sharedDisk, foreignWipe
    case externalSnapshot, saved, migratedAndUndefined, moved

    /// The incidents that rearrange the storage pools, of which a scenario has at most one.
    static let storage: [Kind] = [
      .unmountedPool, .undefinedPool, .reinstalledHost, .missingVolume, .overlay, .migration,
      .clone, .failedRevert, .sharedDisk, .externalSnapshot, .migratedAndUndefined, .moved,
    ]

    /// Whether the incident leaves nothing behind once `up` has started the VM.
    var isTransient: Bool {
      [
        .off, .paused, .linkDown, .powerCut, .saved, .undefined, .halfInstalled, .attachedDisk,
        .deletedLog,
      ].contains(self)
    }

    /// Whether dcosforge's advice can end the incident; the operator puts the others right alone.
    var isAdvisedOn: Bool {
      ![.sharedDisk, .foreignWipe, .externalSnapshot, .migratedAndUndefined].contains(self)
    }

    var hidesDisks: Bool { Self.storage.contains(self) || self == .hostDown }

    var losesDisk: Bool { self == .systemDiskLost || self == .machineLost }
    var losesReplica: Bool {
      losesDisk || [.tornZooKeeper, .lostLog, .halfInstalled].contains(self)
    }

    func fits(_ role: NodeRole) -> Bool {
      switch self {
      case .tornZooKeeper, .lostLog, .deletedLog, .portsBlocked, .missingMaster: role == .master
      case .tornCheckpoint, .missingLine, .otherAddress, .missingVolume, .moved, .sharedDisk:
        role == .agent
      case .serviceDown, .clock, .halfInstalled: role != .bootstrap
      default: true
      }
    }
  }

  let kind: Kind
  let node: NodeSpec
  var description: String { "\(kind) \(node.name)" }

  /// Returns whether the incident is possible and survivable beside those that are still open. At
  /// least one master keeps all its replicated data.
  func canHappen(in world: SimulatedWorld, beside open: [Incident], _ spec: ClusterSpec) -> Bool {
    let kinds = open.map(\.kind) + [kind]
    let masters = spec.nodes(.master)
    let hasOtherReplica = masters.contains { master in
      master.name != node.name && world.node(master.name)?.hasMesosLog == true
        && !open.contains { $0.kind.losesReplica && $0.node.name == master.name }
    }
    guard let machine = world.node(node.name), machine.isUp,
      node.role == .bootstrap || machine.installedRole != nil
    else { return [.powerCut, .filesDeleted].contains(kind) }
    return !open.contains { $0.node.name == node.name && !$0.kind.isTransient }
      && kinds.count(where: Kind.storage.contains) < 2
      && kinds.count(where: [Kind.missingLine, .missingMaster, .addedMasters].contains) < 2
      && (!kind.losesReplica || node.role != .master || hasOtherReplica)
      // dcosforge cannot detect that a VM was migrated to a hypervisor that is down. See
      // docs/hosts.md.
      && !(kinds.contains(.hostDown)
        && kinds.contains(where: [Kind.migration, .migratedAndUndefined, .moved].contains))
      && (masters.count > 1 || ![.missingMaster, .portsBlocked].contains(kind))
  }

  /// Applies the part of the incident that affects the cluster file and input files.
  func edit(_ wanted: inout WantedCluster) {
    guard let index = wanted.spec.nodes.firstIndex(where: { $0.name == node.name }) else { return }
    switch kind {
    case .missingLine, .missingMaster: wanted.spec.nodes.remove(at: index)
    case .otherAddress: wanted.spec.nodes[index].address = Samples.address("10.1.1.\(100 + index)")
    case .smallerDisk: wanted.spec.nodes[index].size.disk = .gibibytes(30)
    case .otherUser: wanted.spec.ssh.user = "centos"
    case .filesDeleted:
      let error = ForgeError(
        .configuration, "does not exist", next: [.external(.provideFile, "put it back")])
      for file in [InputFile.image, .installer] { wanted.missing[file] = MissingFile(error) }
    case .addedMasters:
      for number in 8...9 {
        let name = Samples.name("m\(number)")
        wanted.spec.nodes.append(
          NodeSpec(name: name, role: .master, address: Samples.address("10.1.1.6\(number)")))
        wanted.keys.hosts[name] = wanted.keys.hosts[node.name]
      }
    default: break
    }
    if kind == .missingMaster || kind == .addedMasters {
      wanted.genconf = Rehearsal(wanted.spec).genconf
    }
  }

  var isEdit: Bool {
    [.missingLine, .missingMaster, .otherAddress, .smallerDisk, .otherUser, .addedMasters]
      .contains(kind)
  }

  /// Returns whether `remedy` is an action outside dcosforge that undoes the incident.
  func isResolved(by remedy: Remedy) -> Bool {
    switch (kind, remedy.action) {
    case (_, .revert): isEdit
    case (.serviceDown, .fix(let id)):
      id == (node.role == .master ? "mesos-master-down" : "agent-down")
    case (.portsBlocked, .fix(let id)):
      ["ports-silent", "filter-rule", "no-zookeeper-leader"].contains(id)
    case (.filesDeleted, .external(.provideFile)), (.hostDown, .external(.startHypervisor)),
      (.hostFull, .external(.freeSpace)), (.unmountedPool, .external(.mountPool)),
      (.missingVolume, .external(.restoreVolume)), (.overlay, .external(.mergeOverlay)),
      (.migration, .external(.undefineDomain)), (.clone, .external(.stopDomain)),
      (.clone, .external(.undefineDomain)):
      true
    default: false
    }
  }

  /// Applies the incident to the cluster, and returns a closure that undoes it as an operator
  /// would.
  func inject(_ driver: SimulationDriver) -> @Sendable () -> Void {
    let cluster = driver.cluster
    let spec = driver.rehearsal.spec
    let name = node.name
    let vm = cluster.state.domains.named("\(spec.name)-\(name)")?.record
    let host = vm?.hypervisor ?? ""
    let uuid = vm?.uuid ?? ""
    func plant(_ fault: Fault) -> @Sendable () -> Void {
      cluster.plant(fault)
      return { cluster.remove(fault) }
    }
    defer { cluster.change { $0.membershipChanged() } }
    switch kind {
    case .off: cluster.powerOff(name)
    case .powerCut: spec.nodes.map(\.name).forEach(cluster.powerOff)
    case .paused:
      // libvirt cannot pause a VM that another incident has powered off.
      if cluster.state.domains[uuid]?.record.state == .running {
        cluster.change { $0.domains[uuid]?.record.state = .paused }
      }
    case .linkDown: cluster.change { $0.domains[uuid]?.record.isLinkDown = true }
    case .clock: cluster.plant(.clockJumps(name))
    case .lostLog: cluster.plant(.replicaLost(name))
    case .deletedLog:
      cluster.change { world in
        guard let master = world.node(name), master.runsZooKeeper else { return }
        world.machines[master.disk]?.hasDeletedLog = true
      }
    case .systemDiskLost, .machineLost:
      cluster.loseDisks(of: name, keepingDomain: kind == .systemDiskLost)
    case .tornZooKeeper:
      cluster.plant(.zooKeeperCorrupt(name))
      cluster.powerOff(name)
    case .tornCheckpoint:
      cluster.plant(.componentFails(name, .mesosAgent))
      cluster.log(
        name, unit: "dcos-mesos-slave.service",
        "Failed to perform recovery: Failed to read agent info")
    case .undefinedPool: cluster.undefinePool(on: host)
    case .reinstalledHost: cluster.reinstallHypervisor(host)
    case .serviceDown:
      return plant(.componentFails(name, node.role == .master ? .mesosMaster : .mesosAgent))
    case .portsBlocked: return plant(.portsBlocked(name))
    case .hostFull:
      cluster.change { if vm?.state == .running { $0.domains[uuid]?.record.state = .paused } }
      return plant(.noSpaceForLease(host))
    case .hostDown:
      cluster.state.domainRecords(on: host).compactMap(\.metadata?.node).forEach(cluster.powerOff)
      return plant(.hypervisorSilent(host))
    case .undefined: _ = cluster.applyAccident(.undefined(name))
    case .unmountedPool: return cluster.applyAccident(.unmountedPool)
    case .missingVolume: return cluster.applyAccident(.missingVolume(name))
    case .overlay: return cluster.applyAccident(.virsh(.snapshotAndUndefine, name))
    case .migration: return cluster.applyAccident(.virsh(.migrate, name))
    case .clone: return cluster.applyAccident(.virsh(.clone, name))
    case .attachedDisk: _ = cluster.applyAccident(.attachedDisk(name))
    case .sharedDisk: return cluster.applyAccident(.sharedDisk(name))
    case .externalSnapshot: return cluster.applyAccident(.virsh(.snapshot, name))
    case .saved: _ = cluster.applyAccident(.virsh(.save, name))
    case .migratedAndUndefined: return cluster.applyAccident(.virsh(.migrateAndUndefine, name))
    case .moved: _ = cluster.applyAccident(.virsh(.move, name))
    case .halfInstalled:
      cluster.change { world in
        guard let disk = world.node(name)?.disk else { return }
        world.machines[disk]?.dcos = .broken("dcos-setup.service is missing")
        world.reboot(disk)
      }
    case .foreignWipe:
      // The state directory counts a wipe of another cluster's node, until `adopt` corrects it.
      let restore = driver.delegate.keys.restore
      _ = restore([name: (vm?.metadata?.generation ?? 1) + 1])
      return {
        let vm = cluster.state.domains.named("\(spec.name)-\(name)")?.record.metadata
        if let vm, !vm.isPendingReplacement { _ = restore([name: vm.generation]) }
      }
    case .missingLine, .otherAddress, .smallerDisk, .missingMaster, .addedMasters, .otherUser,
      .filesDeleted, .failedRevert:
      break
    }
    return {}
  }
}
