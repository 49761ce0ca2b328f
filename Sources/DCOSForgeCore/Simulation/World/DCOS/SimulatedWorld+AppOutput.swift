import ForgeDCOS
import ForgeNodeProtocol
import ForgePorts
import ForgeSupport
import FoundationEssentials

/// Marathon's listings of its apps, pods and launch queue.
extension SimulatedWorld {
  /// Marathon's default interval between health checks.
  private static let checkInterval = Duration.seconds(60)

  func appListing(_ kind: ClusterQuery.Request.Kind, _ url: String, _ master: SimulatedNode)
    -> HTTPResult
  {
    if faults.contains(.componentFails(master.name, .marathon)) { return Self.refused(url) }
    guard getMaster(through: master).isGood else { return HTTPResult(http: 503, url: url) }
    let apps = marathon.replicated.sorted { $0.key < $1.key }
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
    let tasks = app.replicas.map { replica in
      let head = #"{"id":"\#(name).\#(replica.launch)","host":"\#(replica.address)","#
      guard !replica.awaitsVolume else { return head + #""state":"TASK_STAGING"}"# }
      // A relaunched task inherits the last result of the one before it.
      let success = isHealthy(replica, of: app) ? now : replica.started.advanced(by: .seconds(-5))
      let hasResult = isHealthy(replica, of: app) || app.check == .mesos
      let result = hasResult ? #"{"alive":true,"lastSuccess":"\#(time(success))"}"# : ""
      return head + """
        "state":"TASK_RUNNING","ports":[\(SimulatedApp.port + replica.launch)],\
        "stagedAt":"\(time(replica.started))","startedAt":"\(time(replica.started))",\
        "healthCheckResults":[\(result)]}
        """
    }
    return """
      {"id":"/\(name)","instances":\(app.instances),\
      "constraints":[\(app.isOnePerAgent ? #"["hostname","UNIQUE"]"# : "")],\
      "container":{"type":"\(app.usesDocker ? "DOCKER" : "MESOS")",\
      "volumes":[\(app.isResident ? #"{"persistent":{}}"# : "")]},\
      "healthChecks":[\(app.check == .none ? "" : "{}")],\
      "upgradeStrategy":{"minimumHealthCapacity":\(app.minimumHealthCapacity)},\
      "tasks":\(tasks.list)}
      """
  }

  private func entry(_ app: ResidentApp) -> String {
    let state = app.state == .running ? "TASK_RUNNING" : "TASK_KILLED"
    return """
      {"id":"/\(app.name)","instances":1,"container":{"volumes":[{"persistent":{}}]},\
      "tasks":[{"id":"\(app.launchID)","host":"\(app.host)","state":"\(state)"}]}
      """
  }

  private func podEntry(_ name: String, _ app: SimulatedApp) -> String {
    let instances = app.replicas.map { replica in
      let isStable = app.check == .none || isHealthy(replica, of: app)
      let status = replica.awaitsVolume ? "TERMINAL" : isStable ? "STABLE" : "DEGRADED"
      return """
        {"id":"\(name).\(replica.launch)","status":"\(status)",\
        "statusSince":"\(time(replica.started))","agentHostname":"\(replica.address)",\
        "containers":[{"status":"\(replica.awaitsVolume ? "TASK_KILLED" : "TASK_RUNNING")",\
        "endpoints":[{"allocatedHostPort":\(SimulatedApp.port + replica.launch)}]}]}
        """
    }
    let constraint = app.isOnePerAgent ? #"{"fieldName":"hostname","operator":"UNIQUE"}"# : ""
    return """
      {"id":"/\(name)","instances":\(instances.list),"spec":{\
      "scaling":{"instances":\(app.instances)},\
      "containers":[{\(app.check == .none ? "" : #""healthCheck":{}"#)}],\
      "volumes":[\(app.isResident ? #"{"persistent":{}}"# : "")],\
      "scheduling":{"placement":{"constraints":[\(constraint)]},\
      "upgrade":{"minimumHealthCapacity":\(app.minimumHealthCapacity)}}}}
      """
  }

  private func queueEntry(_ name: String, _ app: SimulatedApp) -> String? {
    let count = app.instances - app.replicas.count { !$0.awaitsVolume }
    guard count > 0 else { return nil }
    let reasons = offeringAgents.compactMap { rejection(of: $0, by: app) }.sorted()
    let steps = reasons.gathered(by: \.self).map {
      #"{"reason":"\#($0[0])","declined":\#($0.count)}"#
    }
    return """
      {"\(app.isPod ? "pod" : "app")":{"id":"/\(name)"},"count":\(count),"delay":{"overdue":true},\
      "processedOffersSummary":{"rejectSummaryLastOffers":\(steps.list)}}
      """
  }
}

extension [String] {
  fileprivate var list: String { "[\(joined(separator: ","))]" }
}
