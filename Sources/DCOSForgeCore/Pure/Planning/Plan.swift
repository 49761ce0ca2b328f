import Algorithms
package import ForgeModel
package import ForgeNodeProtocol

package struct PlannedStep: Hashable, Sendable {
  package var action: StepAction {
    didSet { id = action.id }
  }
  package private(set) var id: StepID
  /// The difference between the observed and the wanted state that makes the step necessary.
  package var reason: String
  /// The steps that must succeed first.
  package var requires: [StepID]
  /// The steps that must finish first, but may fail.
  package var after: [StepID]
  /// The timeout for all attempts together.
  package var limit: Duration
  package var usesPreparationSlot: Bool
  /// Whether the step may exceed `parallel.preparations`, because the whole run waits for it. Only
  /// the default limit may be exceeded, never one that is set in the cluster file.
  package var mayExceedPreparationLimit = false
  package var losses: [Loss] = []
  package var erasedDisks: [VolumeID] { losses.compactMap(\.erasedDisk) }
  package var changes: Bool { id.kind.row.changes }

  package init(
    _ action: StepAction, reason: String, requires: [StepID] = [], after: [StepID] = [],
    limit: Duration
  ) {
    self.action = action
    id = action.id
    self.reason = reason
    self.requires = requires
    self.after = after
    self.limit = limit
    usesPreparationSlot = id.kind.row.usesPreparationSlot
  }
}

