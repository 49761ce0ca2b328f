import ForgeModel
import ForgeSupport
import FoundationEssentials

/// The parts that Marathon's listings of apps and of pods share.
enum Marathon {
  typealias Count = InRange<NodeNumbers.Tasks>
  typealias Port = InRange<NodeNumbers.Port>
  typealias Amount = InRange<NodeNumbers.Resource>

  struct Volume: Decodable {
    struct Persistent: Decodable {}
    var persistent: Persistent?
  }

  struct LocalVolume: Decodable { var persistenceId: String }

  struct Strategy: Decodable {
    var minimumHealthCapacity: Double?
    var maximumOverCapacity: Double?

    var share: Double { min(1, max(0, minimumHealthCapacity ?? 1)) }
  }

  struct HealthCheck: Decodable {
    var `protocol`: String?
    var gracePeriodSeconds, intervalSeconds: Count?
    var maxConsecutiveFailures: Count?
  }

  static func checks(_ healthChecks: [HealthCheck]) -> Checks {
    var checks = Checks(health: healthChecks.count)
    let graces = healthChecks.compactMap { $0.gracePeriodSeconds.map { Int64($0.wrappedValue) } }
    checks.startTime = graces.reduce(checks.startTime, max)
    return checks
  }

  /// Returns the time in milliseconds since 1970, the precision of Marathon's versions.
  static func milliseconds(_ text: String?) -> Int64? {
    let style = Date.ISO8601FormatStyle(includingFractionalSeconds: true)
    guard let date = text.flatMap({ try? style.parse($0) }) else { return nil }
    return Int64(exactly: (date.timeIntervalSince1970 * 1000 + 0.01).rounded(.down))
  }

  static func seconds(_ text: String?) -> Int64? { milliseconds(text).map { $0 / 1000 } }
}

/// An app as Marathon lists it (`app.raml`, `task.raml`).
struct MarathonApp: Decodable {
  struct Container: Decodable {
    var type: String?
    var volumes: [Marathon.Volume]?
    var portMappings: [PortDefinition]?
  }

  struct PortDefinition: Decodable {
    var name: String?
    var port, hostPort, containerPort: Marathon.Port?
  }

  struct ReadinessCheck: Decodable {
    var `protocol`, path, portName: String?
    var httpStatusCodesForReady: Set<Int>?
  }

  struct VersionInfo: Decodable { var lastConfigChangeAt: String? }
  struct Failure: Decodable { var taskId, state, message, timestamp, version: String? }

  struct Labels: Decodable {
    enum CodingKeys: String, CodingKey {
      case api = "DCOS_COMMONS_API_VERSION", service = "DCOS_SERVICE_NAME"
      case framework = "DCOS_PACKAGE_FRAMEWORK_NAME", portIndex = "DCOS_SERVICE_PORT_INDEX"
    }
    var api, service, framework, portIndex: String?
  }

  var id: String
  @Marathon.Count var instances: Int
  var cpus, mem, disk, gpus: Marathon.Amount?
  var acceptedResourceRoles: [String]?
  var constraints: [[String]]?
  var container: Container?
  var portDefinitions: [PortDefinition]?
  var requirePorts: Bool?
  var healthChecks: [Marathon.HealthCheck]?
  var readinessChecks: [ReadinessCheck]?
  var upgradeStrategy: Marathon.Strategy?
  var labels: Labels?
  var versionInfo: VersionInfo?
  var lastTaskFailure: Failure?
  var tasks: [Task]?

  var workload: Workload {
    let (checks, changed) = (checks, Marathon.milliseconds(versionInfo?.lastConfigChangeAt))
    func isOld(_ version: String?) -> Bool {
      Marathon.milliseconds(version).map { $0 < changed ?? $0 } ?? false
    }
    let members = (tasks ?? []).map { $0.member(checks: isOld($0.version) ? nil : checks) }
    var app = Workload(.app, id, wanted: instances, members: members)
    app.checks = checks
    app.hasVolumes =
      container?.volumes?.contains { $0.persistent != nil } == true
      || members.contains { !$0.volumes.isEmpty }
    app.usesDocker = container?.type == "DOCKER"
    app.demand = demand
    app.minimumHealthCapacity = upgradeStrategy?.share ?? 1
    app.allowsOverlap = upgradeStrategy?.maximumOverCapacity != 0
    // The other states tell of the agent. A kill is recorded only if a health check caused it.
    if let failure = lastTaskFailure, !isOld(failure.version),
      ["TASK_FAILED", "TASK_ERROR", "TASK_KILLED"].contains(failure.state)
    {
      app.lastFailure = .init(
        task: failure.taskId ?? "", time: Marathon.seconds(failure.timestamp),
        message: (failure.message ?? "").shortened(to: 160).escaped)
    }
    return app
  }

