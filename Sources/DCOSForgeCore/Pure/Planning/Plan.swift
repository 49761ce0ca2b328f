package import ForgeModel

package struct PlannedStep: Hashable, Sendable {
  package var id: StepID
  /// The reason tells the operator why the step is needed: how the observed state differs from the
  /// wanted state.
  package var reason: String
  /// These steps must succeed before this step starts.
  package var requires: [StepID]
  /// These steps must finish before this step starts, but they may fail.
  package var after: [StepID]
  /// This timeout covers all attempts of the step together.
  package var limit: Duration
  /// This is true if the step counts against the cluster file's `parallel.preparations` concurrency
  /// limit.
  package var usesPreparationSlot: Bool
  /// This is true if the step may start even when the `parallel.preparations` limit is reached,
  /// because the whole run waits for it. Only the default limit may be exceeded, never one that is
  /// set in the cluster file.
  package var mayExceedPreparationLimit = false
  package var arguments: StepArguments?
  package var losses: [Loss] = []
  package var erasedDisks: [VolumeID] { losses.compactMap(\.erasedDisk) }
  /// This is false for a step that only checks or waits.
  package var changes: Bool { id.kind.row.changes }

  package init(
    _ id: StepID, reason: String, requires: [StepID] = [], after: [StepID] = [],
    limit: Duration
  ) {
    self.id = id
    self.reason = reason
    self.requires = requires
    self.after = after
    self.limit = limit
    usesPreparationSlot = id.kind.row.usesPreparationSlot
  }
}

/// A plan describes what a run will do. The `plan` command prints it, and `up` executes it.
package struct Plan: Hashable, Sendable {
  /// The steps are sorted by scheduling priority, and each comes after the steps that it waits for.
  package var steps: [PlannedStep]
  /// If the plan has any refusal, none of its steps is run.
  package var refusals: [ForgeError]
  /// Warnings are shown to the operator, but do not stop the run.
  package var warnings: [String]
  /// These nodes can be repaired only by replacing their VMs. The list is empty unless replacing
  /// them would remove every reason for which the plan is refused.
  package var nodesNeedingNewVM: [NodeName]
  /// This maps each running node that did not respond to the text of its connection failure. The
  /// steps that are planned for such a node may turn out to be unnecessary.
  package var unseen: [NodeName: String]
  /// These nodes were not queried, so the plan has no steps for them.
  package var uninspected: Set<NodeName> = []
  /// This maps each unreachable hypervisor to its error. The plan's steps do not use these
  /// hypervisors.
  package var unreachable: [String: ForgeError] = [:]
  /// This gives the hypervisor of each existing or new VM. It is nil if the plan concerns no VM.
  package var placement: Placement?
  /// This is true if the VMs are emulated, which is many times slower than KVM.
  package var isEmulated = false
  /// These limit how many steps run concurrently, given the cluster's hypervisors. They are nil if
  /// the plan installs nothing.
  package var parallel: ParallelSpec?
  /// This is true if the hypervisors have no VM and no disk of the cluster yet.
  package var createsCluster = false
  /// This is true if the plan runs only with `--yes` or the operator's confirmation, even when no
  /// prompt can be shown.
  package var needsConfirmation = false
  /// This is true if the plan replaces a lost majority of the masters, in which case there is no
  /// quorum left to protect.
  package var rebuildsMasters = false
  /// These disks are attached to no VM, and the plan neither uses nor erases them.
  package var keptDisks: [KeptDisk] = []
  package var commit: Commit?
  /// The system disk that each new VM replaces.
  package var replacedDisks: [NodeName: String] = [:]
  /// Once the steps have succeeded, `wipe --undo` sets each node's wipe counter (its generation)
  /// back to the value given here.
  package var restoredGenerations: [NodeName: Int] = [:]
  /// The agents that an undo returns to their disks, but that cannot rejoin.
  package var goneAgents: [NodeName] = []
  /// This error says that the plan skips some of the selected nodes, and is nil if it skips none.
  /// The run ends with this error even if all its steps succeed.
  package var skipped: ForgeError?

  /// This lists what the plan's steps destroy or interrupt, without duplicates and with the most
  /// severe loss first.
  package var losses: [Loss] {
    var seen: Set<Loss.Key> = []
    let all = steps.flatMap(\.losses).filter { seen.insert($0.key).inserted }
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

  /// Returns true if the step is known to change something, which is never the case on a node that
  /// did not respond.
  package func changes(_ step: PlannedStep) -> Bool {
    step.changes && step.id.node.flatMap { unseen[$0] } == nil
  }

  /// This is true if running the plan is known to change something.
  package var hasChanges: Bool { !restoredGenerations.isEmpty || steps.contains(where: changes) }

  /// Returns the plan without the steps that belong to a later phase of the run than `stage`.
  package func until(_ stage: Stage) -> Plan {
    var plan = self
    plan.steps.removeAll { $0.id.kind.stage > stage }
    return plan
  }

  /// Returns the plan without the steps of nodes that may be on an unreachable hypervisor.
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
      if case .health(let excluded)? = step.arguments {
        step.arguments = .health(excluded: excluded.union(skipped))
      }
      return step
    }
    return plan
  }

  /// Creates a plan from unordered steps, and sorts the steps with the longest remaining path
  /// first. Dependencies on steps that are not in the list are dropped. A dependency cycle produces
  /// a plan with a refusal and no steps.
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

  /// Sorts the steps by the longest path from each step to the end of the plan, measured in step
  /// timeouts. The longest path comes first, and ties stay in topological order. Throws if the
  /// steps have a dependency cycle.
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
    var paths = steps.map(\.limit)
    for index in order.reversed() {
      paths[index] += waits.followers[index].lazy.map { paths[$0] }.max() ?? .zero
    }
    return order.enumerated().sorted { one, other in
      (paths[other.element], one.offset) < (paths[one.element], other.offset)
    }.map { steps[$0.element] }
  }

  /// Returns an error that names one dependency cycle. Each of the `stuck` steps must wait for at
  /// least one other of them.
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
  /// These are all the steps that must finish before this step starts.
  package var waits: [StepID] { requires + after }
}

/// This is the dependency graph of a list of steps. It identifies each step by its index in that
/// list.
package struct StepGraph: Sendable {
  /// `followers[i]` lists the steps that wait for step `i` to finish.
  package private(set) var followers: [[Int]]
  /// `dependents[i]` lists the steps that run only if step `i` succeeds.
  package private(set) var dependents: [[Int]]
  /// `counts[i]` is the number of steps that step `i` waits for.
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
