package import ForgeModel
package import ForgeNodeProtocol
import ForgeSupport

/// The rule by which a run ends replicas: only while their app can spare them. All drains of a run
/// share one ledger, so that they cannot each take the same spare. Times are seconds since 1970.
package struct DrainLedger: Sendable {
  /// What a drain must do or wait for after one look at the apps.
  package struct Verdict: Sendable {
    /// The replicas to kill, as ``MarathonApp/killPath(of:)``.
    package var kills: [String] = []
    /// Whether a replica was given up, as opposed to being killed again.
    package var hasProgressed = false
    package var waits: [Wait] = []
  }

  package struct Wait: Sendable {
    package enum Prospect: Comparable, Sendable {
      /// Marathon can launch nothing, and nothing in this run will change that.
      case none
      case replica
      /// Another agent of this run has to return first, and has its own timeouts.
      case agent
    }

    package let app: String
    package let text: String
    package let prospect: Prospect
  }

  /// An app's dealings with one agent.
  private struct Toll {
    /// The kills that are left. An agent that is not closed may get the replacements.
    var kills: Int
    /// The replicas that were given up, and cannot start elsewhere.
    var stranded = 0
    var lastKill = Int64.min / 2
    var waitingSince: Int64?
  }

  /// The time for which a replica without a health check must have looked ready, as in Nomad.
  package static let settlingTime: Int64 = 10
  /// The longest wait for a starting replica of an app that was short or may be down: Marathon's
  /// default grace period. If no replica is ready, it only covers one default health check.
  private static let patience: (some: Int64, none: Int64) = (300, 90)
  private static let repeatedKills = 3
  private static let resendInterval: Int64 = 15

  private var outlooks: [String: AppOutlook]
  private let allowsDowntime: Bool
  /// The launches that no longer count, with the time of their last kill if they were killed.
  private var givenUp: [String: Int64?] = [:]
  private var sightings: [String: (first: Int64, readySince: Int64?)] = [:]
  private var tolls: [String: [IPv4Address: Toll]] = [:]
  /// The returning agent that is moving each app's replicas. Two agents that had each begun with
  /// one of two apps could otherwise wait for each other.
  private var claims: [String: Departure] = [:]
  private var lastAgents: [String: IPv4Address] = [:]
  private var active: [IPv4Address: Departure] = [:]
  /// The agents whose tasks are about to end with them.
  private var emptied: Set<IPv4Address> = []
  /// The gaps of apps that were deployed after the plan was made.
  private var unannounced: [IPv4Address: [String]] = [:]
  /// The first returning agent whose step has failed, after which no other is begun.
  package private(set) var failedAgent: NodeName?

  package init(_ outlooks: [AppOutlook], allowsDowntime: Bool) {
    self.outlooks = Dictionary(outlooks.map { ($0.id, $0) }) { first, _ in first }
    self.allowsDowntime = allowsDowntime
  }

  // MARK: agents

  package mutating func begin(_ agent: Departure) { active[agent.address] = agent }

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
    for app in tolls.keys where agent.returns { tolls[app]?[agent.address] = nil }
    if hasFailed, agent.returns { failedAgent = failedAgent ?? agent.node }
  }

  /// Returns whether a drain in progress needs the app's state.
  package func watches(_ app: MarathonApp) -> Bool {
    app.replicas.contains { $0.address.flatMap { active[$0] } != nil }
      || tolls[app.id]?.keys.contains { active[$0] != nil } == true
  }

  package func hasTakenReplicas(_ agent: Departure) -> Bool {
    lastAgents.values.contains(agent.address)
  }

  // MARK: decisions

  package mutating func record(_ apps: [MarathonApp], at now: Int64) {
    for replica in apps.lazy.flatMap(\.replicas) {
      let known = sightings[replica.launch]
      let since = known == nil ? min(replica.started ?? now, now) : known?.readySince ?? now
      sightings[replica.launch] = (known?.first ?? now, replica.condition == .ready ? since : nil)
    }
    // An app that has recovered since the plan was made no longer counts as short.
    for app in apps {
      let ready = app.replicas.count { counts($0, of: app) && isSettled($0, of: app, at: now) }
      if ready > outlooks[app.id]?.ready ?? .max { outlooks[app.id]?.ready = ready }
    }
  }

  /// Reserves all of the agent's apps for it, or none of them.
  package mutating func claim(_ agent: Departure, _ apps: [MarathonApp]) -> Verdict {
    let wanted = apps.filter { $0.instances > 1 && agent.concerns($0) }
    let waits = wanted.compactMap { app -> Wait? in
      guard let other = claims[app.id], other != agent else { return nil }
      return Wait(app: app.id, text: "\(other.node) goes first", prospect: .agent)
    }
    for app in wanted where waits.isEmpty { claims[app.id] = agent }
    return Verdict(waits: waits)
  }

  /// Gives up the agent's replicas that their apps can spare. It is empty once nothing is awaited.
  package mutating func evict(
    _ agent: Departure, isClosed: Bool, _ apps: [MarathonApp], at now: Int64
  ) -> Verdict {
    var verdict = Verdict()
    for app in apps where agent.concerns(app) || tolls[app.id]?[agent.address] != nil {
      evict(app, from: agent, isClosed: isClosed, at: now, &verdict)
    }
    return verdict
  }

  private mutating func evict(
    _ app: MarathonApp, from agent: Departure, isClosed: Bool, at now: Int64,
    _ verdict: inout Verdict
  ) {
    let own = app.replicas.filter { agent.ends($0, of: app) }
    var toll = tolls[app.id]?[agent.address] ?? Toll(kills: own.count + Self.repeatedKills)
    defer { tolls[app.id, default: [:]][agent.address] = toll }
    if outlooks[app.id] == nil {
      outlooks[app.id] = AppOutlook(app, [agent.address: agent], allowsDowntime: allowsDowntime)
      if let gap = outlooks[app.id]?.gap {
        unannounced[agent.address, default: []].append("\(app.id), which the plan lacks, \(gap)")
      }
    }
    // Killing a replica that is about to be ready would make the app look short from the start,
    // and so cost it the promise to stay up.
    if toll.lastKill < 0, toll.stranded == 0,
      outlooks[app.id].map({ (1...max(1, app.minimum)).contains($0.ready) }) == true,
      app.instances > 1, !agent.isLast,
      own.contains(where: { isStarting($0, of: app, at: now) && isRecent($0, at: now) })
    {
      return verdict.waits.append(wait(for: app, isStarting: true, away: nil, at: now))
    }
    let isImmobile = app.isResident || agent.isLast
    for replica in own.filter({ $0.condition != .ready }) + own.filter({ $0.condition == .ready }) {
      if givenUp[replica.launch] == nil {
        if let wait = objection(to: replica, of: app, on: agent, &toll, at: now) {
          return verdict.waits.append(wait)
        }
        let stays =
          toll.kills == 0 || isImmobile && !isClosed || app.isResident && agent.erasesVolumes
        givenUp[replica.launch] = .some(stays ? nil : Int64.min / 2)
        if isImmobile || stays { toll.stranded += 1 }
        if !stays { (toll.kills, toll.lastKill) = (toll.kills - 1, now) }
        toll.waitingSince = nil
        lastAgents[app.id] = agent.address
        verdict.hasProgressed = true
      }
      guard case let killed?? = givenUp[replica.launch] else { continue }
      if now - killed >= Self.resendInterval {
        givenUp[replica.launch] = now
        verdict.kills.append(app.killPath(of: replica))
      }
      verdict.waits.append(Wait(app: app.id, text: "a replica is stopping", prospect: .replica))
    }
    if !isClosed, isLaunching(app), now - toll.lastKill < Self.resendInterval {
      verdict.waits.append(Wait(app: app.id, text: "a replica is moving", prospect: .replica))
    }
  }

  private func objection(
    to replica: MarathonApp.Replica, of app: MarathonApp, on agent: Departure, _ toll: inout Toll,
    at now: Int64
  ) -> Wait? {
    let others = app.replicas.filter { $0.launch != replica.launch && counts($0, of: app) }
    let ready = others.count { isSettled($0, of: app, at: now) }
    guard replica.condition != .failing, ready < app.minimum, let outlook = outlooks[app.id] else {
      return nil
    }
    if agent.isLast, outlook.floor == 0 { return nil }
    // The plan may have announced less than the minimum. Even then, a replica that is on its way is
    // awaited, and only those are excused that cannot move or were missing from the start.
    let stranded =
      toll.stranded + outlook.unasked
      + tolls[app.id, default: [:]].filter { $0.key != agent.address && !agent.returns }
      .map(\.value.stranded).reduce(0, +)
    let required = max(outlook.floor, min(app.minimum, outlook.ready - 1) - stranded)
    let since = toll.waitingSince ?? now
    toll.waitingSince = since
    let starting = others.filter { isStarting($0, of: app, at: now) }
    // Marathon queues a replacement only once the killed replica has ended.
    let isReplacing =
      !app.isResident && !agent.isLast
      && (now - toll.lastKill < Self.resendInterval
        || app.replicas.contains { agent.ends($0, of: app) && (givenUp[$0.launch] ?? nil) != nil })
    let isQueued = (app.queued > stranded || isReplacing) && app.waitReason == nil
    let patience = app.readyCount > 0 ? Self.patience.some : Self.patience.none
    let isComing =
      now - since < patience
      && (isQueued || starting.contains { now - (sightings[$0.launch]?.first ?? now) < patience })
    let away = lastAgents[app.id].flatMap { active[$0] }.flatMap {
      $0 != agent && $0.returns && emptied.contains($0.address) ? $0 : nil
    }
    let isOptional = ready >= required || allowsDowntime
    if isOptional, !isComing, away == nil { return nil }
    return wait(
      for: app, isStarting: !starting.isEmpty || isOptional && isComing, away: away, at: now)
  }

  /// Returns what is awaited before the apps that the agent has disturbed are as they were. A single
  /// replica that has moved is not, because no later kill depends on it.
  package func recovery(of agent: Departure, _ apps: [MarathonApp], at now: Int64) -> Verdict {
    let waits = apps.compactMap { app -> Wait? in
      guard lastAgents[app.id] == agent.address, app.instances > 1 || app.isResident,
        let outlook = outlooks[app.id]
      else { return nil }
      let replicas = app.replicas.filter { counts($0, of: app) }
      let ready = replicas.count {
        app.instances > 1 ? isSettled($0, of: app, at: now) : $0.condition == .ready
      }
      guard ready < min(outlook.ready, app.instances) else { return nil }
      let away = active.values.filter { $0 != agent && emptied.contains($0.address) }
      return wait(
        for: app, isStarting: replicas.contains { isStarting($0, of: app, at: now) },
        away: away.min { $0.node < $1.node }, at: now)
    }
    return Verdict(waits: waits)
  }

  private func wait(for app: MarathonApp, isStarting: Bool, away: Departure?, at now: Int64) -> Wait
  {
    let ready = app.replicas.count { counts($0, of: app) && isSettled($0, of: app, at: now) }
    let causes = [
      isStarting ? "waiting for another to be ready" : nil,
      away.map { "waiting for \($0.node) to return" },
      app.waitReason.map { "Marathon cannot launch another: \($0)" },
      app.replicas.contains { $0.condition == .failing && counts($0, of: app) }
        ? "one fails its health check" : nil,
      app.replicas.contains { $0.condition == .unreachable && counts($0, of: app) }
        ? "one is on an agent that does not respond" : nil,
    ].compactMap(\.self)
    let fallback = isLaunching(app) ? ["Marathon has no offer of an agent for another"] : []
    let state = "\(ready) of \(app.instances.of("replica")) ready"
    return Wait(
      app: app.id, text: ([state] + (causes.isEmpty ? fallback : causes)).joined(separator: "; "),
      prospect: away != nil ? .agent : isStarting ? .replica : .none)
  }

  // MARK: replicas

  private func counts(_ replica: MarathonApp.Replica, of app: MarathonApp) -> Bool {
    givenUp[replica.launch] == nil && replica.address.map(emptied.contains) != true
  }

  private func isSettled(_ replica: MarathonApp.Replica, of app: MarathonApp, at now: Int64) -> Bool
  {
    replica.condition == .ready
      && (app.hasHealthChecks
        || now - (sightings[replica.launch]?.readySince ?? now) >= Self.settlingTime)
  }

  private func isStarting(_ replica: MarathonApp.Replica, of app: MarathonApp, at now: Int64)
    -> Bool
  {
    [.pending, .ready].contains(replica.condition) && !isSettled(replica, of: app, at: now)
  }

  private func isRecent(_ replica: MarathonApp.Replica, at now: Int64) -> Bool {
    now - (sightings[replica.launch]?.first ?? now) < Self.patience.some
  }

  private func isLaunching(_ app: MarathonApp) -> Bool { app.queued > 0 && app.waitReason == nil }
}
