import ForgeDCOS
import ForgeModel
import ForgeNodeProtocol
import ForgePorts
import ForgeSupport

/// What Mesos and Metronome say of jobs and other frameworks, and what workloads answer themselves.
extension SimulatedWorld {
  private var others: [(key: String, value: SimulatedApp)] {
    marathon.replicated.filter { $0.value.owner != .marathon }.sorted { $0.key < $1.key }
  }

  private func activeRuns(of job: SimulatedApp) -> [SimulatedApp.Replica] {
    job.replicas.filter { runs($0) && !hasFinished($0, of: job) }
  }

  private var jobs: [(key: String, value: SimulatedApp)] {
    others.filter { if case .metronome = $0.value.owner { true } else { false } }
  }

  var runningJobCount: Int { jobs.flatMap { activeRuns(of: $0.value) }.count }

  /// The entries of the services' frameworks in Mesos's summary.
  var otherFrameworks: [String] {
    others.compactMap { name, app in
      guard case .framework = app.owner else { return nil }
      return #"{"id":"F-\#(name)","name":"\#(name)","active":\#(hasScheduler(app))}"#
    }
  }

  func jobListing(_ url: String, _ master: SimulatedNode) -> HTTPResult {
    if faults.contains(.componentFails(master.name, .jobs)) { return Self.refused(url) }
    let entries = jobs.map { name, job in
      #"{"id":"\#(name)","activeRuns":\#(activeRuns(of: job).map { _ in "{}" }.list)}"#
    }
    return HTTPResult(url: url, text: entries.list)
  }

  fileprivate func taskListing(leader: IPv4Address) -> String {
    let tasks = others.flatMap { name, app in
      if case .metronome = app.owner {
        return activeRuns(of: app).map {
          task("\(name)_run.\($0.launch)", $0, of: app, in: "M-\(leader)-0001")
        }
      }
      return app.replicas.map { task("\(name).\($0.launch)", $0, of: app, in: "F-\(name)") }
    }
    return #"{"get_tasks":{"tasks":\#(tasks.list)}}"#
  }

  private func task(
    _ id: String, _ replica: SimulatedApp.Replica, of app: SimulatedApp, in framework: String
  ) -> String {
    func seconds(_ moment: Moment) -> Int64 {
      (VirtualClock.calendarStart + moment.sinceStart.wholeMilliseconds) / 1000
    }
    let isService = framework.hasPrefix("F-")
    // As in Cassandra, a service with plans has no check that Mesos knows of.
    let hasCheck = isService && app.check == .mesos
    let code = now.since(replica.started) >= app.startup ? 0 : 1
    let check = hasCheck ? #","check_status":{"command":{"exit_code":\#(code)}}"# : ""
    let end = #",{"timestamp":\#(seconds(replica.ends ?? now)),"reason":"REASON_AGENT_DRAINING"}"#
    let volume = app.isResident ? #"{"name":"disk","disk":{"persistence":{"id":"v"}}},"# : ""
    let span = #"{"begin":\#(SimulatedApp.port + replica.launch)}"#
    let port = #"{"name":"ports","ranges":{"range":[\#(span)]}}"#
    return """
      {"task_id":{"value":"\(id)"},"framework_id":{"value":"\(framework)"},\
      "name":"node-\(replica.launch)-server","agent_id":{"value":"\(agentID(replica.address))"},\
      "state":"TASK_\(replica.awaitsVolume ? "KILLED" : "RUNNING")",\
      "resources":[\(isService ? volume + port : "")],"statuses":[\
      {"timestamp":\(seconds(replica.started))\(check)}\(replica.awaitsVolume ? end : "")]}
      """
  }

  /// Answers a request for a scheduler's plan or for a replica's readiness. No old version of an
  /// app is kept.
  fileprivate func get(_ url: String, from master: SimulatedNode) -> HTTPResult {
    if url.contains("/versions/") { return HTTPResult(http: 404, url: url) }
    for (name, app) in marathon.replicated {
      for replica in app.replicas {
        let target = NodePort(replica.address, SimulatedApp.port + replica.launch)
        guard url.hasPrefix("http://\(target.address):\(target.port)/"),
          accepts(target, from: master)
        else { continue }
        let service = others.first { $0.value.owner == .framework(scheduler: name) }?.value
        guard let service, url.hasSuffix("/v1/plans/recovery") else {
          return HTTPResult(http: serves(replica, of: app) ? 200 : 503, url: url)
        }
        let steps = service.replicas.filter { runs($0) && !serves($0, of: service) }.map {
          #"{"name":"node-\#($0.launch):[server]","status":"STARTED"}"#
        }
        return HTTPResult(
          http: servingCount(of: service) < service.instances ? 202 : 200, url: url,
          text: #"{"phases":[{"steps":\#(steps.list)}]}"#)
      }
    }
    return Self.refused(url)
  }
}

extension FrameworkTasksRequest: SimulatedTask {
  func simulate(_ run: TaskRun) async throws(ForgeError) -> CommandResult {
    try await run.query { world, node in
      .printed(
        FrameworkTasks.text(world.api(through: node) { (200, world.taskListing(leader: $0)) }))
    }
  }
}

extension GetRequest: SimulatedTask {
  func simulate(_ run: TaskRun) async throws(ForgeError) -> CommandResult {
    try await run.query { world, node in .printed(Self.text(urls.map { world.get($0, from: node) }))
    }
  }
}
