import ForgeDCOS
import ForgeModel
import ForgeNodeProtocol
import ForgePorts
import ForgeSupport
import FoundationEssentials

/// Marathon's listings of its apps, pods and launch queue.
extension SimulatedWorld {
  /// Marathon's default interval between health checks.
  private static let checkInterval = Duration.seconds(60)

  private static let version = "2023-02-01T00:00:00.000Z"
  private static let oldVersion = "2023-01-01T00:00:00.000Z"

  func appListing(_ kind: ClusterQuery.Request.Kind, _ url: String, _ master: SimulatedNode)
    -> HTTPResult
  {
    if faults.contains(.componentFails(master.name, .marathon)) { return Self.refused(url) }
    guard getMaster(through: master).isGood else { return HTTPResult(http: 503, url: url) }
    let apps = marathon.replicated.filter { $0.value.owner == .marathon }.sorted { $0.key < $1.key }
    let residents = marathon.residents.values.sorted { $0.name < $1.name }
    let text =
      switch kind {
      case .podStatus: apps.filter(\.value.isPod).map(podEntry).list
      case .queue: #"{"queue":\#(apps.compactMap(queueEntry).list)}"#
      default:
        #"{"apps":\#((apps.filter { !$0.value.isPod }.map(appEntry) + residents.map(entry)).list)}"#
      }
    return HTTPResult(url: url, text: text)
  }

  private func time(_ moment: Moment) -> String {
    let milliseconds = VirtualClock.calendarStart + moment.sinceStart.wholeMilliseconds
    return Date(timeIntervalSince1970: Double(milliseconds) / 1000)
      .formatted(Date.ISO8601FormatStyle(includingFractionalSeconds: true))
  }

  /// Returns whether Marathon has a good result. Failures in the grace period leave none.
  private func isHealthy(_ replica: SimulatedApp.Replica, of app: SimulatedApp) -> Bool {
    guard now.since(replica.started) >= app.startup else { return false }
    return app.check == .mesos
      || app.check == .marathon && runs(replica)
        && now.since(ensemble.mesosElected) >= Self.checkInterval
  }

