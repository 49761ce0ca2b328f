package import ForgeModel

/// One step of a plan.
package struct PlannedStep: Hashable, Sendable {
  package var id: StepID
  /// Why it is planned: what was observed against what is wanted.
  package var reason: String
  /// The steps that must have succeeded.
  package var requires: [StepID]
  /// The steps that must have ended, well or not.
  package var after: [StepID]
  /// The longest it may take, all its attempts included.
  package var limit: Duration
  /// Whether it counts against `parallel.preparations`.
  package var prepares: Bool
  /// Whether it takes a preparation slot even if none is free, because the whole run waits for it.
  ///
  /// A limit that the cluster file sets is never exceeded.
  package var mayExceedPreparations = false
  package var arguments: StepArguments?
  /// What it takes away.
  package var losses: [Loss] = []
  package var erasedDisks: [VolumeID] { losses.compactMap(\.erasedDisk) }
  /// Whether it changes something, or only looks and waits.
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
    prepares = id.kind.row.prepares
  }
}

/// What a run will do: the value that `plan` prints and `up` runs.
package struct Plan: Hashable, Sendable {
  /// The steps in the order in which a run prefers them: each follows those it waits for.
  package var steps: [PlannedStep]
  /// What stands in the way; with any of these nothing is run.
  package var refusals: [ForgeError]
  /// Doubts that do not stop the run.
  package var warnings: [String]
  /// The nodes that only a reimage repairs; empty unless that takes every refusal away.
  package var reimages: [NodeName]
  /// The nodes whose machine runs and did not answer, with what was seen: their steps are what they
  /// may need.
  package var unseen: [NodeName: String]
  /// The nodes that were not asked: nothing is planned for them.
  package var unasked: Set<NodeName> = []
  /// The hypervisors that its steps do without.
  package var unreachable: [String: ForgeError] = [:]
  /// Where each machine is, or will be made; nil where no machine is planned.
  package var placement: Placement?
  /// Whether machines are emulated, which takes many times as long as KVM.
  package var isEmulated = false
  /// The limits on these hypervisors; nil where the plan installs nothing.
  package var parallel: ParallelSpec?
  /// Whether the hypervisors have no VM and no disk of the cluster yet.
  package var createsCluster = false
  /// Whether it runs only with `--yes` or a confirmation, also where nobody can be asked.
  package var needsConfirmation = false
  /// Whether it replaces a lost majority of the masters: there is no quorum left to guard.
  package var rebuildsMasters = false
  /// The disks that no VM has, and that the plan neither uses nor erases.
  package var keptDisks: [KeptDisk] = []
  package var commit: Commit?
  /// For `wipe --undo`: the generation to which each node returns once the steps have succeeded.
  package var restoredGenerations: [NodeName: Int] = [:]
  /// What a successful run ends with, because it has skipped some of the selected nodes.
  package var skipped: ForgeError?

  /// What its steps take away, each once, the worst first.
  package var losses: [Loss] {
    var seen: Set<Loss.Key> = []
    let all = steps.flatMap(\.losses).filter { seen.insert($0.key).inserted }
    return Loss.Kind.allCases.flatMap { kind in all.filter { $0.key.kind == kind } }
  }

  package init(
    steps: [PlannedStep], refusals: [ForgeError] = [], warnings: [String] = [],
    reimages: [NodeName] = [], unseen: [NodeName: String] = [:]
  ) {
    self.steps = steps
    self.refusals = refusals
    self.warnings = warnings
    self.reimages = reimages
    self.unseen = unseen
  }

  package init(refusing refusal: ForgeError) { self.init(steps: [], refusals: [refusal]) }

  /// Whether a step is known to change something.
  package func changes(_ step: PlannedStep) -> Bool {
    step.changes && step.id.node.flatMap { unseen[$0] } == nil
  }

  /// Whether anything is known that would be changed.
  package var hasChanges: Bool { !restoredGenerations.isEmpty || steps.contains(where: changes) }

  /// The plan up to the end of a stage.
  package func until(_ stage: Stage) -> Plan {
    var plan = self
    plan.steps.removeAll { $0.id.kind.stage > stage }
    return plan
  }

  /// The plan without the nodes that may be on an unreachable hypervisor.
  package func skippingUnlocated(_ observed: ObservedCluster, of spec: ClusterSpec) -> Plan {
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

  /// Makes a plan of steps in any order: drops references to steps that are not planned, and puts
  /// first what the longest path still hangs on.
  ///
  /// Steps that wait for each other are a refusal: of such a plan nothing runs.
  init(
    ordering steps: [PlannedStep], refusals: [ForgeError] = [], warnings: [String] = [],
    reimages: [NodeName] = [], unseen: [NodeName: String] = [:]
  ) {
    do throws(ForgeError) {
      self.init(
        steps: try Self.ordered(steps), refusals: refusals, warnings: warnings, reimages: reimages,
        unseen: unseen)
    } catch {
      self.init(steps: [], refusals: [error] + refusals, warnings: warnings, unseen: unseen)
    }
  }

  /// The steps by the time that the longest path from each to the end may take, by their limits;
  /// equals stand in the order in which they could begin.
  private static func ordered(_ steps: [PlannedStep]) throws(ForgeError) -> [PlannedStep] {
    let known = Set(steps.map(\.id))
    var steps = steps
    for index in steps.indices {
      steps[index].requires.removeAll { !known.contains($0) }
      steps[index].after.removeAll { !known.contains($0) }
    }
    let waits = StepWaits(steps)
    var open = waits.counts
    var order = steps.indices.filter { open[$0] == 0 }
    var next = 0
    while next < order.count {
      for follower in waits.followers[order[next]] {
        open[follower] -= 1
        if open[follower] == 0 { order.append(follower) }
      }
      next += 1
    }
    if order.count < steps.count {
      throw circle(steps.indices.filter { open[$0] > 0 }.map { steps[$0] })
    }
    var paths = steps.map(\.limit)
    for index in order.reversed() {
      paths[index] += waits.followers[index].lazy.map { paths[$0] }.max() ?? .zero
    }
    return order.enumerated().sorted { one, other in
      (paths[other.element], one.offset) < (paths[one.element], other.offset)
    }.map { steps[$0.element] }
  }

  /// The fault of steps of which each waits for at least one other of them; it names the first
  /// circle.
  private static func circle(_ stuck: [PlannedStep]) -> ForgeError {
    let waits = Dictionary(stuck.map { ($0.id, $0.waits) }) { first, _ in first }
    var path: [StepID] = []
    var next = stuck.first?.id
    while let id = next, !path.contains(id) {
      path.append(id)
      next = waits[id]?.first { waits[$0] != nil }
    }
    let circle = path.drop { $0 != next } + (next.map { [$0] } ?? [])
    return ForgeError(
      .internalFault, "dependency cycle between steps",
      observed: circle.map(\.description).joined(separator: " → "), disposition: .final)
  }
}

extension PlannedStep {
  /// All steps that must have ended.
  package var waits: [StepID] { requires + after }
}

/// Which of some steps wait for which, by their places among them.
package struct StepWaits: Sendable {
  /// The steps that wait for each.
  package private(set) var followers: [[Int]]
  /// Those of them that run only when it succeeds.
  package private(set) var dependents: [[Int]]
  /// How many steps each waits for.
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
