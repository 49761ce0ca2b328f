import ForgeDCOS
import ForgeModel
import ForgeNodeProtocol
import ForgeSupport

/// The units of a role, by the component that they belong to.
struct ComponentUnits {
  private var units: [HealthComponent: [DCOSUnit]] = [:]

  init(_ role: NodeRole, _ version: DCOSVersion) {
    var components: [String: HealthComponent] = [:]
    for component in HealthComponent.allCases {
      for name in component.units(for: role) { components[name] = component }
    }
    // The last status of the checks' own unit is what `nodeChecks` reads afresh.
    for unit in DCOSUnit.list(for: role, version) where unit.name != "dcos-checks-poststart.service"
    {
      units[components[unit.name] ?? .otherUnits, default: []].append(unit)
    }
  }

  subscript(component: HealthComponent) -> [DCOSUnit] { units[component] ?? [] }
}

/// One look at something: how it is, and what was seen.
typealias Observation = (state: HealthState, seen: String)

/// The working of ``NodeHealth`` for DC/OS's parts.
struct HealthEvaluator {
  let reading: HealthReport
  let node: NodeSpec
  /// What the cluster file wants.
  let version: DCOSVersion
  let units: ComponentUnits

  /// Evaluates one component: its units and its answers together, the worst counts.
  func health(_ component: HealthComponent) -> ComponentHealth {
    guard reading.installation.state != "absent" else {
      return ComponentHealth(component, .fail, "DC/OS is not installed")
    }
    let observations = units(component) + answers(component)
    let state = observations.map(\.state).max() ?? .unknown
    let seen = observations.filter { $0.state == state && !$0.seen.isEmpty }.map(\.seen)
    return ComponentHealth(component, state, seen.joined(separator: "; "))
  }

  private func units(_ component: HealthComponent) -> [Observation] {
    guard component != .nodeChecks else { return [] }
    if reading.units.isEmpty { return [(.unknown, "systemctl gave no answer in time")] }
    return units[component].map { unit in
      guard let state = reading.units[unit.name] else {
        return (.unknown, "\(unit.name) was not asked")
      }
      return Self.observation(of: unit, state)
    }
  }

  /// Evaluates a unit by its duty.
  static func observation(of unit: DCOSUnit, _ state: UnitState) -> Observation {
    if state.load == "loaded", state.active == "active" { return (.ok, "") }
    let status = state.mainStatus.map { $0 == 0 ? "" : ", last exit status \($0)" } ?? ""
    let seen = "\(unit.name) is \(state.active) (\(state.sub)\(status))"
    guard state.load == "loaded" else { return (.fail, "\(unit.name) is \(state.load)") }
    switch (state.active, unit.duty) {
    case ("failed", .always): return (.fail, seen)
    case ("activating", .always), ("inactive", .always), ("deactivating", .always):
      return (.fail, state.sub == "auto-restart" ? "\(unit.name) keeps failing\(status)" : seen)
    case ("inactive", .onDemand), ("activating", .onDemand), ("deactivating", .onDemand):
      let failed = state.sub == "auto-restart" || state.mainStatus.map { $0 != 0 } ?? false
      return failed ? (.warn, seen) : (.ok, "")
    case ("failed", .onDemand): return (.warn, seen)
    default: return (.unknown, seen)
    }
  }

  private func answers(_ component: HealthComponent) -> [Observation] {
    switch component {
    case .exhibitor: [zooKeeper, probe(.exhibitor, exhibitor)]
    case .mesosMaster: [probe(.mesosMaster, mesosMaster)]
    case .mesosDNS: [probe(.mesosDNS) { _ in (.ok, "") }, probe(.leaderName, leaderName)]
    case .machine, .address, .ssh, .clock, .disk, .docker, .firewall: []
    case .dnsForwarder: [dns]
    case .marathon: [probe(.marathon, marathon)]
    case .jobs: [probe(.jobs) { _ in (.ok, "lists jobs") }]
    case .adminRouter: [probe(.adminRouter, router)]
    case .mesosAgent: [probe(.mesosAgent, mesosAgent)]
    case .agentRouter: [probe(.agentRouter, router)]
    case .otherUnits:
      node.role == .master ? [cosmos] : []
    case .nodeChecks: [checks]
    }
  }

  private func probe(_ kind: HealthProbe.Kind, _ evaluate: (HTTPReading) -> Observation)
    -> Observation
  {
    guard let answer = reading.probes[kind] else {
      return (.unknown, "\(kind.rawValue) did not answer in time")
    }
    guard !answer.isGood else { return evaluate(answer) }
    return (.fail, "\(kind.target.path) on port \(kind.target.port): \(answer.observation)")
  }
}

/// What a good answer of each component says.
extension HealthEvaluator {
  private var zooKeeper: Observation {
    guard let answer = reading.zooKeeper else {
      return (.unknown, "ZooKeeper did not answer in time")
    }
    return (answer.mode == nil ? .fail : .ok, "ZooKeeper \(answer.observation)")
  }

  private func exhibitor(_ answer: HTTPReading) -> Observation {
    switch ExhibitorAnswer(answer) {
    case .failed(let why): return (.fail, "Exhibitor: \(why)")
    case .servers(let servers):
      guard let own = servers.first(where: { $0.hostname == node.address.description }) else {
        return (.fail, "Exhibitor does not list \(node.address)")
      }
      let seen = "Exhibitor says \(own.description)"
      return own.code == 3 ? (.ok, seen) : (.fail, "\(seen) (code \(own.code))")
    }
  }

