package import ForgeModel

/// The properties that all steps of one kind share.
package struct StepRow: Sendable {
  package let kind: StepKind
  package let extent: Extent
  /// The stage in whose list the row stands.
  package internal(set) var stage = Stage.machines
  /// What holds once the step has succeeded.
  package let summary: String
  /// The only commands whose plans may contain the step.
  package let commands: [Command]
  package let effects: [Effect]
  package let lane: Lane
  /// Whether the step counts against `parallel.preparations`. A node runs one such step at a time.
  package let usesPreparationSlot: Bool
  package let retry: RetryPolicy
  /// The step's duration in `dcosforge rehearse`, which models VMs under KVM.
  package let typicalDuration: Duration
  /// The timeout for all of the step's attempts together.
  package let limit: @Sendable (LimitSpec) -> Duration
  /// Whether the step changes the cluster. Updating the VMs' metadata does not count.
  package let changes: Bool
  /// The only kinds of loss that the step may cause, and only to objects that the planner names.
  package let losses: Set<Loss.Kind>
  /// The steps that must have succeeded first.
  package let requires: [Wait]
  /// The steps that must have finished first, whether or not they succeeded.
  package let after: [Wait]
  /// The value that the step needs from an earlier step.
  package let inputs: [StepValue]
  /// The value that the step produces for later steps.
  package let output: StepValue?

  init(
    _ kind: StepKind, _ extent: Extent, _ summary: String, commands: [Command],
    effects: [Effect] = [], lane: Lane = .steps, usesPreparationSlot: Bool = false,
    retry: RetryPolicy, typicalDuration: Duration,
    limit: @escaping @Sendable (LimitSpec) -> Duration, changes: Bool = true,
    losses: Set<Loss.Kind> = [], requires: [Wait] = [], after: [Wait] = [],
    inputs: [StepValue] = [], output: StepValue? = nil
  ) {
    self.kind = kind
    self.extent = extent
    self.summary = summary
    self.commands = commands
    self.effects = effects
    self.lane = lane
    self.usesPreparationSlot = usesPreparationSlot
    self.retry = retry
    self.typicalDuration = typicalDuration
    self.limit = limit
    self.changes = changes
    self.losses = losses
    self.requires = requires
    self.after = after
    self.inputs = inputs
    self.output = output
  }

  /// The text of `explain` and of the manual.
  package var explanation: String {
    ([summary] + effects.map(\.rawValue)).joined(separator: "; ")
      + " (\(commands.map(\.rawValue).joined(separator: ", ")))"
  }

  package enum Effect: String, Sendable {
    /// `AgentDrain` works only for such a step, and the plan allows time for replicas to move.
    case drainsAgent = "drains an agent"
    /// The agent does not return in this run, so its replicas need room on the others.
    case leavesAgentOut = "leaves an agent out of service"
    case interruptsMarathon = "on a master, interrupts Marathon's API"
    /// The simulation checks that no other step does.
    case bootsVM = "may boot a VM"
  }

  package enum Extent: Hashable, Sendable {
    case once
    case eachHypervisor
    case each(Nodes)
  }

  package enum Nodes: Sendable {
    case bootstrap, masters, agents
    case privateAgents
    /// The masters and agents.
    case members
    case nodes
    /// The nodes that were removed from the cluster file.
    case departed

    package func includes(_ role: NodeRole) -> Bool {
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

  /// A dependency on other steps, which applies only to those that are in the plan.
  package enum Wait: Sendable {
    /// The step of this kind for the same node, for its hypervisor, or for the whole cluster.
    case step(StepKind)
    /// The steps of this kind on all nodes in the group.
    case all(StepKind, of: Nodes)
    /// The steps that the planner itself selects. The string tells the reader which.
    case some(StepKind, of: Nodes, String)
    /// Every step of every other kind, except those listed. The planner adds them itself.
    case everything(but: [StepKind])
    /// The checks that the node can be reinstalled, if the run reinstalls it (``RejoinGates``).
    case rejoinGates
  }
}

/// A value that one step passes to later steps of the same run.
package enum StepValue: String, Sendable {
  /// The SHA-256 of each file that the bootstrap node serves.
  case checksums
  /// The path and SHA-256 of a `dcos_node_upgrade.sh` for each installed DC/OS version.
  case upgradeScripts = "upgrade scripts"
}

/// A concurrency limit for some kinds of step, named after its key under `parallel` in the cluster
/// file. Every step also counts against `parallel.steps`. `parallel.preparations` is not among
/// these, because it limits nodes, not steps.
package enum Lane: Int, CaseIterable, Sendable {
  case steps, machines, transfers, installs

  package func limit(_ limits: ParallelSpec) -> Int {
    switch self {
    case .steps: limits.steps
    case .machines: limits.machines
    case .transfers: limits.transfers
    case .installs: limits.installs
    }
  }
}
