import ForgeDCOS
import ForgeModel
import ForgeNodeProtocol
import ForgeSupport

/// An evaluator of a node's VM, network and operating system.
struct HostEvaluator {
  let seen: NodeObservation
  let node: NodeSpec
  /// The installed DC/OS version, or the cluster file's if none is installed.
  let release: DCOSVersion
  let units: NodeUnits
  let clocks: ClockComparison

  func health(_ component: HealthComponent) -> ComponentHealth {
    let observation: Observation =
      switch component {
      case .machine: machine
      case .address: address
      case .ssh: ssh
      default: guestObservation(component)
      }
    return ComponentHealth(component, observation)
  }

  private var machine: Observation {
    let host = seen.hostFault.map { Observation($0.state, $0.text, [$0.code]) }
    return switch seen.machine {
    case .domain where host?.state == .fail: host ?? .ok()
    case .domain(let state):
      state.fault(isLinkDown: seen.isLinkDown).map { .fail($0.text, $0.code) } ?? host
        ?? .ok("running")
    case .absent: .fail("the VM does not exist", .machineGone)
    case .foreign: .fail("a VM with this name is not managed by this cluster", .machineForeign)
    case .existing: .ok("existing machine")
    // An unreachable hypervisor is a failure only if the node does not respond either.
    case .unknown(let why): Observation(seen.isSilent ? .fail : .unknown, why, [.libvirtOutOfReach])
    }
  }

  private var isOff: Bool {
    switch seen.machine {
    case .domain(let state): state != .running
    case .absent: true
    case .foreign, .existing, .unknown: false
    }
  }

  // MARK: address

  /// The comparison of the planned address with what the hypervisor, the guest and DC/OS report.
  private var address: Observation {
    let planned = node.address
    guard case .success(let reading) = seen.reading else {
      if let conflict = seen.addressConflict { return .fail(conflict, .addressTwice) }
      // Lease and neighbor tables keep stale entries, so another address is a failure only if the
      // planned one is not listed too.
      guard !seen.knownAddresses.isEmpty, !seen.knownAddresses.contains(planned), !isOff else {
        return Observation(seen.knownAddresses.isEmpty ? .unknown : .ok, "planned \(planned)")
      }
      let others = seen.knownAddresses.map(\.description).joined(separator: ", ")
      return .fail("planned \(planned), the machine is at \(others)", .addressElsewhere)
    }
    let own: [Observation?] = [detected(reading), guest(reading), exhibitor(reading)]
    let faults = (own + [seen.addressConflict.map { .fail($0, .addressTwice) }]).compactMap(\.self)
    if faults.allSatisfy(\.state.isGood), reading.detected == nil,
      reading.installation.state == "installed"
    {
      return .unknown("detect_ip timed out", .detectIPFails)
    }
    return faults.isEmpty ? .ok("\(planned)") : .worst(of: faults)
  }

  private func detected(_ reading: HealthReport) -> Observation? {
    guard let run = reading.detected else { return nil }
    let text = ReportText.trimmed(run.text)
    if run.status != 0 {
      return .fail(
        "detect_ip exited with status \(run.status): \(ReportText.tail(run.error, lines: 1))",
        .detectIPFails)
    }
    return IPv4Address(text) == node.address
      ? nil
      : .fail(
        "detect_ip returned \"\(text.shortened(to: 60))\" instead of \(node.address)",
        .detectIPWrong)
  }

  private func guest(_ reading: HealthReport) -> Observation? {
    if let run = reading.failures[.addresses] { return .warn(run.failure(of: "ip").seen) }
    guard let own = reading.addresses, !own.contains(node.address) else { return nil }
    return .fail("no interface has \(node.address)", .detectIPWrong)
  }

  private func exhibitor(_ reading: HealthReport) -> Observation? {
    guard let answer = reading.probes[.exhibitor], answer.isGood,
      case .servers(let servers) = ExhibitorResponse(answer), !servers.isEmpty,
      !servers.contains(where: { $0.hostname == node.address.description })
    else { return nil }
    let listed = servers.map(\.hostname).joined(separator: ", ")
    return .fail("Exhibitor lists \(listed), not \(node.address)", .exhibitorOtherAddress)
  }

  // MARK: SSH

  private var ssh: Observation {
    guard case .failure(let error) = seen.reading else { return .ok() }
    if isOff { return .unknown("the VM is not running") }
    guard error.category == .unreachable else { return .ok() }
    return .fail([error.summary, error.observed].filter { !$0.isEmpty }.joined(separator: ": "))
      .coded(error.code)
  }

  // MARK: guest checks

  private func guestObservation(_ component: HealthComponent) -> Observation {
    guard case .success(let reading) = seen.reading else { return .unknown("was not queried") }
    return switch component {
    case .clock: clocks.observation(of: reading, offset: seen.clockOffset)
    case .disk: disk(reading)
    case .docker: docker(reading)
    case .firewall:
      Firewall(reading: reading, node: node, release: release, cluster: seen.clusterAddresses)
        .observation
    case .installer: installer(reading)
    // These checks pass for now. They need the health reports of several nodes, so their
    // failures are added once all nodes have been evaluated.
    case .connectivity: reading.failures[.paths] == nil ? .ok() : reading.timedOut("a TCP probe")
    case .frameworks, .taskLaunch: .ok()
    default: .unknown("was not queried")
    }
  }

