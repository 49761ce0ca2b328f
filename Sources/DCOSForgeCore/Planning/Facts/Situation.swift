import ForgeModel
import ForgeNodeProtocol

/// A node with what was found of it.
struct Situation {
  var node: NodeSpec
  var transition: MachineTransition
  var inside: ObservedCluster.Node
  var layerBuild: LayerBuild?
  /// The node's own VM.
  let vm: VM?
  /// Whether it cannot be asked, and its VM's metadata is trusted that it is installed.
  var isAssumedInstalled = false
  /// Whether its VM changes in the rolling restart, not before it is prepared.
  var rolls = false
  /// Whether it gets a new domain over its system disk.
  var returns: Bool { returningMark != nil }
  /// The metadata of that VM.
  var returningMark: OwnershipMark?
  let remains: Remains
  /// What the plan does about missing disks; `intact` where something else decides first.
  private(set) var outcome = Remains.Outcome.intact
  private var replacementError: ForgeError?
  /// Whether a new system disk beside its data disks is planned or unfinished.
  var keepsDataDisks = false
  /// Whether it answers although no hypervisor runs its VM.
  let isStray: Bool
  let agent: AgentStateReport?
  let systemVolumes: Result<SystemVolumes, ForgeError>?
  private let isImported: Bool

  init(_ node: NodeSpec, _ inventory: ClusterInventory, _ observed: ObservedCluster) {
    let (name, blueprint, request) = (node.name, inventory.blueprint, inventory.request)
    self.node = node
    (vm, transition) = (inventory.vm(of: name), inventory.transition(node))
    inside = observed.nodes[name] ?? .notRunning
    remains = inventory.remains(of: node)
    (isStray, isImported) = (observed.strays.contains(name), blueprint.spec.imported != nil)
    (agent, systemVolumes) = (observed.agents[name], observed.systemVolumes[name])
    if case .replace = transition { return }
    applyOutcome(inventory)
    if request.rebooting.contains(name), transition == .keep {
      (transition, inside) = (.start(.running, []), .notRunning)
    }
    guard let vm, !keepsDataDisks else { return }
    let isSelected = request.reimaging.contains(name)
    keepsDataDisks = isSelected || vm.mark.isReimaging
    // A reimage that broke begins again, because a replacement would mark the agent gone.
    if isSelected
      || vm.mark.isReimaging && brokenRefusal != nil
        && remains.missing.allSatisfy({ $0.data == nil })
    {
      (outcome, replacementError) = (.intact, nil)
      (transition, inside) = (.remake(vm.record, "new system disk"), .notRunning)
    }
    guard case .restart = transition, request.resizes else { return }
    // A larger VM may be what the installation needs.
    rolls =
      node.role == .bootstrap
      ? facts?.served != nil && facts?.generated == blueprint.generation.inputs
      : facts?.dcos.isFinished ?? !vm.mark.pending.contains(.installation)
    if !rolls { inside = .notRunning }
  }

  private mutating func applyOutcome(_ inventory: ClusterInventory) {
    switch transition {
    case .create, .start: outcome = remains.outcome
    case .keep, .restart, .remake, .replace, .changed, .foreign: return
    }
    switch outcome {
    case .intact, .lastCopy:
      if transition == .create {
        returningMark = KeptDiskReview(inventory: inventory).returningMark(of: node)
      }
    case .newDataDisks:
      var mark = KeptDiskReview(inventory: inventory).returningMark(of: node, from: vm?.mark)
      mark.pending.formUnion([.disks, .newDisks])
      mark.keptSerials = remains.kept.map(\.serial)
      (transition, returningMark) = (.create, mark)
    case .newSystemDisk: (transition, keepsDataDisks) = (.create, true)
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
    outcome == .newDataDisks || outcome == .newSystemDisk && !remains.hasCheckpoint
  }

  /// Whether a master that is being reinstalled has the cluster's data all the same.
  var keepsStores: Bool { keepsDataDisks && remains.keepsStores }

  /// Whether it is a VM that has brought no disk from an earlier installation.
  var isBlank: Bool {
    node.existing == nil && !returns && !keepsDataDisks
      && lastingMark?.keptSerials.isEmpty != false
  }

  var awaitsRejoin: Bool { vm?.mark.pending.contains(.rejoin) == true }

  /// The facts, when the node answered.
  var facts: FactsReport? {
    if case .facts(let facts) = inside { facts } else { nil }
  }

  /// Why the node must be looked at from the inside first; nil when it answered.
  var unknown: String? {
    switch inside {
    case .facts: nil
    case .unreachable(let error): "unreachable: \(error.summary)"
    case .notRunning where transition.makes && !returns: "new VM"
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
  var lastingMark: OwnershipMark? { returningMark ?? (transition.makes ? nil : vm?.mark) }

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
      MachineChange.changes(from: $0.mark, to: blueprint.mark(node))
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

extension [Situation] {
  var masters: [Situation] { filter { $0.node.role == .master } }

  /// Marks the nodes whose VM's metadata is trusted in place of their own answer.
  var assumingInstalled: [Situation] {
    func assuming(_ situation: Situation) -> Situation {
      var situation = situation
      situation.isAssumedInstalled = situation.returns
      guard situation.facts == nil, let mark = situation.vm?.mark, mark.hasAnswered,
        !mark.awaitsProof, !mark.pending.contains(.installation)
      else { return situation }
      situation.isAssumedInstalled =
        switch situation.transition {
        case .keep, .start: true
        case .restart: situation.rolls
        case .create: situation.outcome == .newDataDisks
        case .remake, .replace, .changed, .foreign: false
        }
      return situation
    }
    let members = map { $0.node.role == .bootstrap ? $0 : assuming($0) }
    // An installation needs to know what the bootstrap node serves.
    return members.contains { $0.install != nil } ? members : map(assuming)
  }

  /// Start masters before steps that query them; with one slot the query would deadlock.
  var comingMasters: [StepID] {
    filter { situation in
      guard situation.node.role == .master else { return false }
      return if case .start = situation.transition { true } else { situation.returns }
    }.map { StepID(.reachable, $0.node.name) }
  }
}
