import ForgeDCOS
import ForgeModel
import ForgeNodeProtocol
import ForgePorts

/// The reason why a simulated unit is down.
struct UnitOutage: Hashable, Sendable {
  enum Kind: Hashable, Sendable {
    /// A unit that was stopped by hand, until the next start or boot.
    case stopped
    /// A unit that fails at every start, with an error of its own.
    case broken
    /// A unit whose last start failed, although the next would work.
    case failed
    /// A unit that lacks what it needs in order to start.
    case waiting
  }

  var kind: Kind
  var since: Moment
}

/// Units that are stopped or broken, and those that cannot start without them.
extension SimulatedWorld {
  private static let docker = "docker.service"

  private func units(of node: SimulatedNode) -> [DCOSUnit] {
    DCOSUnit.list(for: node.installedRole ?? .bootstrap, DCOSVersion(release(of: node)) ?? .default)
  }

  func outages(on node: SimulatedNode) -> [String: UnitOutage] {
    guard hasUnitOutages else { return [:] }
    let masters = nodes.filter { $0.installedRole == .master && $0.isUp }
    let all = masters + (node.installedRole == .master ? [] : [node])
    var found = Dictionary(all.map { ($0.disk, $0.outages) }) { first, _ in first }
    func since(_ need: DCOSUnit.Need, for node: SimulatedNode) -> Moment? {
      switch need {
      case .unit(let name): return found[node.disk]?[name]?.since
      case .host(let part): return part == .docker ? found[node.disk]?[Self.docker]?.since : nil
      case .anyMaster(let name):
        let down = masters.compactMap { found[$0.disk]?[name]?.since }
        return down.count == masters.count ? down.max() : nil
      case .masters(let service):
        let down = masters.compactMap { found[$0.disk]?[service.units(for: .master)[0]]?.since }
        let needed = [.exhibitor, .mesosMaster].contains(service) ? ensemble.quorum : 1
        return masters.count - down.count < needed ? down.max() : nil
      }
    }
    let tables = all.map { ($0, units(of: $0).filter { $0.duty != .onSchedule }) }
    var hasGrown = true
    while hasGrown {
      hasGrown = false
      for (node, units) in tables {
        guard let started = node.dcosStarted else { continue }
        // A unit that was running before its prerequisite went down keeps running.
        for unit in units where found[node.disk]?[unit.name] == nil {
          guard unit.needs.contains(where: { since($0, for: node).map { $0 <= started } == true })
          else { continue }
          found[node.disk]?[unit.name] = UnitOutage(kind: .waiting, since: started)
          hasGrown = true
        }
      }
    }
    return found[node.disk] ?? node.outages
  }

  func isDown(_ component: HealthComponent, on node: SimulatedNode) -> Bool {
    guard hasUnitOutages, let unit = component.units(for: node.installedRole ?? .bootstrap).first
    else { return false }
    return outages(on: node)[unit] != nil
  }

  /// Returns what `systemctl show` says of each unit that is down.
  func unitStates(on node: SimulatedNode) -> [String: String] {
    let outages = outages(on: node)
    return Dictionary(
      uniqueKeysWithValues: outages.map { name, outage in
        // When stopped, dcos-net dies of SIGKILL (9), and Marathon's JVM exits with 143.
        let status = ["dcos-net.service": 9, "dcos-marathon.service": 143][name]
        let state =
          switch outage.kind {
          case .stopped:
            status.map { "failed\nSubState=failed\nExecMainStatus=\($0)" }
              ?? "inactive\nSubState=dead\nExecMainStatus=0"
          case .waiting: "activating\nSubState=auto-restart\nExecMainStatus=0"
          case .broken where restarts(name, on: node):
            "activating\nSubState=auto-restart\nExecMainStatus=1"
          case .broken, .failed: "failed\nSubState=failed\nExecMainStatus=1"
          }
        return (name, "ActiveState=\(state)\n")
      })
  }

  func restarts(_ name: String, on node: SimulatedNode) -> Bool {
    name.hasSuffix(".service")
      && units(of: node).contains { $0.name == name && $0.duty != .onSchedule }
  }

  /// Returns the journal lines from the last starts of the units that are down.
  func outageLines(on node: SimulatedNode) -> [JournalLine] {
    outages(on: node).sorted { $0.key < $1.key }.flatMap { name, outage in
      var texts = ["Stopping \(name)...", "Stopped \(name)."]
      if outage.kind != .stopped {
        let start =
          outage.kind == .waiting
          ? ["ping: ready.spartan: Name or service not known", "\(name): Control process exited"]
          : ["Started \(name).", "simulated error in \(name)", "\(name): Main process exited"]
        texts = ["Starting \(name)..."] + start + ["\(name): Failed with result 'exit-code'."]
        if restarts(name, on: node) { texts += ["\(name): Scheduled restart job"] + texts }
      }
      return texts.map {
        JournalLine(
          moment: now, node: node.name, unit: name, text: $0,
          isFromSystemd: $0.hasPrefix("St") || $0.hasPrefix(name))
      }
    }
  }

  mutating func setOutage(_ kind: UnitOutage.Kind?, of unit: String, on disk: String) {
    machines[disk]?.outages[unit] = kind.map { UnitOutage(kind: $0, since: now) }
    hasUnitOutages = machines.values.contains { !$0.outages.isEmpty }
    guard unit == "dcos-exhibitor.service" else { return }
    if kind == nil {
      startExhibitor(disk)
    } else {
      machines[disk]?.stopExhibitor()
      membershipChanged()
    }
  }

  /// Runs `systemctl start` and `systemctl stop` commands that are joined by `&&`, until one fails.
  mutating func systemctl(_ line: String, on disk: String) {
    for words in line.split(separator: " && ").map({ $0.split(separator: " ").map(String.init) }) {
      for unit in words.dropFirst(2).filter({ !$0.hasPrefix("-") }) {
        guard let node = machines[disk] else { return }
        let kind = node.outages[unit]?.kind
        let service = DCOSUnit.service(of: unit)
        if words[1] == "stop", unit.hasPrefix("dcosforge-") {
          killPrograms(in: unit, on: disk)
          continue
        }
        if words[1] == "stop" { setOutage(.stopped, of: unit, on: disk) }
        guard words[1] == "start", kind == .stopped || kind == .failed else { continue }
        // systemd refuses to start a socket while its service runs.
        if unit.hasSuffix(".socket"), outages(on: node)[service] == nil { return }
        setOutage(nil, of: unit, on: disk)
      }
    }
  }
}

extension RerunUnitsRequest: SimulatedTask {
  func simulate(_ run: TaskRun) async throws(ForgeError) -> CommandResult {
    let node = try run.node
    let failed = units.filter { node.outages[$0]?.kind == .failed }.joined(separator: " ")
    try await run.work(.seconds(1)) { $0.systemctl("systemctl start \(failed)", on: $1.disk) }
    return .done()
  }
}

extension RestartUnitsRequest: SimulatedTask {
  func simulate(_ run: TaskRun) async throws(ForgeError) -> CommandResult {
    try await run.work(.seconds(3)) { world, node in
      guard units.contains(Preparation.dockerUnit) else { return .done() }
      world.machines[node.disk]?.staleDockerBoot = nil
      world.killReplicas { $0.usesDocker && $1.address == node.address }
      world.change(.changed(node.name, "docker"))
      return .done()
    }
  }
}
