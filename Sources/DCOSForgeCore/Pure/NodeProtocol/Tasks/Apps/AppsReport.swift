package import ForgeModel
import ForgeSupport
import FoundationEssentials

/// Marathon's apps and pods, from `app.raml`, `task.raml`, `podStatus.raml` and `queue.raml`.
package struct AppsReport: Hashable, QueryReport {
  package static let query = ClusterQuery.apps

  /// The apps and pods by ID, without those of a trial.
  package var apps: [MarathonApp]

  package init(_ report: NodeReport, from address: IPv4Address, on node: NodeName)
    throws(ForgeError)
  {
    func read<Value: Decodable>(_ kind: ClusterQuery.Request.Kind, as type: Value.Type)
      throws(ForgeError) -> Value
    {
      try report.answer(to: kind).answer(type, from: "Marathon", on: node)
    }
    let all =
      try read(.appStatus, as: Apps.self).apps.map(\.app)
      + (try read(.podStatus, as: [Pod].self)).map(\.app)
    let queue = Dictionary(grouping: try read(.queue, as: Queue.self).queue ?? []) {
      ($0.app ?? $0.pod)?.id
    }
    apps = all.filter { !$0.id.hasPrefix(TrialRequest.prefix) }.sorted { $0.id < $1.id }
    for index in apps.indices {
      let items = queue[apps[index].id, default: []].filter { $0.count > 0 }
      apps[index].queued = items.map(\.count).reduce(0, +)
      apps[index].waitReason = items.compactMap(\.reason).first
    }
    guard
      apps.allSatisfy({ app in
        app.id.hasPrefix("/") && MarathonApp.isPlain(app.id, allowing: "./-")
          && app.replicas.allSatisfy { MarathonApp.isPlain($0.id, allowing: "._-") }
      })
    else { throw .queryFailure(from: "Marathon", on: node, "an app or a task has a malformed ID") }
  }
}

private typealias Count = InRange<NodeNumbers.Tasks>
private typealias Port = InRange<NodeNumbers.Port>

private struct Volume: Decodable {
  struct Persistent: Decodable {}
  var persistent: Persistent?
}

private struct Strategy: Decodable {
  var minimumHealthCapacity: Double?

  var share: Double { min(1, max(0, minimumHealthCapacity ?? 1)) }
}

private struct Check: Decodable {}

private func isOnePerAgent(_ constraints: [[String]]) -> Bool {
  constraints.contains { words in
    ["hostname", "@hostname"].contains(words.first)
      && [["UNIQUE"], ["MAX_PER", "1"]].contains(Array(words.dropFirst()))
  }
}

private func time(_ text: String?) -> Double? {
  let style = Date.ISO8601FormatStyle(includingFractionalSeconds: true)
  return text.flatMap { try? style.parse($0) }?.timeIntervalSince1970
}

private struct Apps: Decodable {
  struct Entry: Decodable {
    struct Container: Decodable {
      var type: String?
      var volumes: [Volume]?
    }
    var id: String
    @Count var instances: Int
    var constraints: [[String]]?
    var container: Container?
    var healthChecks: [Check]?
    var upgradeStrategy: Strategy?
    var tasks: [Task]?

    var app: MarathonApp {
      let checks = healthChecks?.count ?? 0
      var app = MarathonApp(
        id: id, instances: instances, replicas: (tasks ?? []).map { $0.replica(checks: checks) })
      app.hasHealthChecks = checks > 0
      app.isResident = container?.volumes?.contains { $0.persistent != nil } ?? false
      app.usesDocker = container?.type == "DOCKER"
      app.isOnePerAgent = isOnePerAgent(constraints ?? [])
      app.minimumHealthCapacity = upgradeStrategy?.share ?? 1
      return app
    }
  }

  struct Task: Decodable {
    struct Health: Decodable {
      var alive: Bool
      var lastSuccess: String?
      var lastFailure: String?
    }
    var id: String
    var state: String
    var host: String?
    var slaveId: String?
    var ports: [Port]?
    var stagedAt: String?
    var startedAt: String?
    var healthCheckResults: [Health?]?