/// A description of what a run will do. The `plan` command prints it, and `up` executes it.
package struct Plan: Hashable, Sendable {
  /// The steps by scheduling priority, each after the steps that it waits for.
  package var steps: [PlannedStep]
  /// The refusals, any one of which keeps all steps from running.
  package var refusals: [ForgeError]
  package var warnings: [String]
  /// The nodes that only new VMs can repair. It is empty if the plan has other refusals too.
  package var nodesNeedingNewVM: [NodeName]
  /// The connection failure of each running node that did not respond. The steps that are planned
  /// for such a node may turn out to be unnecessary.
  package var unseen: [NodeName: String]
  /// The nodes that were not queried, and so have no steps.
  package var uninspected: Set<NodeName> = []
  /// The error of each unreachable hypervisor. No step uses these hypervisors.
  package var unreachable: [String: ForgeError] = [:]
  /// The hypervisor of each VM, or nil if the plan concerns no VM.
  package var placement: Placement?
  package var isEmulated = false
  /// The concurrency limits for the cluster's hypervisors, or nil if the plan installs nothing.
  package var parallel: ParallelSpec?
  /// Whether the hypervisors have no VM and no disk of the cluster yet.
  package var createsCluster = false
  /// Whether the plan needs `--yes` or a confirmation, even when no prompt can be shown.
  package var needsConfirmation = false
  /// Whether the plan replaces a lost majority of the masters, and so has no quorum to protect.
  package var rebuildsMasters = false
  /// The kept disks that the plan neither uses nor erases.
  package var keptDisks: [KeptDisk] = []
  /// The packet filter during the run, or nil for an imported cluster that stays open.
  package var packetFilter: PacketFilter?
  /// The agents whose tasks the plan ends, and what becomes of their workloads.
  package var departures: [NodeName: Departure] = [:]
  package var outlooks: [WorkloadOutlook] = []
  package var sightings = Sightings()
  /// The addresses of the agents that it brings back, or nil if it wakes no workload.
  package var revivedAgents: Set<IPv4Address>?
  package var drainedAgents: [NodeName: VMMetadata] = [:]
  package var commit: Commit?
  package var replacedDisks: [NodeName: String] = [:]
  /// The generation to which `wipe --undo` sets each node back once the steps have succeeded.
  package var restoredGenerations: [NodeName: Int] = [:]
  /// The agents that `wipe --undo` returns to their disks, but that Mesos has marked gone.
  package var goneAgents: [NodeName] = []
  /// An error that names the skipped nodes. The run ends with it even if all its steps succeed.
  package var skipped: ForgeError?

  /// The steps' losses without duplicates, the most severe first.
  package var losses: [Loss] {
    let all = steps.flatMap(\.losses).uniqued(on: \.key)
    return Loss.Kind.allCases.flatMap { kind in all.filter { $0.key.kind == kind } }
  }

  package init(
    steps: [PlannedStep], refusals: [ForgeError] = [], warnings: [String] = [],
    nodesNeedingNewVM: [NodeName] = [], unseen: [NodeName: String] = [:]
  ) {
    self.steps = steps
    self.refusals = refusals
    self.warnings = warnings
    self.nodesNeedingNewVM = nodesNeedingNewVM
    self.unseen = unseen
  }

  package init(refusing refusal: ForgeError) { self.init(steps: [], refusals: [refusal]) }

  /// Returns whether the step is known to change something, which needs its node to have responded.
  package func changes(_ step: PlannedStep) -> Bool {
    step.changes && step.id.node.flatMap { unseen[$0] } == nil
  }

  package var drainsAgents: Bool { departures.values.contains(where: \.isDrained) }

  package var hasChanges: Bool { !restoredGenerations.isEmpty || steps.contains(where: changes) }

  package func until(_ stage: Stage) -> Plan {
    var plan = self
    plan.steps.removeAll { $0.id.kind.stage > stage }
    return plan
  }

  package func skippingUnlocatedNodes(_ observed: ObservedCluster, of spec: ClusterSpec) -> Plan {
    let nodes = observed.unlocatedNodes(of: spec).map(\.name)
    let skipped = Set(nodes)
    func isSkipped(_ id: StepID) -> Bool { id.node.map(skipped.contains) ?? false }
    var plan = self
    plan.unreachable = observed.unreachable
    plan.warnings += nodes.map { "skipping \($0): no reachable hypervisor has its VM" }
    plan.steps = steps.filter { !isSkipped($0.id) }.map { step in
      var step = step
      step.requires.removeAll(where: isSkipped)
      step.after.removeAll(where: isSkipped)
      if case .health(let excluded) = step.action {
        step.action = .health(excluded: excluded.union(skipped))
      }
      return step
    }
    return plan
  }

  /// Creates a plan from unordered steps. Dependencies on steps that are not in the list are
  /// dropped, and a cycle yields a refusal and no steps.
  init(
    ordering steps: [PlannedStep], refusals: [ForgeError] = [], warnings: [String] = [],
    nodesNeedingNewVM: [NodeName] = [], unseen: [NodeName: String] = [:]
  ) {
    do throws(ForgeError) {
      self.init(
        steps: try Self.ordered(steps), refusals: refusals, warnings: warnings,
        nodesNeedingNewVM: nodesNeedingNewVM,
        unseen: unseen)
    } catch {
      self.init(steps: [], refusals: [error] + refusals, warnings: warnings, unseen: unseen)
    }
  }

  /// Sorts the steps by their longest path to the end of the plan, measured in step timeouts. The
  /// longest comes first, and ties stay in topological order.
  private static func ordered(_ steps: [PlannedStep]) throws(ForgeError) -> [PlannedStep] {
    let known = Set(steps.map(\.id))
    var steps = steps
    for index in steps.indices {
      steps[index].requires.removeAll { !known.contains($0) }
      steps[index].after.removeAll { !known.contains($0) }
    }
    let waits = StepGraph(steps)
    var remainingWaits = waits.counts
    var order = steps.indices.filter { remainingWaits[$0] == 0 }
    var next = 0
    while next < order.count {
      for follower in waits.followers[order[next]] {
        remainingWaits[follower] -= 1
        if remainingWaits[follower] == 0 { order.append(follower) }
      }
      next += 1
    }
    if order.count < steps.count {
      throw cycle(steps.indices.filter { remainingWaits[$0] > 0 }.map { steps[$0] })
    }
    // The trial ends only after the health check, so it must not take the last slot before it.
    var paths = steps.map { $0.id.kind == .trial ? .zero : $0.limit }
    for index in order.reversed() {
      paths[index] += waits.followers[index].lazy.map { paths[$0] }.max() ?? .zero
    }
    return order.enumerated().sorted { one, other in
      (paths[other.element], one.offset) < (paths[one.element], other.offset)
    }.map { steps[$0.element] }
  }

  /// Returns an error that names one cycle. Each `stuck` step must wait for another of them.
  private static func cycle(_ stuck: [PlannedStep]) -> ForgeError {
    let waits = Dictionary(stuck.map { ($0.id, $0.waits) }) { first, _ in first }
    var path: [StepID] = []
    var next = stuck.first?.id
    while let id = next, !path.contains(id) {
      path.append(id)
      next = waits[id]?.first { waits[$0] != nil }
    }
    let cycle = path.drop { $0 != next } + (next.map { [$0] } ?? [])
    return ForgeError(
      .internalFault, "dependency cycle between steps",
      observed: cycle.map(\.description).joined(separator: " → "), disposition: .final)
  }
}

extension PlannedStep {
  package var waits: [StepID] { requires + after }
}

/// The dependency graph of a list of steps, which identifies each step by its index.
package struct StepGraph: Sendable {
  /// For each step, the steps that wait for it to finish.
  package private(set) var followers: [[Int]]
  /// For each step, the steps that run only if it succeeds.
  package private(set) var dependents: [[Int]]
  /// For each step, the number of steps that it waits for.
  package let counts: [Int]

  package init(_ steps: [PlannedStep]) {
    let places = Dictionary(steps.indices.map { (steps[$0].id, $0) }) { first, _ in first }
    followers = Array(repeating: [], count: steps.count)
    dependents = followers
    counts = steps.map { $0.requires.count + $0.after.count }
    for (place, step) in steps.enumerated() {
      for before in step.requires.compactMap({ places[$0] }) {
        followers[before].append(place)
        dependents[before].append(place)
      }
      for before in step.after.compactMap({ places[$0] }) { followers[before].append(place) }
    }
  }
}
