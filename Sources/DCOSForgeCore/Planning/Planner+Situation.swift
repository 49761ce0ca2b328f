import ForgeModel
import ForgeNodeProtocol

extension Planner {
  /// A node with what was found of it.
  struct Situation {
    var node: NodeSpec
    var transition: MachineTransition
    var inside: ObservedCluster.Node
    /// The node in whose place the prepared layer is made that this one waits for; nil for none.
    var layerMaker: NodeName?
    /// The node's own VM.
    var vm: (record: DomainRecord, mark: OwnershipMark)?
    /// Whether it cannot be asked, and its VM's metadata is trusted that it is installed.
    var isAssumedInstalled = false
    /// Whether its VM changes in the rolling restart, not before it is prepared.
    var rolls = false
    /// Whether it has no VM, and gets one over its kept disks.
    var returns = false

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
  }

  func situation(_ node: NodeSpec) -> Situation {
    var situation = Situation(
      node: node, transition: transition(node), inside: observed.nodes[node.name] ?? .notRunning,
      vm: blueprint.identity.domain(of: node.name, among: domains[node.name, default: []]))
    if situation.transition == .create, let names = volumes[placement[node.name]] {
      situation.returns = blueprint.keptVolumes(of: node, among: names) != nil
    }
    if rebooting.contains(node.name), situation.transition == .keep {
      (situation.transition, situation.inside) = (.start(.running, []), .notRunning)
    }
    if let record = situation.vm?.record, beginsReimage(situation) {
      (situation.transition, situation.inside) = (.remake(record, "new system disk"), .notRunning)
    }
    guard case .restart = situation.transition, resizes else { return situation }
    let facts = situation.facts
    // A larger VM may be what the installation needs.
    situation.rolls =
      node.role == .bootstrap
      ? facts?.served != nil && facts?.generated == blueprint.generation.inputs
      : facts?.dcos.isFinished ?? (situation.vm?.mark.pending.contains(.installation) == false)
    if !situation.rolls { situation.inside = .notRunning }
    return situation
  }

  func transition(_ node: NodeSpec) -> MachineTransition {
    blueprint.transition(node, among: domains[node.name, default: []])
  }
}
