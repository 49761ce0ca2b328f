import Testing

@testable import ForgeDCOS
@testable import ForgeHealth
@testable import ForgeModel
@testable import ForgeNodeProtocol

/// The health reports of a healthy cluster, for tests to introduce failures into.
struct HealthSample {
  var nodes = Samples.spec.nodes
  var version: DCOSVersion
  var seen: [NodeName: NodeObservation] = [:]

  init(masters: Int = 3, version: DCOSVersion = DCOSVersion(1, 11, 2)) {
    self.version = version
    nodes = nodes.filter { $0.role != .master || $0.name.description <= "lxzk0\(masters)" }
    for node in nodes {
      let leads = node.name.description == "lxzk01"
      seen[node.name] = NodeObservation(
        machine: .domain(.running),
        reading: Self.read(Self.output(node, version, leads: leads, alone: masters == 1), node),
        exchange: .init(began: 0, sent: 1000, received: 3000))
    }
  }

  static func read(
    _ output: CommandResult, _ node: NodeSpec
  ) -> Result<HealthReport, ForgeError> {
    Result { try HealthReport(output, on: node.name) }
      .mapError { $0 as? ForgeError ?? ForgeError(.internalFault, "\($0)") }
  }

  /// Returns the output of the health script on a healthy node.
  static func output(
    _ node: NodeSpec, _ version: DCOSVersion, leads: Bool, alone: Bool = false
  ) -> CommandResult {
    let docker = "Id=docker.service\nLoadState=loaded\nActiveState=active\nSubState=running\n"
    let units =
      [docker]
      + DCOSUnit.list(for: node.role, version).map { unit in
        let state =
          unit.duty == .always
          ? "ActiveState=active\nSubState=running" : "ActiveState=inactive\nSubState=dead"
        return "Id=\(unit.name)\nLoadState=loaded\n\(state)\nExecMainStatus=0\n"
      }
    var lines = NodeReport.line(
      "installation",
      InstallationRecord(state: "installed", roles: node.role.installerArgument ?? ""))
    func add(_ kind: String, _ text: String) {
      lines += NodeReport.line(kind, HealthReport.OutcomeRecord(text: text))
    }
    lines += NodeReport.line("time", HealthReport.TimeRecord(began: 1500, ended: 2500))
    lines += NodeReport.line(
      "clock", ClockRecord(isSynchronised: true, errorMilliseconds: 1, source: "chronyd"))
    add("units", units.joined(separator: "\n"))
    add("disk", "/ 1000 500 1000 500 xfs\n/var 1000 500 0 0 btrfs\n")
    add("addresses", "1: lo    inet 127.0.0.1/8\n2: eth0    inet \(node.address)/24 brd x\n")
    add("docker", "OK")
    add("filter", "-P INPUT ACCEPT\n-P FORWARD DROP\n-N DOCKER\n-A FORWARD -j DOCKER-USER\n")
    add("packet-filter", "loaded x")
    add("detect", "\(node.address)\n")
    if node.role == .master {
      let modeInEnsemble = leads ? "leader" : "follower"
      let mode = alone ? "standalone" : modeInEnsemble
      lines += NodeReport.line(
        "zookeeper", ZooKeeperResponse.Record(server: "\(node.address)", text: "Mode: \(mode)\n"))
    }
    add("dns", "127.0.0.1\n")
    add("checks", #"{"status":0,"checks":{"tar":{"status":0,"output":"x"}}}"#)
    let request = HealthRequest(role: node.role, address: node.address)
    for probe in HealthProbe.list(for: request) {
      let reading = HTTPResult(
        url: probe.url, text: answer(probe.kind, node, version, leads: leads))
      lines += NodeReport.line(
        "probe", HealthReport.ProbeRecord(name: probe.kind, reading: reading))
    }
    return CommandResult(status: .exited(0), standardOutput: lines + NodeReport.end)
  }

  private static func answer(
    _ kind: HealthProbe.Kind, _ node: NodeSpec, _ version: DCOSVersion, leads: Bool
  ) -> String {
    switch kind {
    case .exhibitor:
      #"[{"hostname":"\#(node.address)","code":3,"description":"serving","isLeader":true}]"#
    case .mesosMaster:
      #"{"registrar/log/recovered":1.0,"master/elected":"#
        + (leads ? #"1.0,"registrar/state_fetch_ms":12.2}"# : "0.0}")
    case .mesosDNS: #"{"Service":"Mesos-DNS"}"#
    case .leaderName: #"[{"host":"leader.mesos.","ip":"10.1.1.49"}]"#
    case .marathon: #"{"leader":"10.1.1.49:8080"}"#
    case .jobs: "[]"
    case .adminRouter, .agentRouter: #"{"version":"\#(version)"}"#
    case .cosmos, .etcd, .installer: "{}"
    case .mesosSummary: summary()
    case .mesosTasks: #"{"tasks":[]}"#
    case .marathonInfo: #"{"frameworkId":"F-0"}"#
    case .mesosAgent: #"{"slave/registered":1.0}"#
    }
  }

  static func summary(marathon: String = #""id":"F-0","active":true,"connected":true"#) -> String {
    let agents = Samples.spec.nodes(.agent).enumerated().map {
      #"{"id":"S\#($0)","pid":"slave(1)@\#($1.address):5051"}"#
    }
    return """
      {"slaves":[\(agents.joined(separator: ","))],"frameworks":[
      {"name":"marathon",\(marathon)},{"name":"spark","id":"F-2","active":false,"connected":false},
      {"name":"metronome","id":"F-1","active":true,"connected":true}]}
      """
  }

  /// Gives the node a Docker network that contains the first master's address.
  mutating func hideMaster(from name: String) {
    block(name, ["lxzk01"], [5050], error: "No route to host")
    change(name) {
      let line: Substring = "10.1.1.49 dev br-5d0e9a1c22f7 src 10.1.1.33 uid 0 \\    cache"
      $0.routes = [HealthReport.Route(line)].compactMap(\.self)
    }
  }

  /// Makes the port probes from `source` to `targets` fail, by a timeout if `error` is empty.
  mutating func block(_ source: String, _ targets: [String], _ ports: [Int], error: String = "") {
    for target in nodes where targets.contains("\(target.name)") && source != "\(target.name)" {
      change(source) { report in
        report.failedPortProbes += ports.map {
          .init(
            server: "\(target.address)", port: $0, status: error.isEmpty ? 124 : 1, error: error)
        }
      }
    }
  }

  mutating func loseLargePackets(from source: String, to target: String) {
    let address = Samples.spec.node(Samples.name(target))?.address.description ?? ""
    change(source) {
      $0.failedPortProbes.append(.init(server: address, port: 5051, status: 90, error: "MTU 1500"))
    }
  }

  /// Sets every node's clock back by `seconds`, as if the VMs had been suspended. With `isNoticed`,
  /// chronyd has detected the offset, and the kernel reports the clock as unsynchronized.
  mutating func sleep(seconds: Int64, isNoticed: Bool) {
    for node in nodes {
      let shift = seconds * 1000
      seen[node.name]?.exchange = .init(began: shift, sent: shift + 1000, received: shift + 3000)
      guard isNoticed else { continue }
      change("\(node.name)") {
        $0.clock = ClockRecord(isSynchronised: false, errorMilliseconds: 16000, source: "chronyd")
        $0.clock?.lagSeconds = Double(seconds)
      }
    }
  }

  /// Sets the tasks that the leading Mesos master reports for lxb001, oldest first. Each history is
  /// an app name followed by the task's states, separated by spaces.
  mutating func tasks(_ histories: [String], secondsAgo: Int = 0) {
    let tasks = histories.enumerated().map { index, history -> String in
      let words = history.split(separator: " ")
      let statuses = words.dropFirst().map {
        #"{"state":"TASK_\#($0)","timestamp":\#(index - secondsAgo)}"#
      }
      return """
        {"name":"\(words[0])","slave_id":"S0","executor_id":"","state":"TASK_\(words.last ?? "")",
        "statuses":[\(statuses.joined(separator: ","))]}
        """
    }
    answer("lxzk01", .mesosTasks) { $0.text = #"{"tasks":[\#(tasks.joined(separator: ","))]}"# }
  }

  /// Sets the status code that a master's Exhibitor reports for its own instance.
  mutating func exhibitor(_ name: String, code: Int) {
    let word = ["latent", "down", "not serving", "serving"][code]
    answer(name, .exhibitor) {
      $0.text = $0.text.replacing(
        #"3,"description":"serving""#, with: #"\#(code),"description":"\#(word)""#)
    }
  }

  func check(_ component: HealthComponent, on name: String) -> ComponentHealth? {
    health[HealthCause(node: Samples.name(name), component: component)]
  }

  mutating func change(_ name: String, _ body: (inout HealthReport) -> Void) {
    let node = Samples.name(name)
    guard case .success(var reading)? = seen[node]?.reading else {
      Issue.record("\(name) has no report to change")
      return
    }
    body(&reading)
    seen[node]?.reading = .success(reading)
  }

  mutating func answer(
    _ name: String, _ kind: HealthProbe.Kind, _ body: (inout HTTPResult) -> Void
  ) {
    change(name) { reading in
      guard var answer = reading.probes[kind] else {
        Issue.record("\(name) has no probe \(kind) to change")
        return
      }
      body(&answer)
      reading.probes[kind] = answer
    }
  }

  mutating func kill(_ name: String) {
    if seen[Samples.name(name)] == nil { Issue.record("the sample has no node \(name)") }
    seen[Samples.name(name)]?.reading = .failure(ForgeError(.unreachable, "no answer"))
    seen[Samples.name(name)]?.exchange = nil
  }

  var health: ClusterHealth { ClusterHealth(seen, nodes: nodes, version: version) }
}