  /// Checks that the bootstrap node serves the installation files. A problem is only a warning,
  /// because a running cluster does not need them.
  private func installer(_ reading: HealthReport) -> Observation {
    let answer = reading.probes[.installer]
    guard answer?.isGood != true else { return .ok() }
    return .warn(
      "dcos_install.sh is not served (\(answer?.observation ?? "timed out")): no node can be "
        + "installed or upgraded", .installationNotServed)
  }

  /// The percentage of free blocks or inodes at or below which a file system counts as full.
  private static let fullPercent: Int64 = 1
  private static let nearlyFullPercent: Int64 = 5

  private func disk(_ reading: HealthReport) -> Observation {
    if let path = reading.unreadable.first { return .fail("\(path) returns I/O errors", .ioError) }
    guard !reading.disks.isEmpty else {
      return reading.failures[.disk]?.failure(of: "stat")
        ?? .unknown("timed out: a mounted file system may be hung", .mountHangs)
    }
    if let path = reading.unmounted.first {
      return .fail("the data disk at \(path) is not mounted", .notMounted)
    }
    if let path = reading.readOnly.first { return .fail("\(path) is read-only", .readOnly) }
    let observations: [Observation] = reading.disks.flatMap { disk in
      [("space", disk.blocks, FaultCode.diskFull), ("inodes", disk.inodes, .inodesGone)].map {
        what, share, code in
        guard let share else {
          return .unknown("\(disk.path) reports no usable figure for free \(what)")
        }
        let all = share.all
        let freeTimes100 = share.free * 100
        if all == 0 || freeTimes100 > all * Self.nearlyFullPercent { return .ok() }
        let seen = "\(disk.path) has \(freeTimes100 / all)% of its \(what) left"
        var short = Observation(freeTimes100 > all * Self.fullPercent ? .warn : .fail, seen, [code])
        short.mount = disk.path
        return short
      }
    }
    return .worst(of: observations)
  }

  private func docker(_ reading: HealthReport) -> Observation {
    let unit = reading.units[NodeUnits.docker].map {
      units.observation(of: NodeUnits.docker)
        .coded($0.load != "loaded" || $0.active == "inactive" ? .dockerStopped : .dockerFails)
    }
    if let unit, unit.state != .ok {
      // `up` installs Docker before DC/OS, so its absence from a new VM is no fault of its own.
      let isNew =
        node.role == .bootstrap
        ? reading.units["docker.service"]?.load == "not-found"
        : reading.installation.state == "absent"
      return isNew ? .fail("DC/OS is not installed", .notInstalled) : unit
    }
    guard let ping = reading.docker, ping.status != 124 else {
      return reading.timeoutsAreHangs && reading.isComplete
        ? .fail("the daemon does not respond to a ping: timed out", .dockerStuck)
        : reading.timedOut("docker")
    }
    switch (ping.status, ReportText.trimmed(ping.text)) {
    case (0, "OK"): return .ok()
    case (127, _): return unit ?? ping.failure(of: "the Docker probe")
    case (126...254, _): return ping.failure(of: "the Docker probe")
    default:
      let why = ReportText.tail(ping.error + ping.text, lines: 1)
      return .fail("the daemon does not respond to a ping: \(why)", .dockerStuck)
    }
  }
}

/// A check for firewalld and for iptables rules that block traffic between nodes.
struct Firewall {
  let reading: HealthReport
  let node: NodeSpec
  let release: DCOSVersion
  /// The addresses of all nodes, in ascending order.
  let cluster: [IPv4Address]

  var observation: Observation { .worst(of: [firewalld, rules]) }

  private var firewalld: Observation {
    if let unknown = reading.unknownUnits { return unknown }
    return reading.units["firewalld.service"]?.active == "active"
      ? .fail("firewalld is running", .firewalldOn) : .ok()
  }

  private var rules: Observation {
    guard let filter = reading.filter else {
      // On a slow node, the health script may have run out of time before it ran iptables.
      return Observation(reading.isComplete ? .warn : .unknown, "iptables timed out")
    }
    guard filter.status == 0 else {
      // A failure to run iptables is only a warning, so that it cannot block a command that waits
      // for a healthy cluster. A blocked port is still noticed, because it fails the check of its
      // service.
      return .warn(filter.failure(of: "iptables").seen)
    }
    let lines = ReportText.lines(filter.text)
    let ports = RequiredPort.list(for: node.role, release).map(\.number) + [22]
    let blockingRules = FilterRule.blockingRules(
      lines, ports: ports, for: node.address, among: cluster)
    if !blockingRules.rules.isEmpty {
      let seen = blockingRules.rules.prefix(3).map { "rule `\($0)`" }.joined(separator: ", ")
      // A blocking rule is only a warning if a jump to a custom chain precedes it, because that
      // chain may already have accepted the packet.
      let isLossy = blockingRules.rules.contains { $0.contains("-m statistic") }
      return Observation(
        blockingRules.isCertain ? .fail : .warn, seen, [isLossy ? .packetLoss : .filterRule])
    }
    let runsDocker = reading.units["docker.service"]?.active == "active"
    if runsDocker, !lines.contains("-N DOCKER") {
      return .warn("Docker's iptables chains are missing", .dockerChainsGone)
    }
    if lines.contains("-P INPUT DROP") { return .warn("the INPUT chain policy is DROP") }
    return .ok()
  }
}

