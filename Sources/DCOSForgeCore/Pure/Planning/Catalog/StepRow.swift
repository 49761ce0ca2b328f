package import ForgeModel

/// What holds for every step of one kind.
package struct StepRow: Sendable {
  package let kind: StepKind
  /// What it is planned for.
  package let extent: Extent
  /// The stage it belongs to.
  package let stage: Stage
  /// The parallel limit that it counts against.
  package let lane: Lane
  /// Whether it is a part of preparing its node, which counts against `parallel.preparations`.
  ///
  /// A node has at most one such step at a time.
  package let prepares: Bool
  /// How often it is tried.
  package let retry: RetryPolicy
  /// What it takes in `dcosforge rehearse`, which stands for VMs under KVM.
  package let usualTime: Duration
  /// The longest it may take, all its attempts included.
  package let limit: @Sendable (LimitSpec) -> Duration
  /// Whether it changes something, or only looks and waits.
  package let changes: Bool
  /// What it may take away; the planner names the objects, and a step can take no others.
  package let losses: Set<Loss.Kind>
  /// The steps that must have succeeded.
  package let requires: [Wait]
  /// The steps that must have ended, well or not.
  package let after: [Wait]
  /// What it needs from an earlier step.
  package let input: StepValue?
  /// What it produces for later steps.
  package let output: StepValue?

  init(
    _ kind: StepKind, _ extent: Extent, stage: Stage, lane: Lane = .steps,
    prepares: Bool = false, retry: RetryPolicy, usualTime: Duration,
    limit: @escaping @Sendable (LimitSpec) -> Duration, changes: Bool = true,
    losses: Set<Loss.Kind> = [], requires: [Wait] = [], after: [Wait] = [], input: StepValue? = nil,
    output: StepValue? = nil
  ) {
    self.kind = kind
    self.extent = extent
    self.stage = stage
    self.lane = lane
    self.prepares = prepares
    self.retry = retry
    self.usualTime = usualTime
    self.limit = limit
    self.changes = changes
    self.losses = losses
    self.requires = requires
    self.after = after
    self.input = input
    self.output = output
  }

  /// What a kind of step is planned for.
  package enum Extent: Hashable, Sendable {
    /// The whole cluster: at most one step, without a node.
    case once
    /// Each hypervisor.
    case eachHypervisor
    /// Some or all of these nodes: a step for each.
    case each(Nodes)
  }

  /// Nodes, by what they are for.
  package enum Nodes: Sendable {
    case bootstrap, masters, agents
    /// The agents that are not public ones.
    case privateAgents
    /// All but the bootstrap node.
    case members
    /// All.
    case nodes
    /// Those that left the file.
    case departed

    /// Whether a node of the file belongs to them.
    package func contain(_ role: NodeRole) -> Bool {
      switch self {
      case .bootstrap: role == .bootstrap
      case .masters: role == .master
      case .agents: role.isAgent
      case .privateAgents: role == .agent
      case .members: role != .bootstrap
      case .nodes: true
      case .departed: false
      }
    }
  }

  /// Steps that are waited for, as far as they are planned.
  package enum Wait: Sendable {
    /// The same node's step of this kind, or that of its hypervisor, or the cluster's.
    case step(StepKind)
    /// The steps of all these nodes.
    case all(StepKind, of: Nodes)
    /// Those steps of these nodes that the planner picks; which, in words.
    case some(StepKind, of: Nodes, String)
    /// All steps of all other kinds but these.
    case everything(but: [StepKind])
    /// Those of ``RejoinGates``, if the same run reinstalls the node.
    case rejoinGates
  }
}

/// A value that one step passes to later steps of the same run.
package enum StepValue: String, Sendable {
  /// The SHA-256 of the `dcos_install.sh` that the bootstrap node serves.
  case installerChecksum = "installer checksum"
  /// The path and SHA-256 of a `dcos_node_upgrade.sh` for each installed version.
  case upgradeScripts = "upgrade scripts"
}

/// What steps compete for: keys of `parallel` in the cluster file.
///
/// All steps together compete for `steps`, and nodes for `preparations`.
package enum Lane: Int, CaseIterable, Sendable {
  case steps, machines, transfers, installs

  /// How many steps may run at once.
  package func limit(_ limits: ParallelSpec) -> Int {
    switch self {
    case .steps: limits.steps
    case .machines: limits.machines
    case .transfers: limits.transfers
    case .installs: limits.installs
    }
  }
}
