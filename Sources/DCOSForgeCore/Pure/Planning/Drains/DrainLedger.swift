import ForgeHealth
package import ForgeModel
package import ForgeNodeProtocol
import ForgeSupport

/// The rule by which a run ends members: only while their workload can spare them. All drains of a
/// run share one ledger, so that they cannot each take the same spare. Times are in seconds since
/// 1970.
package struct DrainLedger: Sendable {
  /// What a drain must do or wait for after one look at the workloads.
  package struct Verdict: Sendable {
    /// The replicas to kill, as ``Workload/killPath(of:wiping:)``.
    package var kills: [String] = []
    /// Whether a member was given up, as opposed to being killed again.
    package var hasProgressed = false
    package var waits: [Wait] = []
  }

  package struct Wait: Sendable {
    package enum Prospect: Comparable, Sendable {
      /// Nothing is on its way, and nothing in this run will change that.
      case none
      case member
      /// Another agent of this run has to return first, and has its own timeouts.
      case agent
    }

    package let workload: String
    package let text: String
    package let prospect: Prospect
    /// Whether the run goes on if the wait is in vain.
    package var isOptional = false
    /// What the wait's end means for the workload, if that is more than the drain's own word.
    package var failure: String?
  }

  /// A workload's dealings with one agent.
  struct Toll {
    /// The kills that are left. An agent that is not closed may get the replacements.
    var kills: Int
    /// The members that were given up, and cannot start elsewhere.
    var stranded = 0
    var lastKill = Int64.min / 2
    /// The last time at which a member that cannot move was seen on the agent.
    var lastRan = Int64.min / 2
    var waitingSince: Int64?
    /// The launches whose instances are wiped once they have ended, with the requests that are
    /// left. One may fail, and one after a success finds nothing.
    var owedWipes: [String: [String]] = [:]
  }

  /// The longest wait for a starting member of a workload that was short or may be down: Marathon's
  /// default grace period. If no member is ready, it only covers one default health check.
  static let patience: (some: Int64, none: Int64) = (300, 90)
  /// The time after which all agents have made an offer, so that Marathon's refusals are final.
  static let offerTime: Int64 = 20
  /// The number of failed tasks that show a workload to be failing, and not merely unlucky.
  private static let failureLimit = 3

  var outlooks: [String: WorkloadOutlook]
  private let allowsDowntime: Bool
  /// The launches that no longer count, with the time of their last kill if they were killed.
  var givenUp: [String: Int64?] = [:]
  var tolls: [String: [IPv4Address: Toll]] = [:]
  var lastAgents: [String: IPv4Address] = [:]
  /// The agents whose drains have found nothing that would stop them.
  var admitted: Set<IPv4Address> = []
  /// The tasks on each agent that were killed with a wipe, which Marathon no longer lists.
  package internal(set) var wipedTasks: [IPv4Address: Set<String>] = [:]
  /// The agents with members of a service whose scheduler is away. Mesos could not finish draining
  /// them, and then refuses to reactivate them.
  package internal(set) var agentsWithoutScheduler: Set<IPv4Address> = []
  private var failures: [String: Set<String>] = [:]
  /// The returning agent that is taking each workload's members. Two agents that had each begun
  /// with one of two workloads could otherwise wait for each other.
  private var claims: [String: Departure] = [:]
  private(set) var active: [IPv4Address: Departure] = [:]
  /// The agents whose tasks are about to end with them.
  private(set) var emptied: Set<IPv4Address> = []
  /// The gaps of workloads that were deployed after the plan was made.
  private var unannounced: [IPv4Address: [String]] = [:]
  /// Whether the plan or the run has had a listing, so that a silence of Marathon may be brief.
  package private(set) var hasSeenWorkloads: Bool
  /// The first returning agent whose step has failed, after which no other is begun.
  package private(set) var failedAgent: NodeName?

  package init(_ outlooks: [WorkloadOutlook], allowsDowntime: Bool = false) {
    self.outlooks = Dictionary(outlooks.map { ($0.id, $0) }) { first, _ in first }
    self.allowsDowntime = allowsDowntime
    hasSeenWorkloads = !outlooks.isEmpty
  }

  // MARK: agents

  package mutating func begin(_ agent: Departure) {
    active[agent.address] = agent
    admitted.remove(agent.address)
  }

  /// Ends the agent's claims, and returns the gaps that the plan did not announce.
  package mutating func markEmptied(_ agent: Departure) -> [String] {
    emptied.insert(agent.address)
    claims = claims.filter { $0.value != agent }
    if !agent.returns { active[agent.address] = nil }
    return unannounced.removeValue(forKey: agent.address) ?? []
  }

  package mutating func markReturned(_ agent: Departure) { emptied.remove(agent.address) }

  package mutating func end(_ agent: Departure, hasFailed: Bool = false) {
    guard active.removeValue(forKey: agent.address) != nil else { return }
    claims = claims.filter { $0.value != agent }
    for id in tolls.keys where agent.returns { tolls[id]?[agent.address] = nil }
    if hasFailed, agent.returns { failedAgent = failedAgent ?? agent.node }
  }

  /// Returns whether a drain in progress needs the workload's state.
  package func watches(_ workload: Workload) -> Bool {
    workload.members.contains { $0.address.flatMap { active[$0] } != nil }
      || tolls[workload.id]?.keys.contains { active[$0] != nil } == true
  }

  package func hasTakenMembers(_ agent: Departure) -> Bool {
    lastAgents.values.contains(agent.address)
  }

  // MARK: workloads

  package func hasDisturbed(_ workload: Workload) -> Bool { outlooks[workload.id] != nil }

  /// Takes in a listing, and adds the services that have vanished since a drain took their members.
  package mutating func record(_ listing: inout WorkloadListing) {
    hasSeenWorkloads = true
    let vanished = lastAgents.keys.filter { !listing.ids.contains($0) }.sorted()
    for outlook in vanished.compactMap({ outlooks[$0] }) where outlook.kind == .service {
      listing.workloads.append(
        Workload(.service, outlook.name, wanted: outlook.wanted, members: []))
    }
    for workload in listing.workloads {
      if let failure = workload.lastFailure {
        failures[workload.id, default: []].insert(failure.task)
      }
      // A workload that has recovered since the plan was made no longer counts as short.
      let ready = readyCount(workload)
      if ready > outlooks[workload.id]?.ready ?? .max { outlooks[workload.id]?.ready = ready }
    }
  }

  /// Stops protecting the workloads, and returns those that were still protected.
  package mutating func giveUp(_ waits: [Wait]) -> [Wait] {
    waits.filter { wait in
      guard outlooks[wait.workload]?.isGivenUp == false else { return false }
      outlooks[wait.workload]?.isGivenUp = true
      return true
    }
  }

  /// Reserves all of the agent's workloads for it, or none of them.
  package mutating func claim(_ agent: Departure, _ workloads: [Workload]) -> Verdict {
    let wanted = workloads.filter { $0.minimum > 0 && agent.concerns($0) }
    let waits = wanted.compactMap { workload -> Wait? in
      guard let other = claims[workload.id], other != agent else { return nil }
      return Wait(workload: workload.id, text: "\(other.node) goes first", prospect: .agent)
    }
    for workload in wanted where waits.isEmpty { claims[workload.id] = agent }
    return Verdict(waits: waits)
  }

  /// Makes the promise to a workload that the plan did not see on the agent.
  mutating func adopt(_ workload: Workload, on agent: Departure) {
    guard outlooks[workload.id] == nil,
      var outlook = WorkloadOutlook(
        workload, [agent.address: agent], allowsDowntime: allowsDowntime)
    else { return }
    if let gap = outlook.gap {
      unannounced[agent.address, default: []].append("\(workload.id), which the plan lacks, \(gap)")
    }
    outlook.ready = readyCount(workload)
    outlooks[workload.id] = outlook
  }

  func counts(_ member: Workload.Member) -> Bool {
    givenUp[member.launch] == nil && member.address.map(emptied.contains) != true
  }

  func readyCount(_ workload: Workload) -> Int {
    workload.members.count { $0.isReady && counts($0) }
  }

  /// Returns the number of members that the workload had, and still wants. What a service wants is
  /// only inferred from its tasks, so the plan's figure holds.
  func baseline(_ workload: Workload) -> Int {
    min(outlooks[workload.id]?.ready ?? 0, workload.kind == .service ? .max : workload.wanted)
  }

  func isFailing(_ workload: Workload) -> Bool {
    failures[workload.id, default: []].count >= Self.failureLimit
  }

  func hasStartingMember(_ workload: Workload, at now: Int64) -> Bool {
    !isFailing(workload) && workload.members.contains { $0.isStarting(at: now) && counts($0) }
  }

  /// Returns whether the scheduler has declined all offers since `start`, or since the wait began.
  func isRefused(_ workload: Workload, since start: Int64, at now: Int64) -> Bool {
    guard let queue = workload.queue, queue.reason != nil else { return false }
    return now - max(start, queue.since ?? start) >= Self.offerTime
  }

  /// Returns the agent of this run that has taken the workload's members and has yet to return.
  func awaitedAgent(of workload: Workload, besides agent: Departure?) -> Departure? {
    lastAgents[workload.id].flatMap { active[$0] }.flatMap {
      $0 != agent && $0.returns && emptied.contains($0.address) ? $0 : nil
    }
  }

  func wait(for workload: Workload, away: Departure? = nil, isComing: Bool = false, at now: Int64)
    -> Wait
  {
    let isStarting = isComing || hasStartingMember(workload, at: now)
    let members = workload.members.filter(counts)
    let plan: String? =
      switch workload.scheduler {
      case .idle: nil
      case .busy(let text): text
      case .away: "its scheduler does not answer"
      }
    let failure = workload.recentFailure(at: now)
    let causes = [
      isStarting ? "waiting for another to be ready" : nil,
      away.map { "waiting for \($0.node) to return" }, plan,
      workload.queue?.reason.map { "Marathon cannot launch another: \($0)" },
      failure.map { "its last task failed: \($0.message)" },
      members.contains { $0.condition == .failing } ? "one fails its health check" : nil,
      members.contains { $0.condition == .unreachable }
        ? "one is on an agent that does not respond" : nil,
    ].compactMap(\.self)
    let fallback =
      members.contains { $0.condition == .pending }
      ? "one does not become ready, judged by \(workload.signal)"
      : workload.isMarathons
        ? "Marathon has no offer of an agent for another" : "its scheduler launches no other"
    let wanted = max(workload.wanted, baseline(workload))
    let state = "\(readyCount(workload)) of \(wanted.of(workload.noun)) ready"
    let isBusy = if case .busy = workload.scheduler { workload.queue == nil } else { false }
    return Wait(
      workload: workload.id,
      text: ([state] + (causes.isEmpty ? [fallback] : causes)).joined(separator: "; "),
      prospect: away != nil ? .agent : isStarting || isBusy ? .member : .none,
      isOptional: outlooks[workload.id]?.isGivenUp ?? true)
  }
}