  var checks: Checks {
    var checks = Marathon.checks(healthChecks ?? [])
    let own = (healthChecks ?? []).filter {
      ["HTTP", "HTTPS", "TCP"].contains($0.protocol ?? "HTTP")
    }
    checks.punishesRelaunch = own.contains { $0.maxConsecutiveFailures?.wrappedValue != 0 }
    checks.marathonInterval = own.map { Int64($0.intervalSeconds?.wrappedValue ?? 60) }.max()
    checks.readiness = (readinessChecks ?? []).compactMap { check in
      port(named: check.portName ?? "http-api").map {
        .init(
          isSecure: check.protocol == "HTTPS", port: $0, path: check.path ?? "/",
          readyCodes: check.httpStatusCodesForReady ?? [200])
      }
    }
    return checks
  }

  private func port(named name: String) -> Checks.Readiness.Port? {
    let mappings = container?.portMappings ?? []
    if let inner = mappings.first(where: { $0.name == name && $0.hostPort == nil }) {
      return inner.containerPort.map { .container($0.wrappedValue) }
    }
    let outer = mappings.isEmpty ? portDefinitions ?? [] : mappings.filter { $0.hostPort != nil }
    return outer.firstIndex { $0.name == name }.map { .host(index: $0) }
  }

  private var demand: Demand {
    let fixed =
      (container?.portMappings ?? []).map(\.hostPort)
      + (requirePorts == true ? portDefinitions ?? [] : []).map(\.port)
    let amounts = ["cpus": cpus, "mem": mem, "disk": disk, "gpus": gpus]
    return Demand(
      amounts: amounts.compactMapValues { $0?.wrappedValue },
      ports: fixed.compactMap { $0?.wrappedValue }.filter { $0 > 0 },
      roles: acceptedResourceRoles ?? ["*"],
      constraints: (constraints ?? []).map(Demand.Constraint.init))
  }

  struct Task: Decodable {
    struct Health: Decodable {
      var alive: Bool
      var lastSuccess, lastFailure: String?
    }
    struct Address: Decodable { var ipAddress: String? }

    var id, state: String
    var host, slaveId, stagedAt, startedAt, version: String?
    var ports: [Marathon.Port]?
    var ipAddresses: [Address]?
    var localVolumes: [Marathon.LocalVolume]?
    var healthCheckResults: [Health?]?

    /// Without `checks`, the task runs an old version, and only its results tell of its checks.
    func member(checks: Checks?) -> Workload.Member {
      // Results belong to the instance, so a relaunched task shows those of the one before it.
      let start = Marathon.milliseconds(startedAt)
      func isOwn(_ time: String?) -> Bool {
        Marathon.milliseconds(time).map { $0 >= start ?? $0 } ?? false
      }
      let results = (healthCheckResults ?? []).compactMap(\.self)
      // After a success of the task before it, Marathon also records the failures of a task that is
      // only starting.
      let isFailing = results.contains {
        !$0.alive && isOwn($0.lastFailure) && ($0.lastSuccess == nil || isOwn($0.lastSuccess))
      }
      let condition: Workload.Member.Condition =
        switch state {
        case "TASK_RUNNING": isFailing ? .failing : .ready
        // Marathon 1.6 and 1.7 show a resident task that has ended as staging, but without a time
        // (`TaskConversion.scala`).
        case "TASK_STAGING", "TASK_STARTING": stagedAt == nil ? .ended : .pending
        case "TASK_KILLING": .failing
        default: .ended
        }
      var member = Workload.Member(id: id, condition, on: host.flatMap { IPv4Address($0) })
      member.isRunning = state == "TASK_RUNNING"
      member.agentID = slaveId
      member.hostPorts = (ports ?? []).map(\.wrappedValue)
      member.containerAddress = ipAddresses?.first?.ipAddress.flatMap { IPv4Address($0) }
      member.started = start.map { $0 / 1000 } ?? Marathon.seconds(stagedAt)
      member.volumes = (localVolumes ?? []).map(\.persistenceId)
      member.oldVersion = checks == nil ? version : nil
      member.checks = checks ?? Checks(health: results.count)
      member.passedHealthChecks = results.count { $0.alive && isOwn($0.lastSuccess) }
      member.awaitsFirstCheck =
        checks?.marathonInterval != nil && results.count < checks?.health ?? 0
      member.hasOncePassed = results.contains { $0.lastSuccess != nil }
      return member
    }
  }
}
