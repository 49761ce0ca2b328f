import ForgeDCOS
import ForgeModel
import ForgeNodeProtocol
import FoundationEssentials

extension QueryRequest: SimulatedTask {
  func simulate(_ run: TaskRun) async throws(ForgeError) -> CommandResult {
    try await run.query { world, node in world.answer(Report.query, at: address, node) }
  }
}

extension SimulatedWorld {
  private struct Answer: Hashable {
    var kind: ClusterQuery.Request.Kind
    var reading: HTTPResult
  }

  fileprivate func answer(_ question: ClusterQuery, at address: IPv4Address, _ asker: SimulatedNode)
    -> CommandResult
  {
    var node = asker
    if question == .agentState, asker.installedRole == .master {
      guard let agent = disk(at: address).flatMap({ machines[$0] }),
        reaches(from: asker, to: agent, port: 5051)
      else {
        return .printed(ClusterQuery.text([(.agent, HTTPResult(status: 28, http: 0, url: ""))]))
      }
      node = agent
    }
    let answers = question.requests.map { request in
      let url = "http://\(node.address?.description ?? ""):\(request.port)\(request.path)"
      return Answer(kind: request.kind, reading: answer(to: request.kind, url, node))
    }
    return printed(answers) { ClusterQuery.text($0.map { ($0.kind, $0.reading) }) }
  }

  private func answer(
    to kind: ClusterQuery.Request.Kind, _ url: String, _ node: SimulatedNode
  ) -> HTTPResult {
    if kind == .agent { return agent(url, node) }
    guard node.installedRole == .master, node.runsZooKeeper, ensemble.firstComplete != nil else {
      return HTTPResult(status: 7, http: 0, url: url, error: "Connection refused")
    }
    guard let leader = ensemble.mesosLeader else { return HTTPResult(http: 503, url: url) }
    switch kind {
    case .summary:
      return mesos("/master/state-summary", through: node) { leader, isRecovered in
        (200, isRecovered ? summary(leader) : #"{"slaves":[],"frameworks":[]}"#)
      }
    case .master: return getMaster(through: node)
    case .hosts:
      let hosts = ensemble.members.map { #"{"host":"master.mesos.","ip":"\#($0)"}"# }
      return HTTPResult(url: url, text: "[\(hosts.joined(separator: ","))]")
    case .maintenance:
      return api(through: node) { _ in
        (200, #"{"get_maintenance_schedule":{"schedule":\#(ensemble.windows)}}"#)
      }
    case .appStatus, .podStatus, .queue: return appListing(kind, url, node)
    case .quota, .weights:
      return api(through: node) { _ in (200, #"{"get_weights":{}}"#) }
    case .deployments: return deployments(url, node)
    case .jobRuns: return jobListing(url, node)
    case .apps, .pods, .groups, .jobs: return definitions(kind, url, node)
    case .agent: return agent(url, node)
    case .marathon:
      return HTTPResult(
        url: url,
        text: #"{"name":"marathon","elected":true,"leader":"\#(leader):8080","version":"1.6.392"}"#)
    }
  }

  private func deployments(_ url: String, _ node: SimulatedNode) -> HTTPResult {
    if faults.contains(.componentFails(node.name, .marathon)) { return Self.refused(url) }
    for case .deploys(let app) in faults {
      return HTTPResult(url: url, text: #"[{"id":"1","affectedApps":["\#(app)"]}]"#)
    }
    return HTTPResult(url: url, text: "[]")
  }

  private func definitions(
    _ kind: ClusterQuery.Request.Kind, _ url: String, _ node: SimulatedNode
  ) -> HTTPResult {
    if faults.contains(.componentFails(node.name, kind == .jobs ? .jobs : .marathon)) {
      return Self.refused(url)
    }
    let body: String =
      switch kind {
      case .apps: #"{"apps":[{"id":"/web","cmd":"sleep 86400","tasksRunning":1}]}"#
      case .groups: #"{"id":"/","groups":[]}"#
      default: "[]"
      }
    return HTTPResult(url: url, text: Data(body.utf8).base64EncodedString())
  }

  func runsMesosAgent(_ node: SimulatedNode) -> Bool {
    node.installedRole?.isAgent == true && node.isListening && !node.isHalfUpgraded && !node.isHeld
      && !faults.contains(.componentFails(node.name, .mesosAgent))
      && !node.attributes.isIncompatible
  }

  private func agent(_ url: String, _ node: SimulatedNode) -> HTTPResult {
    // An agent responds even if it is not registered with a master.
    guard let address = node.address, runsMesosAgent(node) else { return Self.refused(url) }
    let id = node.hasRegistered ? agentID(address) : ""
    let task =
      isEmptied(address) || marathon.idleAgents.contains(address)
      ? "" : #"{"id":"task-\#(node.taskNumber)-of-\#(node.name)","state":"TASK_RUNNING"}"#
    let replicas = marathon.replicated.flatMap { name, app in
      app.replicas.filter { $0.address == address && runs($0) && !hasFinished($0, of: app) }.map {
        #"{"id":"\#(name).\#($0.launch)","name":"\#(name)","state":"TASK_RUNNING"}"#
      }
    }.sorted()
    return HTTPResult(
      url: url,
      text: #"{"id":"\#(id)","frameworks":["#
        + #"{"name":"batch","executors":[{"tasks":[\#(task)]}]},"#
        + #"{"name":"marathon","executors":[{"tasks":[\#(replicas.joined(separator: ","))]}]}],"#
        + #""start_time":\#(Self.agentStartTime),"#
        + #""flags":{"attributes":"\#(node.attributes.running.configured)","#
        + #""reconfiguration_policy":"additive"},"#
        + reservedResources(of: node.name) + "}")
  }

  /// Returns the JSON member that lists an agent's persistent volumes, on the agent and the leader.
  func reservedResources(of agent: NodeName?, listedAs id: String? = nil) -> String {
    let volumes = persistentVolumes(on: agent, listedAs: id).map {
      #"{"name":"disk","disk":{"persistence":{"id":"\#($0)"}}}"#
    }
    return #""reserved_resources_full":{"db":[\#(volumes.joined(separator: ","))]}"#
  }

  private func summary(_ leader: IPv4Address) -> String {
    let agents = ensemble.registered.map { address in
      let isActive = !ensemble.drained.contains(address)
      return #"{"id":"\#(agentID(address))","hostname":"\#(address)","#
        + #""pid":"slave(1)@\#(address):5051","active":\#(isActive),"attributes":{}}"#
    }
    let isReplaced = faults.contains(.schedulerReplaced)
    let isAway = isReplaced || faults.contains(.schedulerDisconnected)
    let names = ["marathon", "metronome"] + (isReplaced ? ["marathon"] : [])
    let services =
      names.enumerated().map { index, name in
        #"{"id":"M-\#(leader)-000\#(index)","name":"\#(name)","hostname":"\#(leader)","#
          + #""active":\#(index > 0 || !isAway),"#
          + #""used_resources":{"cpus":0,"mem":0,"disk":0},"#
          + #""TASK_RUNNING":\#(name == "metronome" ? runningJobCount : 0)}"#
      } + otherFrameworks
    return
      #"{"hostname":"\#(leader)","cluster":"simulated","#
      + #""slaves":[\#(agents.joined(separator: ","))],"#
      + #""frameworks":[\#(services.joined(separator: ","))]}"#
  }
}
