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

    /// The facts, when the node answered.
    var facts: FactsReport? {
      if case .facts(let facts) = inside { facts } else { nil }
    }

    /// Why the node must be looked at from the inside first; nil when it answered.
    var unknown: String? {
      switch inside {
      case .facts: nil
      case .unreachable(let error): "unreachable: \(error.summary)"
      case .notRunning: transition.makes ? "new VM" : "VM is not running"
      }
    }

    /// Why DC/OS has to be installed; nil on the bootstrap node and where it is installed.
    var install: String? {
      guard node.role != .bootstrap else { return nil }
      switch facts?.dcos {
      case nil: return unknown
      case .absent: return "DC/OS is not installed"
      case .installing: return "installation in progress"
      case .installed, .broken: return nil
      }
    }
  }

  func situation(_ node: NodeSpec) -> Situation {
    Situation(
      node: node, transition: transition(node),
      inside: observed.nodes[node.name] ?? .notRunning)
  }

  func transition(_ node: NodeSpec) -> MachineTransition {
    blueprint.transition(node, among: domains[node.name, default: []])
  }
}
