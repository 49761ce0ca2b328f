package import ForgeModel
package import ForgeNodeProtocol
import ForgeSupport

/// The plan's promise to a workload that has members on the agents that a run takes out of service.
package struct WorkloadOutlook: Hashable, Sendable {
  package let id: String
  let name: String
  package let kind: Workload.Kind
  package let wanted: Int
  /// The number of members that were ready when the plan was made, or at any time since.
  package var ready: Int
  package let signal: String
  /// The fewest ready members that the run leaves.
  package var floor = 0
  /// What happens to the workload and why, if the run may take it down or below its minimum.
  package var gap: String?
  /// The promise, if there is no ``gap``.
  package var promise = ""
  /// The number of members that were ready or on their way when the plan was made.
  var expected = 0
  /// Why only `--allow-downtime` lets the run end its members, if that is so.
  var blocker: String?
  /// Whether the run no longer protects it, and awaits only the members that are on their way.
  var isGivenUp = false
  /// The launches of the replicas that Marathon could not launch on another agent.
  var pinned: Set<String> = []
  /// The number of members that end with their agents, without a wait.
  var unasked = 0
  /// The number of members that the plan says are still down when the command ends.
  package var staysDown = 0
}

extension WorkloadOutlook {
  /// Returns nil if none of the departures, which are keyed by address, ends a member. `obstacles`
  /// say why a launch has no other agent, and the `spared` launches go on running.
  package init?(
    _ workload: Workload, _ departures: [IPv4Address: Departure],
    obstacles: [String: String] = [:], spared: Set<String> = [], allowsDowntime: Bool
  ) {
    let leaving = workload.members.compactMap { member -> Exit? in
      guard let agent = member.address.flatMap({ departures[$0] }),
        !spared.contains(member.launch),
        agent.ends(member, of: workload) || agent.losesVolumes && !member.volumes.isEmpty
      else { return nil }
      return Exit(member, of: workload, agent, obstacle: obstacles[member.launch])
    }
    guard !leaving.isEmpty else { return nil }
    self.init(
      id: workload.id, name: workload.name, kind: workload.kind, wanted: workload.wanted,
      ready: workload.readyCount,
      signal: workload.signal)
    guard workload.kind != .job else {
      promise = "may finish first, within limits.join"
      if let exit = leaving.first(where: { !$0.agent.isDrained }) {
        gap = "will not finish: its task on \(exit.agent.node) is ended"
      }
      return
    }
    let forecast = Forecast(workload, leaving, amongSeveral: departures.count > 1)
    expected = workload.members.count(where: workload.isWorthKeeping)
    blocker = forecast.blocker
    isGivenUp = blocker != nil && allowsDowntime
    pinned = Set(leaving.filter { $0.obstacle != nil }.map(\.member.launch))
    unasked = leaving.count { $0.agent.isAlone && !$0.agent.returns }
    staysDown = forecast.stayingDown.count
    floor = forecast.floor
    gap = forecast.gap
    promise = forecast.promise
  }
}

extension Workload {
  /// Returns whether the member is ready, or may be at any moment. It may even serve already.
  fileprivate func isWorthKeeping(_ member: Member) -> Bool {
    member.isReady || member.condition == .pending && queue?.isDelayed != true
  }
}

extension Departure {
  /// Whether nothing waits for its replicas to move.
  fileprivate var isAlone: Bool { isLast || !isDrained }
}

/// A member that a run ends.
private struct Exit {
  let member: Workload.Member
  let agent: Departure
  let obstacle: String?
  /// Why it stays down for as long as its agent is out, or nil if it can start elsewhere.
  let tie: String?
  let losesVolume: Bool
  let isBackAtEnd: Bool

  init(_ member: Workload.Member, of workload: Workload, _ agent: Departure, obstacle: String?) {
    self.member = member
    self.agent = agent
    self.obstacle = obstacle
    tie =
      if workload.hasVolumes {
        "its volumes cannot move"
      } else if workload.kind == .service {
        "only its scheduler can move it"
      } else if agent.isLast {
        "no other agent can take its tasks"
      } else if !agent.isDrained {
        "its tasks are ended without a drain"
      } else {
        obstacle
      }
    losesVolume = workload.hasVolumes && agent.losesVolumes
    // A replica that starts empty may find no agent, and only Marathon is told that it may.
    let needsEmptyVolume = workload.hasVolumes && agent.erasesVolumes
    isBackAtEnd =
      !losesVolume && (tie == nil || agent.isBackAtEnd)
      && (!needsEmptyVolume || workload.isMarathons)
  }
}

/// What becomes of a workload other than a job when these members leave.
private struct Forecast {
  private let workload: Workload
  private let leaving: [Exit]
  /// The most members that are down at once.
  private let lost: Int
  private let isUpdateStuck: Bool

