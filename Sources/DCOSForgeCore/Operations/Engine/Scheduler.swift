import ForgeModel
import ForgePlanning
import HeapModule

/// The logic that decides which steps may start, given their dependencies and `parallel` limits. It
/// has no side effects, and identifies steps by their index in the plan.
struct Scheduler: Sendable {
  private let steps: [PlannedStep]
  private let lanes: [Int]
  private let usesPreparationSlot: [Bool]
  private let nodes: [NodeName?]
  private let waits: StepGraph
  private let limits: ParallelSpec
  private var isWaiting: [Bool]
  private var pendingDependencies: [Int]
  /// The waiting steps whose dependencies have all finished.
  private var ready: [Queue: Heap<Int>] = [:]
  /// The steps to skip, because a step that they require did not succeed.
  private var skipped: [(index: Int, outcome: StepOutcome)] = []
  private var running = 0
  /// The number of further steps that may start under each `parallel` limit: `steps`, `machines`,
  /// `transfers` and `installs`.
  private var freeSlots: [Int]
  /// The nodes that count against `parallel.preparations`.
  private var preparing: Set<NodeName> = []
  private(set) var records: [StepRecord] = []

  /// A queue of ready steps under the same `parallel` limits, of which only the first may start.
  private struct Queue: Hashable {
    let lane: Int
    /// Whether the steps must acquire their node's `parallel.preparations` slot, or nil if they
    /// need none.
    let startsNode: Bool?

    /// The queues in scanning order. Those of steps that need a `parallel.preparations` slot come
    /// last, because a step whose node has lost its slot is moved to them during the scan.
    static let all = Lane.allCases.indices.flatMap { lane in
      ([nil, false, true] as [Bool?]).map { Queue(lane: lane, startsNode: $0) }
    }
  }

  init(plan: Plan, limits: ParallelSpec) {
    let waits = StepGraph(plan.steps)
    steps = plan.steps
    lanes = steps.map(\.id.kind.row.lane.rawValue)
    usesPreparationSlot = steps.map(\.usesPreparationSlot)
    nodes = steps.map(\.id.node)
    freeSlots = Lane.allCases.map { $0.limit(limits) }
    self.waits = waits
    pendingDependencies = waits.counts
    isWaiting = Array(repeating: true, count: steps.count)
    self.limits = limits
    for index in steps.indices where pendingDependencies[index] == 0 { enqueue(index) }
  }

  private mutating func enqueue(_ index: Int) {
    ready[queue(of: index), default: Heap()].insert(index)
  }

  private func queue(of index: Int) -> Queue {
    let node = needsPreparationSlot(index) ? nodes[index] : nil
    return Queue(lane: lanes[index], startsNode: node.map { !preparing.contains($0) })
  }

  /// Finishes the steps that will never run, because a dependency failed or the run is stopping.
  mutating func skipSteps(isStopping: Bool, at now: Duration) -> ArraySlice<StepRecord> {
    let first = records.count
    if isStopping { skipped = steps.indices.map { ($0, .stopped) } }
    var next = 0
    while next < skipped.count {
      let (index, outcome) = skipped[next]
      finishUnstarted(index, outcome, at: now)
      next += 1
    }
    skipped = []
    return records[first...]
  }

  /// Fails the steps that still wait when none runs, which depend on a step outside the plan.
  mutating func failBlockedSteps(at now: Duration) -> ArraySlice<StepRecord> {
    let first = records.count
    let finished = Set(records.map(\.step.id))
    for index in steps.indices where isWaiting[index] {
      let step = steps[index]
      let missing = step.waits.filter { !finished.contains($0) }
      let error = ForgeError(
        .internalFault, "can never start", on: step.id.description,
        observed: "waits for " + missing.map(\.description).joined(separator: ", "),
        disposition: .final)
      finishUnstarted(index, .failed(error), at: now)
    }
    return records[first...]
  }

  private mutating func finishUnstarted(_ index: Int, _ outcome: StepOutcome, at now: Duration) {
    guard isWaiting[index] else { return }
    isWaiting[index] = false
    record(index, StepRecord(step: steps[index], outcome: outcome, started: now, ended: now))
  }

  /// Marks every step that may run as started, and returns their indices in plan order.
  mutating func start() -> [Int] {
    var started: [Int] = []
    while running < limits.steps, let index = dequeue() {
      isWaiting[index] = false
      running += 1
      freeSlots[lanes[index]] -= 1
      if usesPreparationSlot[index], let node = nodes[index] { preparing.insert(node) }
      started.append(index)
    }
    return started
  }

  private mutating func dequeue() -> Int? {
    var first: (index: Int, queue: Queue)?
    for queue in Queue.all {
      while let index = ready[queue]?.min,
        !isWaiting[index] || hasLostPreparationSlot(index, from: queue)
      {
        _ = ready[queue]?.popMin()
        if isWaiting[index] { enqueue(index) }
      }
      guard let index = ready[queue]?.min, index < first?.index ?? .max, hasSlot(for: index)
      else { continue }
      first = (index, queue)
    }
    return first.flatMap { ready[$0.queue]?.popMin() }
  }

  private func hasLostPreparationSlot(_ index: Int, from queue: Queue) -> Bool {
    queue.startsNode == false && self.queue(of: index) != queue
  }

  private func needsPreparationSlot(_ index: Int) -> Bool {
    usesPreparationSlot[index] && !steps[index].mayExceedPreparationLimit
  }

  private func hasSlot(for index: Int) -> Bool {
    guard freeSlots[lanes[index]] > 0 else { return false }
    guard needsPreparationSlot(index), let most = limits.preparations, let node = nodes[index]
    else { return true }
    return preparing.count < most || preparing.contains(node)
  }

  mutating func finish(_ index: Int, _ record: StepRecord) {
    running -= 1
    freeSlots[lanes[index]] += 1
    self.record(index, record)
  }

  private mutating func record(_ index: Int, _ record: StepRecord) {
    records.append(record)
    // The node keeps its preparation slot if its next setup step is ready, because a started VM
    // keeps booting even before the step that waits for the boot starts.
    var keepsSlot = false
    for follower in waits.followers[index] where isWaiting[follower] {
      pendingDependencies[follower] -= 1
      if pendingDependencies[follower] == 0 {
        enqueue(follower)
        let preparesSameNode = usesPreparationSlot[follower] && nodes[follower] == nodes[index]
        keepsSlot = keepsSlot || preparesSameNode
      }
    }
    if let outcome = record.outcome.forDependents(of: record.step.id) {
      for follower in waits.dependents[index] where isWaiting[follower] {
        skipped.append((follower, outcome))
      }
    }
    if usesPreparationSlot[index], !keepsSlot, let node = nodes[index] { preparing.remove(node) }
  }
}

extension StepOutcome {
  /// Returns the outcome for the steps that require this one, or nil if they may run. A skipped
  /// step names the first failure in the chain.
  fileprivate func forDependents(of id: StepID) -> StepOutcome? {
    switch self {
    case .failed(let error): .skipped(because: id, error.description)
    case .skipped, .stopped: self
    case .changed, .unchanged: nil
    }
  }
}
