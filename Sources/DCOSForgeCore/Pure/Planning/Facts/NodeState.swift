import ForgeModel
import ForgeNodeProtocol

struct NodeState {
  var node: NodeSpec
  var transition: MachineTransition
  var observation: ObservedCluster.Node
  var layerBuild: LayerBuild?
  let vm: VM?
  /// Whether DC/OS is taken to be installed from the VM's metadata, without inspecting the node.
  var isAssumedInstalled = false
  /// Whether changes to the VM wait for the rolling restart, rather than precede the prerequisites.
  var needsRollingRestart = false
  var reusesSystemDisk: Bool { restoredMetadata != nil }
  /// The metadata for a new domain that boots from the node's existing system disk.
  var restoredMetadata: VMMetadata?
  let storage: NodeStorage
  /// The handling of missing disks. It stays `intact` if another action takes precedence.
  private(set) var outcome = NodeStorage.Outcome.intact
  private var replacementError: ForgeError?
  /// Whether a system disk wipe is planned or unfinished.
  var keepsDataDisks = false
  /// Whether the node responds although no hypervisor runs its VM.
  let respondsWithoutVM: Bool
  let agent: AgentStateReport?
  let systemVolumes: Result<SystemVolumes, ForgeError>?
  private let isImported: Bool
  /// The metadata of the present or the replaced VM, if that has a record of `drain`.
  let drained: VMMetadata?
  var drain: DrainRecord? { drained?.drain }

  init(_ node: NodeSpec, _ inventory: ClusterInventory, _ observed: ObservedCluster) {
    let name = node.name
    let blueprint = inventory.blueprint
    let request = inventory.request
    self.node = node
    vm = inventory.vm(of: name)
    transition = inventory.transition(node)
    observation = observed.nodes[name] ?? .notRunning
    storage = inventory.storage(of: node)
    respondsWithoutVM = observed.nodesRespondingWithoutVM.contains(name)
    isImported = blueprint.spec.imported != nil
    let hasOwnVM = vm?.metadata.isLayerBuilder == false
    let former = hasOwnVM || !node.role.isAgent ? nil : inventory.formerSystemDisk(of: name)
    drained = [storage.metadata, former?.metadata].compactMap(\.self).first { $0.drain != nil }
    agent = observed.agents[name]
    systemVolumes = observed.systemVolumes[name]
    if case .replace = transition { return }
    applyStorageOutcome(inventory)
    if request.rebooting.contains(name), transition == .keep {
      transition = .start(.running, [])
      observation = .notRunning
    }
    guard let vm, !keepsDataDisks else { return }
    let isSelected = request.keepingDataDisks.contains(name)
    keepsDataDisks = isSelected || vm.metadata.isWipingSystemDisk
    // If a system disk wipe left a broken DC/OS installation, the disk is replaced again, because
    // replacing the whole VM would mark the agent gone in Mesos.
    if isSelected
      || vm.metadata.isWipingSystemDisk && brokenNodeRefusal != nil
        && storage.missing.allSatisfy({ $0.data == nil })
    {
      outcome = .intact
      replacementError = nil
      transition = .remake(vm.record, "new system disk")
      observation = .notRunning
    }
    guard case .restart = transition, blueprint.appliesResizes else { return }
    // A node whose installation is unfinished is resized right away, because the installation may
    // need the larger VM.
    needsRollingRestart =
      node.role == .bootstrap
      ? facts?.served != nil && facts?.generated == blueprint.generation.inputs
      : facts?.dcos.isFinished ?? !vm.metadata.awaitsInstallation
    if !needsRollingRestart { observation = .notRunning }
  }

  private mutating func applyStorageOutcome(_ inventory: ClusterInventory) {
    switch transition {
    case .create, .start: outcome = storage.outcome
    case .keep, .restart, .remake, .replace, .changed, .foreign: return
    }
    switch outcome {
    case .intact, .lastCopy:
      if transition == .create {
        restoredMetadata = KeptDiskReview(inventory: inventory).restoredMetadata(of: node)
      }
    case .newDataDisks:
      transition = .create
      restoredMetadata = KeptDiskReview(inventory: inventory).restoredMetadata(
        of: node, from: vm?.metadata, lostAllBut: storage.kept.map(\.serial))
    case .newSystemDisk:
      transition = .create
      keepsDataDisks = true
    case .replacement:
      let review = MissingDiskReview(self, inventory)
      if review.refusal == nil { replacementError = review.error }
    case .empty: break
    }
  }

  /// Whether the VM predates the node's latest wipe, and is about to be removed.
  var isReplaced: Bool { if case .replace = transition { true } else { false } }

  /// Returns the name of the system disk that the node's new VM replaces, or nil if it gets none or
  /// keeps its data disks. If the current VM never joined, that is the disk from before that VM.
  func replacedDisk(_ inventory: ClusterInventory) -> String? {
    guard transition.createsVM, !reusesSystemDisk, !keepsDataDisks else { return nil }
    let former = inventory.formerSystemDisk(of: node.name)?.id.name
    guard let vm else { return former }
    guard vm.metadata.hasNeverJoined, let record = former ?? vm.metadata.replacedDisk else {
      return isReplaced ? inventory.blueprint.identity.volumes(of: vm).disk : nil
    }
    return record
  }