  private func appEntry(_ name: String, _ app: SimulatedApp) -> String {
    let tasks = app.replicas.filter { !$0.isWiped }.map { replica in
      let head =
        #"{"id":"\#(name).\#(replica.launch)","host":"\#(replica.address)","#
        + #""version":"\#(replica.isOld ? Self.oldVersion : Self.version)","#
      guard !replica.awaitsVolume else {
        let isRemembered = app.rememberedEnds.contains {
          now.since($0) < SimulatedApp.checkInterval
        }
        let result =
          isRemembered ? #"{"alive":true,"lastSuccess":"\#(time(replica.started))"}"# : ""
        return head + #""state":"TASK_STAGING","healthCheckResults":[\#(result)]}"#
      }
      // A relaunched task inherits the last result of the one before it.
      let success = isHealthy(replica, of: app) ? now : replica.started.advanced(by: .seconds(-5))
      let hasResult = isHealthy(replica, of: app) || app.check == .mesos || replica.inheritsHealth
      let result = hasResult ? #"{"alive":true,"lastSuccess":"\#(time(success))"}"# : ""
      return head + """
        "state":"TASK_RUNNING","ports":[\(SimulatedApp.port + replica.launch)],\
        "stagedAt":"\(time(replica.started))","startedAt":"\(time(replica.started))",\
        "healthCheckResults":[\(result)]}
        """
    }
    let check =
      switch app.check {
      case .none: #""healthChecks":[]"#
      case .mesos: #""healthChecks":[{"protocol":"MESOS_HTTP"}]"#
      case .marathon: #""healthChecks":[{"protocol":"HTTP","intervalSeconds":10}]"#
      case .readiness: #""readinessChecks":[{"portName":"web"}],"portDefinitions":[{"name":"web"}]"#
      }
    let service = marathon.replicated.first { $0.value.owner == .framework(scheduler: name) }?.key
    let labels = service.map { #""DCOS_COMMONS_API_VERSION":"v1","DCOS_SERVICE_NAME":"\#($0)""# }
    let constraints = constraints(of: app).map { $0.map { #""\#($0)""# }.list }
    return """
      {"id":"/\(name)","instances":\(app.instances),"cpus":0.1,"constraints":\(constraints.list),\
      "labels":{\(labels ?? "")},"versionInfo":{"lastConfigChangeAt":"\(Self.version)"},\
      \(check),\(lastFailure(name, app))\
      "container":{"type":"\(app.usesDocker ? "DOCKER" : "MESOS")",\
      "volumes":[\(app.isResident ? #"{"persistent":{}}"# : "")]},\
      "upgradeStrategy":{"minimumHealthCapacity":\(app.minimumHealthCapacity),\
      "maximumOverCapacity":\(app.allowsOverlap ? 1 : 0)},\
      "tasks":\(tasks.list)}
      """
  }

  private func constraints(of app: SimulatedApp) -> [[String]] {
    let hosts = app.agents.map { $0.sorted().map(\.description).joined(separator: "|") }
    return (app.isOnePerAgent ? [["hostname", "UNIQUE", ""]] : [])
      + (hosts.map { [["hostname", "LIKE", $0]] } ?? [])
  }

  private func lastFailure(_ name: String, _ app: SimulatedApp) -> String {
    let crash = (launch: Int(now.sinceStart.wholeSeconds / 10), at: now)
    guard let (launch, moment) = app.failsToStart ? crash : app.lastHealthKill else { return "" }
    let message = app.failsToStart ? "Command exited with status 1" : "health check failed"
    return """
      "lastTaskFailure":{"taskId":"\(name).\(launch)","timestamp":"\(time(moment))",\
      "state":"TASK_\(app.failsToStart ? "FAILED" : "KILLED")","message":"\(message)"},
      """
  }

  private func entry(_ app: ResidentApp) -> String {
    let task = """
      {"id":"\(app.launchID)","host":"\(app.host)","slaveId":"\(app.agentID)",\
      "state":"TASK_\(app.state == .running ? "RUNNING" : "KILLED")",\
      "localVolumes":[{"persistenceId":"\(app.volume)"}]}
      """
    return """
      {"id":"/\(app.name)","instances":1,"container":{"volumes":[{"persistent":{}}]},\
      "tasks":[\(app.state == .released ? "" : task)]}
      """
  }

  private func podEntry(_ name: String, _ app: SimulatedApp) -> String {
    let hasCheck = app.check == .mesos || app.check == .marathon
    let instances = app.replicas.map { replica in
      let isStable = !hasCheck || isHealthy(replica, of: app)
      let status = replica.awaitsVolume ? "TERMINAL" : isStable ? "STABLE" : "DEGRADED"
      return """
        {"id":"\(name).\(replica.launch)","status":"\(status)",\
        "statusSince":"\(time(replica.started))","agentHostname":"\(replica.address)",\
        "containers":[{"status":"\(replica.awaitsVolume ? "TASK_KILLED" : "TASK_RUNNING")",\
        "endpoints":[{"allocatedHostPort":\(SimulatedApp.port + replica.launch)}]}]}
        """
    }
    let constraints = constraints(of: app).map {
      #"{"fieldName":"\#($0[0])","operator":"\#($0[1])","value":"\#($0[2])"}"#
    }
    return """
      {"id":"/\(name)","instances":\(instances.list),"spec":{\
      "scaling":{"instances":\(app.instances)},\
      "containers":[{\(hasCheck ? #""healthCheck":{},"# : "")"resources":{"cpus":0.1}}],\
      "volumes":[\(app.isResident ? #"{"persistent":{}}"# : "")],\
      "scheduling":{"placement":{"constraints":\(constraints.list)},\
      "upgrade":{"minimumHealthCapacity":\(app.minimumHealthCapacity)}}}}
      """
  }

  private func queueEntry(_ name: String, _ app: SimulatedApp) -> String? {
    guard app.missingCount > 0 else { return nil }
    let refused = app.refusals.map { #""lastUnusedOfferAt":"\#(time($0.at))","# } ?? ""
    let steps = (app.refusals?.reasons ?? []).gathered(by: \.self).map {
      #"{"reason":"\#($0[0])","declined":\#($0.count)}"#
    }
    return """
      {"\(app.isPod ? "pod" : "app")":{"id":"/\(name)"},"count":\(app.missingCount),\
      "since":"\(time(app.queuedSince ?? now))","delay":{"overdue":\(!app.failsToStart)},\
      "processedOffersSummary":{\(refused)"rejectSummaryLastOffers":\(steps.list)}}
      """
  }
}

extension [String] {
  var list: String { "[\(joined(separator: ","))]" }
}
