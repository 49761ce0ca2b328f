package import ForgeModel
package import ForgeNodeProtocol
import ForgeSupport

/// The plan's promise to an app that has replicas on the agents that a run takes out of service.
package struct AppOutlook: Hashable, Sendable {
  package let id: String
  package let instances: Int
  /// The number of replicas that were ready when the plan was made.
  package internal(set) var ready: Int
  /// The fewest ready replicas that the run leaves.
  package let floor: Int
  package let hasHealthChecks: Bool
  /// The number of replicas that end with their agents, without a wait.
  let unasked: Int
  /// What happens to the app and why, if the run may take it down or below its minimum.
  package private(set) var gap: String?

  /// Returns nil if none of the departures, which are keyed by address, ends a replica.
  package init?(_ app: MarathonApp, _ departures: [IPv4Address: Departure], allowsDowntime: Bool) {
    let hosts = app.replicas.compactMap { replica in
      replica.address.flatMap { departures[$0] }.flatMap { $0.ends(replica, of: app) ? $0 : nil }
    }
    guard !hosts.isEmpty else { return nil }
    let stranded = hosts.filter { app.isResident || $0.isLast || !$0.canClose }
    // On agents that cannot be closed, replicas may gather while the run goes on.
    let mayGather =
      departures.count > 1 && !app.isOnePerAgent && !app.isResident
      && hosts.contains { !$0.canClose }
    let perAgent = stranded.filter(\.returns).gathered(by: \.address).map(\.count).max() ?? 0
    let moving = hosts.count > stranded.count ? 1 : 0
    let lost = mayGather ? app.instances : max(moving, perAgent) + stranded.count { !$0.returns }
    unasked = hosts.count { $0.isLast && !$0.returns }
    id = app.id
    instances = app.instances
    ready = app.readyCount
    floor = allowsDowntime ? 0 : max(0, min(app.minimum, ready - lost))
    hasHealthChecks = app.hasHealthChecks
    guard floor < max(1, app.minimum) else { return }

    let fixed = stranded.filter { app.isResident || $0.isLast }
    let agents = Set(fixed.map(\.node)).sorted()
    let until = "until \(agents.nodeSet) \(agents.count == 1 ? "is" : "are") back"
    let effect = floor == 0 ? "be down" : "have only \(floor) of its \(instances) replicas"
    if instances <= 1, fixed.isEmpty {
      gap = "will be down until Marathon starts its only replica again"
    } else if !fixed.isEmpty, instances <= 1 || instances - lost < app.minimum {
      let cause = app.isResident ? "its volumes cannot move" : "no other agent can take its tasks"
      let isErased = app.isResident && fixed.contains(where: \.erasesVolumes)
      gap =
        "will \(effect) " + (isErased ? "until it starts on empty volumes" : "\(until): \(cause)")
    } else if instances - lost < app.minimum {
      gap = "may \(effect): this DC/OS cannot keep a killed task from starting on the same agent"
    } else if ready - lost < app.minimum {
      gap = "may \(effect): it is already short, with \(ready) of \(instances) replicas ready"
    } else {
      gap = "may be down if a replica cannot move, because of --allow-downtime"
    }
  }

  /// The promise to an app without a ``gap``.
  package var promise: String {
    "at least \(floor) of \(instances) replicas, judged by "
      + (hasHealthChecks ? "health checks" : "ports and age, for lack of a health check")
  }
}