  /// Whether blank disks replace the missing ones, while the other disks and the generation stay.
  var replacesDisks: Bool {
    let replacesSystemDisk = outcome == .newSystemDisk && !storage.hasCheckpoint
    return outcome == .newDataDisks || replacesSystemDisk
  }

  /// Whether a master that is being reinstalled keeps the cluster's data on its data disks.
  var keepsMasterData: Bool { keepsDataDisks && storage.keepsMasterData }

  var hasOnlyNewDisks: Bool {
    node.existing == nil && !reusesSystemDisk && !keepsDataDisks
      && retainedMetadata?.lifecycle.keptSerials.isEmpty != false
  }

  var awaitsRejoin: Bool { vm?.metadata.has(.rejoin) == true }

  var facts: FactsReport? {
    if case .facts(let facts) = observation { facts } else { nil }
  }

  /// The reason why the node's facts are unknown, so that a run has to inspect it first.
  var missingFactsReason: String? {
    switch observation {
    case .facts: nil
    case .unreachable(let error): "unreachable: \(error.summary)"
    case .notRunning where transition.createsVM && !reusesSystemDisk: "new VM"
    case .notRunning where vm?.record.state == .running && !transition.appliedChanges.isEmpty:
      "VM will restart"
    case .notRunning: vm?.record.state == .running ? "VM is not inspected" : "VM is not running"
    }
  }

  var installReason: String? {
    guard node.role != .bootstrap, !isAssumedInstalled else { return nil }
    switch facts?.dcos {
    case nil: return missingFactsReason
    case .absent: return "DC/OS is not installed"
    case .installing: return "installation in progress"
    case .installed, .broken: return nil
    }
  }

  var retainedMetadata: VMMetadata? {
    restoredMetadata ?? (transition.createsVM ? nil : vm?.metadata)
  }

  /// Whether the node is imported and works, so its packages, Docker and settings stay unchanged.
  var keepsSystemSetup: Bool {
    guard isImported, let facts else { return false }
    guard node.role == .bootstrap else { return facts.dcos.isFinished }
    return facts.prerequisites.contains { $0.item == "docker:service" && !$0.needsFix }
  }

  var vmLosingSystemDisk: VM? {
    if case .remake = transition, keepsDataDisks { vm } else { nil }
  }

  func reimageChanges(to blueprint: Blueprint) -> [MachineChange] {
    vmLosingSystemDisk.map {
      MachineChange.changes(
        from: $0.metadata, to: blueprint.metadata(node, comparedTo: $0.metadata))
    } ?? []
  }

  /// The refusal, and its kind for `repair`, if only a new system disk can fix the node.
  var brokenNodeRefusal: (ForgeError, Problem.Kind)? {
    func refused(
      _ summary: String, _ observed: String
    ) -> (ForgeError, Problem.Kind) {
      (
        ForgeError(
          .refused, summary, on: node.name.description, observed: observed,
          next: node.existing == nil
            ? [
              .run("repair --auto", to: "replace the VM, which keeps its old disks")
            ]
            : [.reimageMachine],
          code: .leftovers), .halfInstalled
      )
    }
    if let replacementError { return (replacementError, .volumeMissing) }
    switch facts?.dcos {
    case .broken(let why):
      return refused("has a partial DC/OS installation, which cannot be uninstalled", why)
    case .installed(let role) where role != node.role:
      return refused(
        "DC/OS is installed for another role",
        "installed as \(role.rawValue), configured as \(node.role.rawValue)")
    case .absent, .installing, .installed, nil:
      return nil
    }
  }
}

extension [NodeState] {
  var masters: [NodeState] { filter { $0.node.role == .master } }

  /// A copy with `isAssumedInstalled` set on each uninspected node whose metadata shows DC/OS.
  var assumingInstalled: [NodeState] {
    func assuming(_ nodeState: NodeState) -> NodeState {
      var nodeState = nodeState
      nodeState.isAssumedInstalled = nodeState.reusesSystemDisk
      guard nodeState.facts == nil, let metadata = nodeState.vm?.metadata,
        metadata.hasCompletedFirstBoot,
        !metadata.awaitsQuorumVerification, !metadata.awaitsInstallation
      else { return nodeState }
      nodeState.isAssumedInstalled =
        switch nodeState.transition {
        case .keep, .start: true
        case .restart: nodeState.needsRollingRestart
        case .create: nodeState.outcome == .newDataDisks
        case .remake, .replace, .changed, .foreign: false
        }
      return nodeState
    }
    let members = map { $0.node.role == .bootstrap ? $0 : assuming($0) }
    // If any node needs to be installed, the bootstrap node is not assumed to be set up, because
    // the installation must know which files that node serves.
    return members.contains { $0.installReason != nil } ? members : map(assuming)
  }

  /// The steps that wait for SSH on the masters that this run starts. A step that queries the
  /// masters must run after them, or it would deadlock when only one step may run at a time.
  var startingMasterSteps: [StepID] {
    filter { nodeState in
      guard nodeState.node.role == .master else { return false }
      return if case .start = nodeState.transition { true } else { nodeState.reusesSystemDisk }
    }.map { StepID(.reachable, $0.node.name) }
  }
}
