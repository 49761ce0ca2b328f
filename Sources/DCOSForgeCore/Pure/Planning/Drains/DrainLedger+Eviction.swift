import ForgeModel
package import ForgeNodeProtocol

/// The emptying of one agent.
extension DrainLedger {
  private static let repeatedKills = 3
  private static let resendInterval: Int64 = 15

  /// Gives up the agent's members that their workloads can spare. The verdict is empty once nothing
  /// is awaited. The members that cannot move go last, so that they are down for the least time.
  package mutating func evict(
    _ agent: Departure, isClosed: Bool, _ workloads: [Workload], at now: Int64
  ) -> Verdict {
    let concerned = workloads.filter { agent.concerns($0) || tolls[$0.id]?[agent.address] != nil }
    for workload in concerned { adopt(workload, on: agent) }
    var verdict = Verdict()
    if !admitted.contains(agent.address) {
      verdict.waits = concerned.compactMap { hindrance(by: $0, to: agent, at: now) }
      guard verdict.waits.isEmpty else { return verdict }
      admitted.insert(agent.address)
      verdict.hasProgressed = true
    }
    let stateful = concerned.filter(\.isStateful)
    for app in concerned where app.isMarathons && !app.isStateful {
      withToll(of: app, on: agent) { $0.move(app, from: agent, isClosed, &$1, at: now, &verdict) }
    }
    guard verdict.waits.isEmpty else { return verdict }
    for workload in stateful {
      withToll(of: workload, on: agent) { ledger, toll in
        let wait =
          ledger.objection(of: workload, to: agent, at: now)
          ?? ledger.absenceOfScheduler(of: workload, on: agent, &toll, at: now)
        verdict.waits += wait.map { [$0] } ?? []
      }
    }
    guard verdict.waits.isEmpty else { return verdict }
    for workload in stateful {
      withToll(of: workload, on: agent) {
        $0.stop(workload, on: agent, isClosed, &$1, at: now, &verdict)
      }
    }
    return verdict
  }

  private mutating func withToll(
    of workload: Workload, on agent: Departure, _ body: (inout DrainLedger, inout Toll) -> Void
  ) {
    var toll =
      tolls[workload.id]?[agent.address]
      ?? Toll(kills: workload.members.count { agent.ends($0, of: workload) } + Self.repeatedKills)
    body(&self, &toll)
    tolls[workload.id, default: [:]][agent.address] = toll
  }

  /// Returns what must be over before anything on the agent is killed.
  private func hindrance(by workload: Workload, to agent: Departure, at now: Int64) -> Wait? {
    guard outlooks[workload.id]?.isGivenUp == false else { return nil }
    let own = workload.members.filter { agent.ends($0, of: workload) }
    guard workload.kind != .job else {
      return own.isEmpty
        ? nil
        : Wait(
          workload: workload.id, text: "waiting for it to finish on \(agent.node)",
          prospect: .member, failure: "has not finished")
    }
    let isUnproven =
      workload.isUpdateUnproven && own.contains { $0.oldVersion != nil && $0.mayServe }
    let wouldWipe = workload.checks.punishesRelaunch && !workload.hasVolumes && !own.isEmpty
    if isUnproven || workload.isDeploying && wouldWipe {
      let failure = workload.lastFailure.map { "; its last task failed: \($0.message)" }
      return Wait(
        workload: workload.id,
        text: "waiting for its \(isUnproven ? "new version to be ready" : "deployment to end")"
          + (failure ?? ""),
        prospect: hasStartingMember(workload, at: now) ? .member : .none,
        failure: "is in an update that does not end")
    }
    guard workload.isStateful else { return nil }
    let isAway =
      workload.scheduler == .away && workload.wanted > 1 && own.contains(where: \.isReady)
    return objection(of: workload, to: agent, at: now)
      ?? (isAway ? wait(for: workload, at: now) : nil)
  }

  // MARK: members that cannot move

  /// Returns why a stateful workload cannot spare its members on the agent, which all go together.
  private func objection(of workload: Workload, to agent: Departure, at now: Int64) -> Wait? {
    var workload = workload
    guard let outlook = outlooks[workload.id], !outlook.isGivenUp else { return nil }
    if workload.kind == .service { workload.wanted = max(workload.wanted, outlook.wanted) }
    let members = workload.members.filter(counts)
    let own = members.filter { agent.ends($0, of: workload) }
    let ready = members.count(where: \.isReady)
    let keepsMajority = ready - own.count(where: \.isReady) >= workload.majority
    let away = awaitedAgent(of: workload, besides: agent)
    guard workload.wanted > 1 else { return nil }
    guard own.contains(where: \.isReady) else {
      // One that is about to make the majority is spared.
      let isNeeded = !keepsMajority && own.contains { $0.isStarting(at: now) }
      return isNeeded ? wait(for: workload, at: now) : nil
    }
    let isBusy = if case .busy = workload.scheduler { true } else { false }
    let isStarting = members.contains { $0.address != agent.address && $0.isStarting(at: now) }
    guard !keepsMajority || ready < baseline(workload) || isBusy || isStarting else { return nil }
    return wait(for: workload, away: away, at: now)
  }