  private func mesosMaster(_ answer: HTTPReading) -> Observation {
    guard let metrics = MesosMetrics(answer) else { return (.fail, "no metrics") }
    let recovered = metrics["registrar/log/recovered"] == 1
    let elected = metrics["master/elected"] == 1
    return recovered
      ? (.ok, elected ? "leads, replicated log recovered" : "replicated log recovered")
      : (.fail, "the replicated log is not recovered")
  }

  private func leaderName(_ answer: HTTPReading) -> Observation {
    struct Host: Decodable { var ip: String }
    let hosts = ReportText.decode([Host].self, from: answer.text) ?? []
    let addresses = hosts.map(\.ip).filter { !$0.isEmpty }
    return addresses.isEmpty
      ? (.fail, "leader.mesos is not known")
      : (.ok, "leader.mesos is \(addresses.joined(separator: ", "))")
  }

  private var dns: Observation {
    let silent = reading.nameServers.filter { $0.status != 0 }.map(\.server).sorted()
    let own = silent.filter(Self.isOfDCOSNet)
    let others = silent.filter { !Self.isOfDCOSNet($0) }
    let seen = [("dcos-net on", own), ("the name server", others)].filter { !$0.1.isEmpty }.map {
      "no answer from \($0) \($1.joined(separator: ", "))"
    }
    // A slow node may not have said yet which name servers are silent.
    guard let answer = reading.dns, reading.isWhole || !reading.nameServers.isEmpty else {
      return seen.isEmpty
        ? (.unknown, "no answer in time") : (.fail, seen.joined(separator: "; "))
    }
    let text = ReportText.trimmed(answer.text)
    guard answer.status == 0, !text.isEmpty else {
      let failure = "ready.spartan does not resolve: \(ReportText.tail(text, lines: 1))"
      return (.fail, ([failure] + seen).joined(separator: "; "))
    }
    guard !silent.isEmpty else { return (.ok, "ready.spartan resolves") }
    // One of several that is silent costs time only.
    let answers = reading.nameServers.contains { $0.status == 0 && !Self.isOfDCOSNet($0.server) }
    return (others.isEmpty || answers ? .warn : .fail, seen.joined(separator: "; "))
  }

  /// Whether a name server is one of the addresses on which dcos-net answers.
  private static func isOfDCOSNet(_ server: String) -> Bool { server.hasPrefix("198.51.100.") }

  private func marathon(_ answer: HTTPReading) -> Observation {
    struct Leader: Decodable { var leader: String }
    guard let leader = ReportText.decode(Leader.self, from: answer.text)?.leader else {
      return (.fail, "Marathon names no leader")
    }
    return (.ok, "leader \(leader)")
  }

  private func router(_ answer: HTTPReading) -> Observation {
    struct Version: Decodable { var version: String }
    guard let seen = ReportText.decode(Version.self, from: answer.text)?.version else {
      return (.fail, "Admin Router gives no version")
    }
    return seen == version.description
      ? (.ok, "DC/OS \(seen)") : (.warn, "DC/OS \(seen), planned \(version)")
  }

  /// With logins switched on, Admin Router refuses the question; that it can, is enough.
  private var cosmos: Observation {
    if reading.probes[.cosmos]?.http == 401 { return (.ok, "") }
    return probe(.cosmos) { _ in (.ok, "") }
  }

  private func mesosAgent(_ answer: HTTPReading) -> Observation {
    guard let metrics = MesosMetrics(answer) else { return (.fail, "no metrics") }
    return metrics["slave/registered"] == 1
      ? (.ok, "registered") : (.fail, "not registered with a master")
  }

  private var checks: Observation {
    struct Answer: Decodable {
      struct Check: Decodable {
        var status: Int
        var output: String?
      }
      var checks: [String: Check]?
      /// Why they could not run; the exit status is 0 then, too.
      var error: String?
    }
    guard let record = reading.checks else { return lastChecks }
    let answer = ReportText.decode(Answer.self, from: record.text)
    let named = answer?.checks ?? [:]
    let bad = named.filter { $0.value.status != 0 }.sorted { $0.key < $1.key }.map { name, check in
      "\(name): \(ReportText.tail(check.output ?? "", lines: 1))"
    }
    let seen =
      bad.isEmpty ? ReportText.tail(record.error, lines: 1) : bad.joined(separator: "; ")
    return switch record.status {
    case 0 where named.isEmpty:
      (.unknown, ReportText.tail(answer?.error ?? "no check ran", lines: 1))
    case 0: (.ok, "\(named.count) checks passed")
    case 1: (.warn, seen)
    case 2: (.fail, seen)
    case 124, 137: (.unknown, "did not end in time; a limits.answer above 45s gives them more")
    default: (.unknown, "status \(record.status) \(seen)")
    }
  }

  /// The outcome of the checks' last run by timer.
  private var lastChecks: Observation {
    let unit = "dcos-checks-poststart.service"
    guard let state = reading.units[unit] else { return (.unknown, "\(unit) was not asked") }
    return switch state.mainStatus {
    case 0?: (.ok, "")
    case 1?: (.warn, "their last run warned: journalctl -u \(unit)")
    case 2?: (.fail, "their last run failed: journalctl -u \(unit)")
    default: (.unknown, "their last run gave no verdict")
    }
  }
}