  init(_ workload: Workload, _ leaving: [Exit], amongSeveral: Bool) {
    self.workload = workload
    self.leaving = leaving
    isUpdateStuck =
      workload.isUpdateUnproven && leaving.contains { $0.member.oldVersion != nil }
      && (workload.lastFailure != nil || workload.queue?.reason != nil
        || workload.queue == nil
          && !workload.members.contains { $0.oldVersion == nil && $0.mayServe })
    let serving = leaving.filter(\.member.mayServe)
    let stranded = serving.filter { $0.tie != nil || !$0.agent.canClose }
    // On agents that cannot be closed, replicas may gather while the run goes on.
    let mayGather =
      amongSeveral && !workload.demand.isOnePerAgent && !workload.isStateful
      && leaving.contains { !$0.agent.canClose }
    // Any of the replicas may take the places that are left, so those can be filled first.
    let isMoving = serving.count > stranded.count && !stranded.contains { $0.obstacle != nil }
    lost =
      if isUpdateStuck {
        serving.count
      } else if mayGather {
        workload.wanted
      } else {
        Self.mostAtOnce(stranded, besides: isMoving ? 1 : 0)
      }
  }

  private static func mostAtOnce(_ exits: [Exit], besides moving: Int = 0) -> Int {
    let perAgent = exits.filter(\.agent.returns).gathered(by: \.agent.address).map(\.count).max()
    return max(moving, perAgent ?? 0) + exits.count { !$0.agent.returns }
  }

  var floor: Int { max(0, min(workload.minimum, workload.readyCount - lost)) }

  var stayingDown: [Exit] {
    leaving.filter { !$0.isBackAtEnd || isUpdateStuck && $0.member.oldVersion != nil }
  }

  var blocker: String? {
    let drained = leaving.filter { $0.agent.isDrained && $0.member.mayServe }
    guard drained.contains(where: { workload.isWorthKeeping($0.member) }) else { return nil }
    if isUpdateStuck {
      let cause = workload.lastFailure?.message ?? workload.queue?.reason
      return "would get a replacement of its new version, which has not become ready"
        + (cause.map { ": \($0)" } ?? "")
    }
    return workload.isStateful ? majorityBlocker(drained) : placementBlocker(drained)
  }

  private func majorityBlocker(_ exits: [Exit]) -> String? {
    let agents = exits.gathered(by: \.agent.address)
    // The scheduler of a service without volumes may move each member before the next one goes.
    let taken = workload.hasVolumes ? Self.mostAtOnce(exits) : agents.map(\.count).max() ?? 0
    let left = workload.members.count(where: \.mayServe) - taken
    if left < workload.majority {
      return "would keep only \(left) of its \(workload.wanted.of(workload.noun))"
        + (workload.wanted > 2 ? ", which is no majority" : "")
    }
    let isStarting = workload.members.contains { $0.condition == .pending }
    if case .busy(let text) = workload.scheduler, workload.wanted > 1, !isStarting {
      return "cannot spare a member: \(text)"
    }
    let together = agents.map(\.[0].agent).filter { !$0.returns }.map(\.node)
    guard workload.hasVolumes, together.count > 1 else { return nil }
    return "would lose \(workload.noun)s on \(together.nodeSet) at once"
  }

  private func placementBlocker(_ exits: [Exit]) -> String? {
    let pinned = exits.filter {
      $0.obstacle != nil && workload.isWorthKeeping($0.member) && !$0.agent.isLast
    }
    guard let obstacle = pinned.first?.obstacle else { return nil }
    let ready = workload.members.count(where: workload.isWorthKeeping)
    let needed = min(workload.minimum, ready - 1)
    guard
      ready - Self.mostAtOnce(pinned) < needed || ready == pinned.count(where: { !$0.isBackAtEnd })
    else { return nil }
    return "cannot leave \(pinned.map(\.agent.node).nodeSet): \(obstacle)"
  }

  var promise: String {
    let short = stayingDown.isEmpty ? "" : "; \(stayingDown.count) down \(until(stayingDown))"
    return "at least \(floor) of \(workload.wanted.of(workload.noun)), judged by "
      + workload.signal + short
  }

  var gap: String? {
    let (wanted, noun, ready) = (workload.wanted, workload.noun, workload.readyCount)
    let effect = floor == 0 ? "be down" : "have only \(floor) of its \(wanted.of(noun))"
    if isUpdateStuck {
      return "will \(effect == "be down" ? "be down" : "stay short") until its new version works"
    }
    let tied = leaving.filter { $0.tie != nil }
    if case let lost = tied.filter(\.losesVolume), !lost.isEmpty {
      return "will \(wanted > lost.count ? "stay short" : "stay down") \(until(lost))"
    }
    guard floor < max(1, workload.minimum) else { return nil }
    if wanted <= 1, tied.isEmpty {
      return "will be down until Marathon starts its only replica again"
    }
    if !tied.isEmpty, wanted <= 1 || wanted - lost < workload.minimum {
      return "will \(effect) \(until(tied))"
    }
    return wanted - lost < workload.minimum
      ? "may \(effect): this DC/OS cannot keep a killed task from starting on the same agent"
      : "may \(effect): it is already short, with \(ready) of \(wanted.of(noun)) ready"
  }

  private func until(_ exits: [Exit]) -> String {
    let agents = Set(exits.map(\.agent.node)).sorted()
    if exits.contains(where: \.losesVolume) {
      return "if its volumes are on the disks that \(agents.nodeSet) will be without"
    }
    if workload.hasVolumes, exits.contains(where: \.agent.erasesVolumes) {
      return workload.isMarathons
        ? "until it starts on empty volumes" : "until you have its scheduler replace the member"
    }
    return "until \(agents.nodeSet) \(agents.count == 1 ? "is" : "are") back: \(exits[0].tie ?? "")"
  }
}