    func replica(checks: Int) -> MarathonApp.Replica {
      // Results belong to the instance, so a relaunched task shows those of the one before it.
      let start = time(startedAt)
      func isOwn(_ result: String?) -> Bool { time(result).map { $0 >= start ?? $0 } ?? false }
      let results = (healthCheckResults ?? []).compactMap(\.self)
      let passed = results.count { $0.alive && isOwn($0.lastSuccess) }
      // After a success of the task before it, Marathon grants no grace period, and so records the
      // failures of a task that is only starting (`HealthCheckActor.scala`).
      let isFailing = results.contains {
        !$0.alive && isOwn($0.lastFailure) && ($0.lastSuccess == nil || isOwn($0.lastSuccess))
      }
      let condition: MarathonApp.Replica.Condition =
        switch state {
        case "TASK_RUNNING" where isFailing: .failing
        case "TASK_RUNNING": passed >= checks ? .ready : .pending
        // Marathon 1.6 and 1.7 show a resident task that has ended as staging, but without a time
        // (`TaskConversion.scala`).
        case "TASK_STAGING", "TASK_STARTING": stagedAt == nil ? .ended : .pending
        case "TASK_KILLING": .failing
        default: .ended
        }
      var replica = MarathonApp.Replica(id: id, condition, on: host.flatMap { IPv4Address($0) })
      replica.isRunning = state == "TASK_RUNNING"
      replica.agentID = slaveId
      replica.hostPorts = (ports ?? []).map(\.wrappedValue)
      replica.started = start.map { Int64($0) }
      return replica
    }
  }

  var apps: [Entry]
}

private struct Pod: Decodable {
  struct Spec: Decodable {
    struct Scaling: Decodable { var instances: Count? }
    struct Container: Decodable { var healthCheck: Check? }
    struct Scheduling: Decodable {
      struct Placement: Decodable { var constraints: [Constraint]? }
      struct Constraint: Decodable {
        var fieldName: String
        var `operator`: String
        var value: String?
      }
      var placement: Placement?
      var upgrade: Strategy?
    }
    var scaling: Scaling?
    var scheduling: Scheduling?
    var containers: [Container]?
    var volumes: [Volume]?
  }

  struct Instance: Decodable {
    struct Container: Decodable {
      struct Condition: Decodable {
        var value: String?
        var reason: String?
      }
      struct Endpoint: Decodable { var allocatedHostPort: Port? }
      var status: String?
      var containerId: String?
      var conditions: [Condition]?
      var endpoints: [Endpoint]?
    }
    var id: String
    var status: String
    var statusSince: String?
    var agentId: String?
    var agentHostname: String?
    var containers: [Container]?

    /// The states are those of `PodStatusConversion.scala`.
    var replica: MarathonApp.Replica {
      let containers = containers ?? []
      let states = Set(containers.map(\.status))
      let conditions = containers.flatMap { $0.conditions ?? [] }
      let isFailing = conditions.contains {
        $0.value == "false" && $0.reason == "health-reported-by-mesos"
      }
      let condition: MarathonApp.Replica.Condition =
        switch status {
        case "STABLE": .ready
        case "STAGING": .pending
        case "DEGRADED" where !states.contains("TASK_UNREACHABLE"): isFailing ? .failing : .pending
        default: states.contains("TASK_KILLING") ? .failing : .ended
        }
      var replica = MarathonApp.Replica(
        id: id, condition, on: agentHostname.flatMap { IPv4Address($0) })
      replica.launch = containers.compactMap(\.containerId).min() ?? id
      replica.isRunning = condition != .ended && states.contains("TASK_RUNNING")
      replica.agentID = agentId
      replica.hostPorts = containers.flatMap { $0.endpoints ?? [] }
        .compactMap(\.allocatedHostPort?.wrappedValue)
      replica.started = replica.isRunning ? time(statusSince).map { Int64($0) } : nil
      return replica
    }
  }

  var id: String
  var spec: Spec
  var instances: [Instance]?

  var app: MarathonApp {
    var app = MarathonApp(
      id: id, instances: spec.scaling?.instances?.wrappedValue ?? 1,
      replicas: (instances ?? []).map(\.replica))
    app.isPod = true
    app.hasHealthChecks = spec.containers?.contains { $0.healthCheck != nil } ?? false
    app.isResident = spec.volumes?.contains { $0.persistent != nil } ?? false
    app.isOnePerAgent = isOnePerAgent(
      (spec.scheduling?.placement?.constraints ?? []).map {
        [$0.fieldName, $0.operator, $0.value].compactMap(\.self)
      })
    app.minimumHealthCapacity = spec.scheduling?.upgrade?.share ?? 1
    return app
  }
}

private struct Queue: Decodable {
  struct Item: Decodable {
    struct Owner: Decodable { var id: String }
    struct Delay: Decodable { var overdue: Bool? }
    struct Summary: Decodable { var rejectSummaryLastOffers: [Rejection]? }
    struct Rejection: Decodable {
      var reason: String
      @Count var declined: Int
    }
    var app: Owner?
    var pod: Owner?
    @Count var count: Int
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
}