  /// Returns a wait for a service's scheduler, which this drain may have moved, and which has to
  /// acknowledge the end of its tasks.
  private mutating func absenceOfScheduler(
    of service: Workload, on agent: Departure, _ toll: inout Toll, at now: Int64
  ) -> Wait? {
    guard service.scheduler == .away, agent.concerns(service) else { return nil }
    let since = toll.waitingSince ?? now
    toll.waitingSince = since
    let isPinned = service.schedulerApp.flatMap { outlooks[$0] }?.pinned.isEmpty == false
    guard agent.isLast || isPinned || now - since >= Self.patience.some else {
      return Wait(workload: service.id, text: "waiting for its scheduler", prospect: .member)
    }
    agentsWithoutScheduler.insert(agent.address)
    return nil
  }

  private mutating func stop(
    _ workload: Workload, on agent: Departure, _ isClosed: Bool, _ toll: inout Toll, at now: Int64,
    _ verdict: inout Verdict
  ) {
    // On an open agent, it would start again at once. Only Mesos can end another framework's task.
    let stays = !isClosed || agent.erasesVolumes || !workload.isMarathons
    for member in workload.members where agent.ends(member, of: workload) {
      if givenUp[member.launch] == nil {
        giveUp(member, of: workload, on: agent, isKilled: !stays && toll.kills > 0, &toll, at: now)
        toll.stranded += 1
        verdict.hasProgressed = true
      }
      kill(member, of: workload, wiping: false, at: now, &verdict)
    }
    // A wipe would destroy its volumes. Marathon also forgets an instance's health results at its
    // next check, if the instance is down then. The results of Mesos's checks stay.
    let remembered = workload.members.contains {
      $0.address == agent.address && $0.condition == .ended && $0.hasOncePassed
    }
    if agent.concerns(workload) { toll.lastRan = now }
    let isChecked =
      now - toll.lastRan > (workload.checks.marathonInterval ?? 0) + Self.resendInterval
    if !stays, workload.checks.punishesRelaunch, remembered, !isChecked {
      let text = "waiting for Marathon's next health check, so that it keeps its grace period"
      verdict.waits.append(Wait(workload: workload.id, text: text, prospect: .member))
    }
  }

  // MARK: replicas that move

  private mutating func move(
    _ app: Workload, from agent: Departure, _ isClosed: Bool, _ toll: inout Toll, at now: Int64,
    _ verdict: inout Verdict
  ) {
    guard let outlook = outlooks[app.id] else { return }
    let own = app.members.filter { agent.ends($0, of: app) }
    let moving = Wait(workload: app.id, text: "a replica is moving", prospect: .member)
    for (launch, paths) in toll.owedWipes where !own.contains(where: { $0.launch == launch }) {
      toll.owedWipes[launch] = paths.count > 1 ? paths.dropLast() : nil
      verdict.kills += paths.suffix(1)
      return verdict.waits.append(moving)
    }
    // Killing a replica that is about to be ready would make the app look short from the start,
    // and so cost it the promise to stay up.
    if toll.lastKill < 0, toll.stranded == 0, outlook.ready <= max(1, app.minimum),
      app.wanted > 1 || !agent.returns || lastAgents[app.id] == nil, !agent.isLast,
      !outlook.isGivenUp, !isFailing(app),
      own.contains(where: { $0.isStarting(at: now) })
    {
      return verdict.waits.append(wait(for: app, at: now))
    }
    let waitsBefore = verdict.waits.count
    for replica in own.filter({ !$0.isReady }) + own.filter(\.isReady) {
      // Only a wipe makes a new instance, which has its grace period. It also lets that start at
      // once, so an app that allows no overlap is wiped after its task has ended.
      let needsWipe = app.checks.punishesRelaunch && !app.isDeploying
      if givenUp[replica.launch] == nil {
        if let wait = objection(to: replica, of: app, on: agent, &toll, at: now) {
          return verdict.waits.append(wait)
        }
        let stays = toll.kills == 0 || agent.isLast && !isClosed
        giveUp(replica, of: app, on: agent, isKilled: !stays, &toll, at: now)
        if agent.isLast || stays || outlook.pinned.contains(replica.launch) { toll.stranded += 1 }
        if needsWipe, !stays, app.allowsOverlap {
          wipedTasks[agent.address, default: []].insert(replica.id)
        } else if needsWipe, !stays {
          toll.owedWipes[replica.launch] = Array(
            repeating: app.killPath(of: replica, wiping: true), count: Self.repeatedKills)
        }
        verdict.hasProgressed = true
      }
      kill(replica, of: app, wiping: needsWipe && app.allowsOverlap, at: now, &verdict)
    }
    guard verdict.waits.count == waitsBefore else { return }
    if !isClosed, app.queue != nil, now - toll.lastKill < Self.resendInterval {
      return verdict.waits.append(moving)
    }
    // The agent can still return if a replacement does not come, but not once Mesos has drained it.
    guard !agent.returns, toll.lastKill >= 0 else { return }
    let needed = baseline(app) - stranded(of: app, toll, on: agent)
    if readyCount(app) < needed, var wait = waitIfComing(app, since: toll.lastKill, at: now) {
      wait.failure = "has not started elsewhere"
      verdict.waits.append(wait)
    }
  }