/// A rule from `iptables -S` that may affect traffic between nodes. All its conditions must be
/// understood, so rules that depend on a rate limit, a connection state or an interface are
/// skipped. A rule that drops a fraction of the packets counts.
struct FilterRule {
  private enum Target {
    case accept, drop
    /// A jump to a custom chain, whose effect is unknown.
    case chain
  }

  private let chain: String
  private let target: Target
  private let source: IPv4Network?
  private var destination: IPv4Network?
  private let ports: [ClosedRange<Int>]

  /// Returns the rules that block any of the ports between nodes. `nodes` must be sorted.
  static func blockingRules(
    _ lines: [Substring], ports: [Int], for address: IPv4Address, among nodes: [IPv4Address]
  ) -> (rules: [String], isCertain: Bool) {
    var rules: [String] = []
    var isCertain = true
    for chain in ["INPUT", "OUTPUT"] {
      var open = ports
      for line in lines {
        guard let rule = FilterRule(line), rule.chain == chain,
          covers(rule.source, anyOf: nodes), covers(rule.destination, anyOf: nodes)
        else { continue }
        switch rule.target {
        case .chain: isCertain = isCertain && !rules.isEmpty
        case .accept:
          // An ACCEPT rule for other source addresses does not open the port for the cluster's
          // nodes.
          guard rule.source?.contains(address) ?? true else { continue }
          open.removeAll { rule.matchesPort($0) }
        case .drop:
          if open.contains(where: rule.matchesPort) { rules.append(String(line)) }
        }
      }
    }
    return (rules, rules.isEmpty || isCertain)
  }

  /// Returns whether the network is nil or contains one of the addresses. The search is binary,
  /// because each node may have a long block list.
  private static func covers(_ network: IPv4Network?, anyOf sorted: [IPv4Address]) -> Bool {
    guard let network else { return true }
    var rest = sorted[...]
    while !rest.isEmpty {
      let middle = rest.startIndex + rest.count / 2
      if network.contains(rest[middle]) { return true }
      rest = rest[middle] < network.address ? rest[(middle + 1)...] : rest[..<middle]
    }
    return false
  }

  /// Parses a rule such as `-A INPUT -s 10.1.1.49/32 -p tcp -m tcp --dport 2888:3888 -j DROP`.
  /// Returns nil for a rule with unsupported conditions.
  private init?(_ line: Substring) {
    guard line.hasPrefix("-A ") else { return nil }
    var words = line.split(separator: " ").map(String.init)[...]
    guard words.popFirst() == "-A", let chain = words.popFirst() else { return nil }
    var source: IPv4Network?
    var target: Target?
    var isPartial = false
    var ports = [0...65535]
    while let word = words.popFirst() {
      guard let value = words.popFirst(), value != "!" else { return nil }
      switch word {
      case "-s", "-d":
        guard let network = IPv4Network(value) else { return nil }
        if word == "-s" { source = network } else { destination = network }
      case "-p": guard ["tcp", "udp", "all"].contains(value) else { return nil }
      case "-m":
        guard ["tcp", "udp", "multiport", "comment", "statistic"].contains(value) else {
          return nil
        }
      case "--dport", "--dports":
        guard let ranges = Self.ranges(value) else { return nil }
        ports = ranges
      case "-j", "-g": target = Self.target(value)
      case "--mode", "--probability", "--every", "--packet": isPartial = true
      case "--comment", "--reject-with": break
      default: return nil
      }
    }
    guard let target, !isPartial || target == .drop else { return nil }
    self.chain = chain
    self.target = target
    self.source = source
    self.ports = ports
  }

  private static func target(_ name: String) -> Target? {
    switch name {
    case "ACCEPT": .accept
    case "DROP", "REJECT": .drop
    case "LOG", "RETURN", "MARK": nil
    default: .chain
    }
  }

  private func matchesPort(_ port: Int) -> Bool { ports.contains { $0.contains(port) } }

  private static func ranges(_ text: String) -> [ClosedRange<Int>]? {
    var ranges: [ClosedRange<Int>] = []
    for part in text.split(separator: ",") {
      let ends = part.split(separator: ":").map { Int($0) }
      guard let first = ends.first ?? nil, let last = ends.last ?? nil, first <= last else {
        return nil
      }
      ranges.append(first...last)
    }
    return ranges
  }
}
