import ForgeModel
import ForgeNodeProtocol

/// A node with what was found of it.
struct NodeState {
  var node: NodeSpec
  var transition: MachineTransition
  var inside: ObservedCluster.Node
  var layerBuild: LayerBuild?
  /// The node's own VM.
  let vm: VM?
  /// Whether it cannot be asked, and its VM's metadata is trusted that it is installed.
  var isAssumedInstalled = false
  /// Whether its VM changes in the rolling restart, not before it is prepared.
  var needsRollingRestart = false
  /// Whether it gets a new domain over its system disk.
  var reusesSystemDisk: Bool { restoredMetadata != nil }
  /// The metadata of that VM.
  var restoredMetadata: VMMetadata?
  let storage: NodeStorage
  /// What the plan does about missing disks; `intact` where something else decides first.
  private(set) var outcome = NodeStorage.Outcome.intact
  private var replacementError: ForgeError?
  /// Whether a new system disk beside its data disks is planned or unfinished.
  var keepsDataDisks = false
  /// Whether it answers although no hypervisor runs its VM.
  let isStray: Bool
  let agent: AgentStateReport?
  let systemVolumes: Result<SystemVolumes, ForgeError>?
  private let isImported: Bool

  init(_ node: NodeSpec, _ inventory: ClusterInventory, _ observed: ObservedCluster) {
    let name = node.name
    let blueprint = inventory.blueprint
    let request = inventory.request
    self.node = node
    vm = inventory.vm(of: name)
    transition = inventory.transition(node)
    inside = observed.nodes[name] ?? .notRunning
    storage = inventory.storage(of: node)
    isStray = observed.strays.contains(name)
    isImported = blueprint.spec.imported != nil
    agent = observed.agents[name]
    systemVolumes = observed.systemVolumes[name]
    if case .replace = transition { return }
    applyOutcome(inventory)
    if request.rebooting.contains(name), transition == .keep {
      transition = .start(.running, [])
      inside = .notRunning
    }
    guard let vm, !keepsDataDisks else { return }
    let isSelected = request.reimaging.contains(name)
    keepsDataDisks = isSelected || vm.metadata.isReimaging
    // A reimage that broke begins again, because a replacement would mark the agent gone.
    if isSelected
      || vm.metadata.isReimaging && brokenRefusal != nil
        && storage.missing.allSatisfy({ $0.data == nil })
    {
      outcome = .intact
      replacementError = nil
      transition = .remake(vm.record, "new system disk")
      inside = .notRunning
    }
    guard case .restart = transition, request.resizes else { return }
    // A larger VM may be what the installation needs.
    needsRollingRestart =
      node.role == .bootstrap
      ? facts?.served != nil && facts?.generated == blueprint.generation.inputs
      : facts?.dcos.isFinished ?? !vm.metadata.pending.contains(.installation)
    if !needsRollingRestart { inside = .notRunning }
  }

  private mutating func applyOutcome(_ inventory: ClusterInventory) {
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
      var metadata = KeptDiskReview(inventory: inventory).restoredMetadata(
        of: node, from: vm?.metadata)
      metadata.pending.formUnion([.disks, .newDisks])
      metadata.keptSerials = storage.kept.map(\.serial)
      transition = .create
      restoredMetadata = metadata
    case .newSystemDisk:
      transition = .create
      keepsDataDisks = true
    case .replacement:
      let review = MissingDiskReview(self, inventory)
      if review.refusal == nil { replacementError = review.error }
    case .empty: break
    }
  }

  /// Whether its VM is of an earlier generation, and is about to be removed.
  var isReplaced: Bool { if case .replace = transition { true } else { false } }

  /// Whether blank disks take the place of missing ones, in the same generation.
  var replacesDisks: Bool {
    outcome == .newDataDisks || outcome == .newSystemDisk && !storage.hasCheckpoint
  }

  /// Whether a master that is being reinstalled has the cluster's data all the same.
  var keepsStores: Bool { keepsDataDisks && storage.keepsStores }

  /// Whether it is a VM that has brought no disk from an earlier installation.
  var isBlank: Bool {
    node.existing == nil && !reusesSystemDisk && !keepsDataDisks
      && retainedMetadata?.keptSerials.isEmpty != false
  }

  var awaitsRejoin: Bool { vm?.metadata.pending.contains(.rejoin) == true }

  /// The facts, when the node answered.
  var facts: FactsReport? {
    if case .facts(let facts) = inside { facts } else { nil }
  }

  /// Why the node must be looked at from the inside first; nil when it answered.
  var unknown: String? {
    switch inside {
    case .facts: nil
    case .unreachable(let error): "unreachable: \(error.summary)"
    case .notRunning where transition.makes && !reusesSystemDisk: "new VM"
    case .notRunning where vm?.record.state == .running && !transition.appliedChanges.isEmpty:
      "VM will restart"
    case .notRunning: vm?.record.state == .running ? "VM is not inspected" : "VM is not running"
    }
  }

  /// Why DC/OS has to be installed; nil on the bootstrap node and where it is installed.
  var install: String? {
    guard node.role != .bootstrap, !isAssumedInstalled else { return nil }
    switch facts?.dcos {
    case nil: return unknown
    case .absent: return "DC/OS is not installed"
    case .installing: return "installation in progress"
    case .installed, .broken: return nil
    }
  }

  /// The metadata of the disk that the node will run on; nil for a new disk.
  var retainedMetadata: VMMetadata? { restoredMetadata ?? (transition.makes ? nil : vm?.metadata) }

  /// Whether the node's packages, Docker and settings stay as they are: they work.
  var keepsSystem: Bool {
    guard isImported, let facts else { return false }
    guard node.role == .bootstrap else { return facts.dcos.isFinished }
    return facts.prerequisites.contains { $0.item == "docker:service" && !$0.isToDo }
  }

  /// The VM whose system disk the plan replaces.
  var reimagedVM: VM? {
    if case .remake = transition, keepsDataDisks { vm } else { nil }
  }

  func reimageChanges(to blueprint: Blueprint) -> [MachineChange] {
    reimagedVM.map {
      MachineChange.changes(from: $0.metadata, to: blueprint.metadata(node))
    } ?? []
  }

  /// Why only a reimage repairs the node; nil for all others.
  var brokenRefusal: (ForgeError, Problem.Kind)? {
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

  /// Marks the nodes whose VM's metadata is trusted in place of their own answer.
  var assumingInstalled: [NodeState] {
    func assuming(_ nodeState: NodeState) -> NodeState {
      var nodeState = nodeState
      nodeState.isAssumedInstalled = nodeState.reusesSystemDisk
      guard nodeState.facts == nil, let metadata = nodeState.vm?.metadata, metadata.hasAnswered,
        !metadata.awaitsProof, !metadata.pending.contains(.installation)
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
    // An installation needs to know what the bootstrap node serves.
    return members.contains { $0.install != nil } ? members : map(assuming)
  }

  /// Start masters before steps that query them; with one slot the query would deadlock.
  var comingMasters: [StepID] {
    filter { nodeState in
      guard nodeState.node.role == .master else { return false }
      return if case .start = nodeState.transition { true } else { nodeState.reusesSystemDisk }
    }.map { StepID(.reachable, $0.node.name) }
  }
}
