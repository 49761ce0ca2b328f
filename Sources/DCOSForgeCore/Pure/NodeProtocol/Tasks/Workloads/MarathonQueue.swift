import ForgeSupport

/// Marathon's launch queue (`queue.raml`).
struct MarathonQueue: Decodable {
  struct Item: Decodable {
    struct Owner: Decodable { var id: String }
    struct Delay: Decodable { var overdue: Bool? }
    struct Summary: Decodable {
      var lastUnusedOfferAt: String?
      var rejectSummaryLastOffers: [Rejection]?
    }
    struct Rejection: Decodable {
      var reason: String
      @Marathon.Count var declined: Int
    }
    var app, pod: Owner?
    @Marathon.Count var count: Int
    var since: String?
    var delay: Delay?
    var processedOffersSummary: Summary?

    /// The cases of `NoOfferMatchReason.scala`.
    private static let meanings = [
      "UnfulfilledRole": "no resources for its role",
      "UnfulfilledConstraint": "a constraint or a maintenance window rules it out",
      "NoCorrespondingReservationFound": "its volume is elsewhere",
      "AgentMaintenance": "the agent is in maintenance",
      "InsufficientCpus": "not enough CPUs", "InsufficientMemory": "not enough memory",
      "InsufficientDisk": "not enough disk space", "InsufficientGpus": "not enough GPUs",
      "InsufficientPorts": "its ports are not free",
      "DeclinedScarceResources": "the agent is kept for tasks with GPUs",
    ]

    var reason: String? {
      guard delay?.overdue != false else { return "its launch is delayed, because its tasks fail" }
      // Marathon keeps refusals through launches and new versions (`TaskLauncherActor.scala`).
      guard let refused = Marathon.milliseconds(processedOffersSummary?.lastUnusedOfferAt),
        refused >= Marathon.milliseconds(since) ?? refused
      else { return nil }
      let declined = (processedOffersSummary?.rejectSummaryLastOffers ?? []).filter {
        $0.declined > 0
      }
      let texts = declined.prefix(Self.meanings.count).map { rejection in
        let name = rejection.reason.excerpt
        return (Self.meanings[name].map { "\($0) (\(name))" } ?? name)
          + " on \(rejection.declined.of("agent"))"
      }
      return texts.isEmpty ? nil : texts.joined(separator: ", ")
    }
  }

  var queue: [Item]?

  /// The waiting replicas, by the ID of their app or pod.
  var waiting: [String?: Workload.Queue] {
    Dictionary(grouping: (queue ?? []).filter { $0.count > 0 }) { ($0.app ?? $0.pod)?.id }
      .mapValues { items in
        Workload.Queue(
          count: items.map(\.count).reduce(0, +),
          since: items.compactMap { Marathon.seconds($0.since) }.min(),
          reason: items.lazy.compactMap(\.reason).first,
          isDelayed: items.contains { $0.delay?.overdue == false })
      }
  }
}
