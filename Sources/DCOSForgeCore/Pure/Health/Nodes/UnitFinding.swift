import ForgeDCOS
import ForgeModel
package import ForgeNodeProtocol

/// The conclusion from the state and the journal of the unit behind a failed check.
package struct UnitFinding: Sendable {
  private let check: ComponentHealth
  private let node: NodeHealth
  private let journal: UnitJournal?
  private let condition: UnitCondition?
  /// The lines of the unit's journal that show a known fault.
  private var signs: [LogEntry] = []
  /// Whether the unit fails by itself, and not because a service that it needs is missing.
  package private(set) var hasOwnError = false
  /// Whether the unit has ended once after a long run, and systemd is about to start it again.
  private var isReturning = false

  package init(
    _ check: ComponentHealth, of node: NodeHealth, in health: ClusterHealth, journal: UnitJournal?
  ) {
    self.check = check
    self.node = node
    self.journal = journal
    let seen = check.unit.flatMap { node.units.conditions[$0] }
    // A unit in a crash loop may be observed during the seconds in which it runs.
    let isLooping = journal?.hasFailed == true && [nil, .starting].contains(seen)
    // Docker's unit gives up within seconds, before the operator has read the advice.
    let failure: UnitCondition = check.unit == NodeUnits.docker ? .failed : .failing
    condition = isLooping || seen == .failing ? failure : seen
    let isEarly = health.startup(of: check.component, on: node.node) == .dependency
    let isSilent = check.unit.map { node.units[$0].waitsSilently } == true
    let found = (journal?.entries ?? []).filter { line in
      guard let fault = Self.fault(of: check, in: line) else { return false }
      return fault.id != "zookeeper-data" || !node.runsZooKeeper
    }
    let last = found.last.flatMap { Self.fault(of: check, in: $0) }
    let isTransient = last?.code.map(Startup.faults.contains) == true
    // While the node starts, a unit may have failed just before what it needs was ready, and a
    // single failure may be a race that the next start wins, unless it shows a lasting fault.
    let mayBeRace = journal?.isFirstFailure != false && (last == nil || isTransient)
    let isExcused =
      condition == .failing && isEarly
      && (mayBeRace || journal?.wasWaiting(silently: isSilent) == true)
    // What a stopped unit last said may be why it was stopped, and only a start can tell.
    guard condition != .stopped, !isExcused else { return }
    signs = found
    isReturning = condition == .failing && journal?.hasRunLong == true && signs.isEmpty
    hasOwnError = condition == .failing && !(isEarly && isTransient)
  }

  private static func fault(of check: ComponentHealth, in line: LogEntry) -> KnownFault? {
    KnownFaults.of(check.component, journal: line.message)
  }

  /// Returns the known fault and its advice. `found` is the fault that the check itself found.
  package func fault(refining found: KnownFault?) -> KnownFault? {
    // A service's own log identifies a fault more precisely than a check from outside does, but a
    // lost replicated log shows only in a comparison of the masters.
    let logged = signs.last.flatMap { Self.fault(of: check, in: $0) }
    let fault = found?.code == .replicatedLogLost ? found : logged ?? found
    if isReturning { return fault?.advising(.awaitStartup) }
    return check.unit.flatMap { fault?.advising(on: $0, condition, of: node) } ?? fault
  }

  package func evidence(limit: Int) -> [LogEntry] {
    guard let journal else { return [] }
    if condition == .stopped { return journal.entries.filter(\.isFromSystemd).suffix(1) }
    return signs.isEmpty ? journal.excerpt(limit: limit) : signs.suffix(limit)
  }
}
