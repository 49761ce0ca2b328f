package import ForgeDCOS
import ForgeModel
import ForgeNodeProtocol
import ForgeSupport

/// The reason why a unit does not run when it should.
package enum UnitCondition: Hashable, Sendable {
  /// A unit that systemd is starting or stopping.
  case starting
  /// A unit that someone stopped, and that systemd will not start.
  case stopped
  /// A unit whose last start failed, and that systemd will try again.
  case failing
  /// A unit whose last start failed, and that only its timer, if it has one, will start again.
  case failed
  /// A unit whose file is masked, missing or invalid.
  case unloadable
}

/// The systemd units of one node, and which of them do not run when they should.
package struct NodeUnits: Hashable, Sendable {
  private var states: [String: UnitState] = [:]
  private var table: [String: DCOSUnit] = [:]
  /// The seconds since each unit's oldest process started.
  private(set) var ages: [String: Int64] = [:]
  package private(set) var conditions: [String: UnitCondition] = [:]

  package static let docker = "docker.service"

  init() {}

  init(_ reading: HealthReport, role: NodeRole, version: DCOSVersion) {
    states = reading.units
    ages = reading.ages
    table = Self.table(for: role, version)
    for (name, state) in states
    where (state.active != "active" || state.load != "loaded")
      && (name == Self.docker || !HealthProbe.hostUnits.contains(name))
    {
      conditions[name] = condition(of: self[name], state)
    }
  }

  private static let tables = Locked<[String: [String: DCOSUnit]]>([:])

  private static func table(for role: NodeRole, _ version: DCOSVersion) -> [String: DCOSUnit] {
    tables.withLock { tables in
      let key = "\(role) \(version)"
      let table =
        tables[key]
        ?? Dictionary(uniqueKeysWithValues: DCOSUnit.list(for: role, version).map { ($0.name, $0) })
      tables[key] = table
      return table
    }
  }

  /// The unit of this name. A unit that dcosforge does not know, such as one of DC/OS Enterprise,
  /// is judged by what the node reports about it.
  package subscript(name: String) -> DCOSUnit {
    if let known = table[name] { return known }
    guard name.hasSuffix(".service"), name != Self.docker else { return DCOSUnit(name) }
    if sibling(of: name, ".timer") != nil { return DCOSUnit(name, .onSchedule) }
    if sibling(of: name, ".socket") != nil { return DCOSUnit(name, .onConnection) }
    return DCOSUnit(name, states[name]?.restartsAlways == true ? .always : .onSchedule)
  }

  private func sibling(of service: String, _ suffix: String) -> UnitState? {
    states[service.dropLast(".service".count) + suffix]
  }

  private func condition(of unit: DCOSUnit, _ state: UnitState) -> UnitCondition? {
    guard state.load == "loaded" else { return .unloadable }
    if state.sub == "auto-restart" { return .failing }
    // DC/OS's own checks fail for an inactive unit whose last process did not exit with 0.
    let hasEndedBadly =
      state.active == "failed" || state.active == "inactive" && (state.mainStatus ?? 0) != 0
    if unit.duty == .onSchedule { return hasEndedBadly ? .failed : nil }
    guard ["inactive", "failed"].contains(state.active) else { return .starting }
    if unit.duty == .onConnection, !hasEndedBadly,
      sibling(of: unit.name, ".socket")?.active == "active"
    {
      return nil
    }
    // DC/OS restarts its services without a limit, so one that is "failed" was stopped: a JVM then
    // exits with 143, and dcos-net is killed.
    let givesUp = unit.name == Self.docker || !unit.name.hasSuffix(".service")
    return state.active == "failed" && givesUp ? .failed : .stopped
  }

  /// The services that failed when they last ran on schedule, sorted. DC/OS's own checks are left
  /// out, because they fail whenever they find a problem elsewhere.
  package var failedRuns: [String] {
    conditions.keys.filter { self[$0].duty == .onSchedule && $0 != NodeChecks.unit }.sorted()
  }

  /// Those of ``failedRuns`` that are safe to start, because a timer or DC/OS runs them anyway.
  package var repeatableRuns: [String] {
    failedRuns.filter {
      conditions[$0] == .failed && (table[$0] != nil || sibling(of: $0, ".timer") != nil)
    }
  }

  /// Evaluates a unit. A failed run is only a warning, because the node works without it.
  func observation(of name: String) -> Observation {
    guard let condition = conditions[name], let state = states[name] else { return .ok() }
    let status = state.mainStatus.flatMap { $0 == 0 ? nil : ", last exit status \($0)" } ?? ""
    let seen =
      switch condition {
      case .starting: "is \(state.active) (\(state.sub))"
      case .stopped: "is stopped"
      // After a boot, DC/OS's units fail until those that they need have started.
      case .failing where ages.values.max() ?? .max < Startup.loopSeconds:
        "has not started yet" + status
      case .failing: "keeps failing" + status
      case .failed: "has failed" + status
      case .unloadable: "is \(state.load)"
      }
    let isKnown = ["inactive", "activating", "deactivating", "failed"].contains(state.active)
    let result: HealthState =
      if condition == .starting, !isKnown { .unknown } else {
        self[name].duty == .onSchedule && condition != .unloadable ? .warn : .fail
      }
    return Observation(result, "\(name) \(seen)").about([name])
  }

  /// Returns the command that starts `name`, together with any other stopped unit.
  func startCommand(for name: String, on node: NodeName) -> AdvisedCommand {
    let stopped = conditions.filter { $0.value == .stopped && $0.key != name }.keys.sorted()
    let all = [name] + (conditions[name] == .stopped ? stopped : [])
    // systemd refuses to start a socket while its service runs (`socket_start` in socket.c).
    let sockets = all.filter { $0.hasSuffix(".socket") }
    let units = sockets + all.filter { !sockets.contains($0) }
    let holders = sockets.map(DCOSUnit.service).filter {
      ["active", "activating"].contains(states[$0]?.active)
    }
    // A start that waits would fail for the units whose prerequisites are still starting.
    let noBlock = units.count > 1 ? ["--no-block"] : []
    var command = AdvisedCommand.exec(["systemctl", "start", noBlock, units, holders], on: node)
    if !holders.isEmpty { command.steps.insert(["systemctl", "stop"] + holders, at: 0) }
    // Docker's unit allows three starts in a minute.
    if name == Self.docker, conditions[name] != .stopped {
      command.steps.insert(["systemctl", "reset-failed", name], at: 0)
    }
    return command
  }
}
