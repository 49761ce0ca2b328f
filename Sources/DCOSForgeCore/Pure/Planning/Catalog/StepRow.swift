package import ForgeModel

/// The properties that all steps of one kind share, forming one row of ``StepCatalog``.
package struct StepRow: Sendable {
  package let kind: StepKind
  package let extent: Extent
  package let stage: Stage
  /// The step counts against this concurrency limit.
  package let lane: Lane
  /// If true, the step is part of preparing its node for DC/OS, and counts against the cluster
  /// file's `parallel.preparations` limit. A node runs at most one such step at a time.
  package let usesPreparationSlot: Bool
  package let retry: RetryPolicy
  /// The step takes this long in `dcosforge rehearse`, which models VMs under KVM.
  package let typicalDuration: Duration
  /// This computes the step's timeout, which covers all of its attempts.
  package let limit: @Sendable (LimitSpec) -> Duration
  /// This is true if the step changes the cluster. It is false for a step that only checks or
  /// waits, even if it updates the VMs' metadata.
  package let changes: Bool
  /// The step may cause only these kinds of loss, such as erasing a disk or powering off a VM. The
  /// planner names the affected objects, and the step cannot affect any others.
  package let losses: Set<Loss.Kind>
  /// These steps must have succeeded before this step starts.
  package let requires: [Wait]
  /// These steps must have finished before this step starts, whether or not they succeeded.
  package let after: [Wait]
  /// The step needs this value from an earlier step.
  package let input: StepValue?
  /// The step produces this value for later steps.
  package let output: StepValue?

  init(
    _ kind: StepKind, _ extent: Extent, stage: Stage, lane: Lane = .steps,
    usesPreparationSlot: Bool = false, retry: RetryPolicy, typicalDuration: Duration,
    limit: @escaping @Sendable (LimitSpec) -> Duration, changes: Bool = true,
    losses: Set<Loss.Kind> = [], requires: [Wait] = [], after: [Wait] = [], input: StepValue? = nil,
    output: StepValue? = nil
  ) {
    self.kind = kind
    self.extent = extent
    self.stage = stage
    self.lane = lane
    self.usesPreparationSlot = usesPreparationSlot
    self.retry = retry
    self.typicalDuration = typicalDuration
    self.limit = limit
    self.changes = changes
    self.losses = losses
    self.requires = requires
    self.after = after
    self.input = input
    self.output = output
  }

  /// Describes whether a kind of step runs once per cluster, per hypervisor, or per node.
  package enum Extent: Hashable, Sendable {
    /// A plan has at most one step of this kind, which belongs to no node.
    case once
    case eachHypervisor
    /// A plan has one step of this kind for each of the selected nodes that needs it.
    case each(Nodes)
  }

  /// A group of nodes, selected by role.
  package enum Nodes: Sendable {
    case bootstrap, masters, agents
    /// This selects the agents that are not public agents.
    case privateAgents
    /// This selects all masters and agents.
    case members
    /// This selects every node, including the bootstrap node.
    case nodes
    /// This selects the nodes that were removed from the cluster file.
    case departed

    /// Returns whether a node of the cluster file with this role is among the selected nodes.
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
    /// Waits for the step of this kind that belongs to the same node, to that node's hypervisor, or
    /// to the whole cluster.
    case step(StepKind)
    /// Waits for the steps of this kind on all nodes in the group.
    case all(StepKind, of: Nodes)
    /// Waits for the steps of this kind on those of the given nodes that the planner selects. The
    /// planner adds these dependencies itself, and the string describes them for the manual.
    case some(StepKind, of: Nodes, String)
    /// Waits for every step of every other kind, except the listed kinds. The planner adds these
    /// dependencies itself.
    case everything(but: [StepKind])
    /// If the same run reinstalls the node, this step waits for the steps that verify that
    /// reinstalling it is possible (``RejoinGates``).
    case rejoinGates
  }
}

/// A value that one step passes to later steps of the same run.
package enum StepValue: String, Sendable {
  /// One step passes later steps the SHA-256 of the `dcos_install.sh` that the bootstrap node
  /// serves.
  case installerChecksum = "installer checksum"
  /// One step passes later steps the path and SHA-256 of a `dcos_node_upgrade.sh` for each
  /// installed DC/OS version.
  case upgradeScripts = "upgrade scripts"
}

/// A concurrency limit that steps count against, named after its key under `parallel` in the
/// cluster file. Every step also counts against `parallel.steps`. The separate limit
/// `parallel.preparations` counts nodes rather than steps.
package enum Lane: Int, CaseIterable, Sendable {
  case steps, machines, transfers, installs

  /// Returns how many steps may run at once under this limit.
  package func limit(_ limits: ParallelSpec) -> Int {
    switch self {
    case .steps: limits.steps
    case .machines: limits.machines
    case .transfers: limits.transfers
    case .installs: limits.installs
    }
  }
}