  private func stranded(of app: Workload, _ toll: Toll, on agent: Departure) -> Int {
    let others = tolls[app.id, default: [:]].filter { $0.key != agent.address && !agent.returns }
    return others.values.reduce(toll.stranded + (outlooks[app.id]?.unasked ?? 0)) {
      $0 + $1.stranded
    }
  }

  private func objection(
    to replica: Workload.Member, of app: Workload, on agent: Departure, _ toll: inout Toll,
    at now: Int64
  ) -> Wait? {
    let others = app.members.filter { $0.launch != replica.launch && counts($0) }
    let ready = others.count(where: \.isReady)
    guard replica.condition != .failing, ready < app.minimum, let outlook = outlooks[app.id] else {
      return nil
    }
    if agent.isLast, outlook.floor == 0 { return nil }
    // The plan may have announced less than the minimum. Even then, a replica that is on its way is
    // awaited, and only those are excused that cannot move or were missing from the start.
    let stranded = stranded(of: app, toll, on: agent)
    let required = max(outlook.floor, min(app.minimum, outlook.ready - 1) - stranded)
    let since = toll.waitingSince ?? now
    toll.waitingSince = since
    // Marathon queues a replacement only once the killed replica has ended.
    let isReplacing =
      !agent.isLast && !outlook.pinned.contains(replica.launch)
      && (now - toll.lastKill < Self.resendInterval
        || app.members.contains { agent.ends($0, of: app) && (givenUp[$0.launch] ?? nil) != nil })
    let isQueued =
      (app.queue?.count ?? 0 > stranded || isReplacing)
      && !isRefused(app, since: toll.lastKill, at: now)
    let isComing =
      now - since < (app.readyCount > 0 ? Self.patience.some : Self.patience.none)
      && !isFailing(app) && (isQueued || others.contains { $0.isStarting(at: now) })
    let away = awaitedAgent(of: app, besides: agent)
    let isOptional = ready >= required || outlook.isGivenUp
    if isOptional, !isComing, away == nil { return nil }
    return wait(for: app, away: away, isComing: isOptional && isComing, at: now)
  }

  // MARK: kills

  private mutating func giveUp(
    _ member: Workload.Member, of workload: Workload, on agent: Departure, isKilled: Bool,
    _ toll: inout Toll, at now: Int64
  ) {
    givenUp[member.launch] = .some(isKilled ? Int64.min / 2 : nil)
    if isKilled { (toll.kills, toll.lastKill) = (toll.kills - 1, now) }
    toll.waitingSince = nil
    lastAgents[workload.id] = agent.address
  }

  /// Kills a replica that was given up to be killed, and again if that has had no effect.
  private mutating func kill(
    _ replica: Workload.Member, of app: Workload, wiping: Bool, at now: Int64,
    _ verdict: inout Verdict
  ) {
    guard case let killed?? = givenUp[replica.launch] else { return }
    if now - killed >= Self.resendInterval {
      givenUp[replica.launch] = now
      verdict.kills.append(app.killPath(of: replica, wiping: wiping))
    }
    verdict.waits.append(Wait(workload: app.id, text: "a replica is stopping", prospect: .member))
  }
}
