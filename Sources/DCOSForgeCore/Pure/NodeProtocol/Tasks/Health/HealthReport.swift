package import ForgeModel
import ForgeSupport

/// A systemd unit's state, as `systemctl show` prints it.
package struct UnitState: Hashable, Sendable {
  /// One of `loaded`, `not-found`, `masked` and `error`.
  package var load: String
  /// One of `active`, `inactive`, `activating`, `deactivating` and `failed`.
  package var active: String
  /// The more specific state, such as `running`, `auto-restart` or `start-pre`.
  package var sub: String
  /// The exit status of the last main process.
  package var mainStatus: Int?
  /// Whether the unit has `Restart=always`. It is reported only for a service that is not active.
  package var restartsAlways = false

  package static func parse(_ output: String) -> [String: UnitState] {
    var states: [String: UnitState] = [:]
    var values: [Substring: String] = [:]
    for line in output.lines(upTo: ReportText.lineLimit) + [""] {
      if let (key, value) = line.cut(at: "=") { values[key] = String(value) }
      guard line.isEmpty else { continue }
      if let id = values["Id"], isUnitName(id) {
        states[id] = UnitState(
          load: values["LoadState"] ?? "", active: values["ActiveState"] ?? "",
          sub: values["SubState"] ?? "",
          mainStatus: values["ExecMainStatus"].flatMap(NodeNumbers.ExitStatus.read))
        states[id]?.restartsAlways = values["Restart"] == "always"
      }
      values = [:]
    }
    return states
  }

  /// Returns whether a name is safe in an advised command, which is stricter than systemd's rule.
  private static func isUnitName(_ name: String) -> Bool {
    !name.isEmpty && name.isAlphanumeric(or: ":_.@-") && name.prefix(1).isAlphanumeric()
  }
}

/// The health data that one SSH exchange reads from a node and its components. A value is nil or
/// empty if its command had not finished when the node ran out of time.
package struct HealthReport: Hashable, TaskReport {
  /// Whether the health script finished before the caller's timeout.
  package var isComplete = true
  package var installation: InstallationRecord
  /// The active DC/OS configuration, reported only if it may differ from what dcosforge installed.
  /// The health checks within a run's steps do not request it.
  package var active: ActiveConfiguration?
  package var time: TimeRecord?
  package var clock: ClockRecord?
  /// The file systems that DC/OS writes to.
  package var disks: [FileSystem]
  /// The paths that DC/OS needs to write to, but that are read-only.
  package var readOnly: [String]
  /// The paths whose file systems return an I/O error.
  package var unreadable: [String]
  /// The mount points of data disks that are not mounted.
  package var unmounted: [String]
  package var addresses: [IPv4Address]?
  /// The ARP table, which only masters and the bootstrap node report.
  package var neighbours: [Neighbour]
  package var docker: OutcomeRecord?
  package var filter: OutcomeRecord?
  package var packetFilter: FilterState?
  package var savedFilter: SavedFilter?
  package var keys: KeysReport?
  /// The result of DC/OS's `detect_ip`, or nil if that is not installed.
  package var detected: OutcomeRecord?
  package var failedPortProbes: [PortProbeRecord]
  package var listeners: [Listener]
  package var routes: [Route] = []
  /// The seconds since each unit's oldest process started.
  package var ages: [String: Int64] = [:]
  /// The other masters' replies, if pings were requested.
  package var echoes: [PingReply]
  /// The states of Docker, firewalld and the units that `dcos.target` wants, by unit name.
  package var units: [String: UnitState]
  /// The response of a master's own ZooKeeper.
  package var zooKeeper: ZooKeeperResponse?
  package var zooKeeperFailure: String?
  /// Whether the master's replica of Mesos's replicated log has no entries on disk.
  package var hasEmptyReplica = false
  package var restoring: UnfinishedRestore?
  package var runningPrograms: [OperatorProgram] = []
  /// The result of looking up `ready.spartan`.
  package var dns: OutcomeRecord?
  /// The results of querying the name servers that the node and DC/OS use.
  package var nameServers: [NameServerRecord]
  /// The result of DC/OS's own checks, or nil if they were not run.
  package var checks: OutcomeRecord?
  /// The exit status of DC/OS's previous checks, set only while their timer runs them again.
  package var previousChecks: Int?
  package var probes: [HealthProbe.Kind: HTTPResult]
  /// The outcomes of failed commands that have no property of their own.
  package var failures: [Question: OutcomeRecord] = [:]

  /// An entry of the kernel's ARP table that was confirmed within the last minute or is being
  /// confirmed. Older entries are ignored because they may be stale.
  package struct Neighbour: Hashable, Sendable {
    package var address: IPv4Address
    package var mac: MACAddress

    /// Parses `ip neighbour`'s `10.1.1.49 dev eth0 lladdr 02:dc:0a:01:01:31 REACHABLE`.
    package init?(_ line: some StringProtocol) {
      let words = line.split(separator: " ")
      guard let label = words.firstIndex(of: "lladdr"), label + 1 < words.count,
        let address = IPv4Address(words[0]), let mac = MACAddress(words[label + 1])
      else { return nil }
      self.address = address
      self.mac = mac
    }
  }

  package struct Listener: Hashable, Sendable {
    package var host: String
    package var port: Int
    /// Whether the accept queue is full, so that the kernel drops new connections.
    package var isFull: Bool

    /// Parses a line of `ss -lnt`, such as `LISTEN 0 50 *:3888 *:*`.
    package init?(_ line: Substring) {
      let words = line.split(separator: " ")
      guard words.count >= 4, let queued = UInt32(words[1]), let backlog = UInt32(words[2]),
        let colon = words[3].lastIndex(of: ":"),
        let port = NodeNumbers.Port.read(words[3][colon...].dropFirst())
      else { return nil }
      host = String(words[3][..<colon].filter { !"[]".contains($0) }.trimmingPrefix("::ffff:"))
      self.port = port
      isFull = queued > backlog
    }

    package func accepts(at address: IPv4Address) -> Bool {
      ["*", "::", "0.0.0.0", address.description].contains(host)
    }
  }

  package struct Route: Hashable, Sendable {
    package var target: IPv4Address
    package var interface: String
    /// The address that the node would send from.
    package var source: IPv4Address

    /// Parses a line of `ip route get`, such as `10.1.1.49 dev eth0 src 10.1.1.13`.
    package init?(_ line: Substring) {
      let words = line.split(separator: " ")
      guard let target = words.first.flatMap({ IPv4Address($0) }),
        let interface = words.drop(while: { $0 != "dev" }).dropFirst().first,
        let source = words.drop(while: { $0 != "src" }).dropFirst().first.flatMap({
          IPv4Address($0)
        })
      else { return nil }
      self.target = target
      self.interface = interface.shortened(to: 15)
      self.source = source
    }
  }

  package struct PingReply: Hashable, Sendable {
    package var peer: IPv4Address
    package var number: UInt16

    /// Parses a line of `ping`, such as `64 bytes from 10.1.1.50: icmp_seq=3 ttl=64 time=0.4 ms`.
    package init?(_ line: Substring) {
      let words = line.split { " :=".contains($0) }
      guard words.count > 5, words[4] == "icmp_seq", let peer = IPv4Address(words[3]),
        let number = UInt16(words[5])
      else { return nil }
      self.peer = peer
      self.number = number
    }
  }

  /// A file system's capacity and free space, as `stat -f` reports them.
  package struct FileSystem: Hashable, Sendable {
    /// The mount point.
    package var path: String
    /// The blocks, or nil if the numbers are invalid. Free means available to unprivileged users.
    package var blocks: UsageCounts?
    /// The inodes, or nil if the numbers are invalid. A file system that counts none reports zero.
    package var inodes: UsageCounts?

    package struct UsageCounts: Hashable, Sendable {
      package var all: Int64
      package var free: Int64

      fileprivate init?(all: Substring, free: Substring) {
        guard let all = NodeNumbers.Size.read(all), let free = NodeNumbers.Size.read(free) else {
          return nil
        }
        self.all = all
        self.free = free
      }
    }

    /// Parses a line of the form `path blocks free inodes freeInodes type`.
    package init?(_ line: some StringProtocol) {
      let words = line.split(separator: " ").map { Substring($0) }
      guard words.count >= 6, words[0].hasPrefix("/") else { return nil }
      let numbers = Array(words.suffix(5))
      path = words.dropLast(5).joined(separator: " ")
      blocks = UsageCounts(all: numbers[0], free: numbers[1])
      inodes = UsageCounts(all: numbers[2], free: numbers[3])
    }
  }

  /// Parses the output of a check that timed out. It must have at least the installation record.
  package init?(cutOff output: String, on node: NodeName) {
    guard let report = try? Self(NodeReport(reading: output), on: node) else { return nil }
    self = report
    isComplete = false
  }

  package init(_ report: NodeReport, on node: NodeName) throws(ForgeError) {
    var failures: [Question: OutcomeRecord] = [:]
    func outcome(_ question: Question) -> OutcomeRecord? {
      report.records(question.rawValue, as: OutcomeRecord.self).last
    }
    func notingFailure(_ question: Question) -> OutcomeRecord? {
      let found = outcome(question)
      if let found, found.status != 0 { failures[question] = found }
      return found
    }
    installation = try report.record(Self.installation)
    active = ActiveConfiguration(report)
    time = report.records(TimeRecord.kind, as: TimeRecord.self).last
    clock = report.records(ClockRecord.kind, as: ClockRecord.self).last
    let disk = Self.lines(notingFailure(.disk))
    disks = disk.compactMap { FileSystem($0) }
    readOnly = disk.compactMap { Self.path(in: $0, that: "read-only") }
    unreadable = disk.compactMap { Self.path(in: $0, that: "io-error") }
    unmounted = disk.compactMap { Self.path(in: $0, that: "not-mounted") }
    // A health command that failed yields nil, because its partial output would be mistaken for a
    // complete list.
    func complete(_ outcome: OutcomeRecord?) -> OutcomeRecord? {
      outcome?.status == 0 ? outcome : nil
    }
    addresses = complete(notingFailure(.addresses)).map { Self.lines($0).compactMap(Self.address) }
    neighbours = Self.lines(outcome(.neighbours)).compactMap { Neighbour($0) }
    docker = outcome(.docker)
    filter = outcome(.filter)
    let filterLines = complete(outcome(.packetFilter)).map(Self.lines)
    packetFilter = filterLines.map { FilterState(String($0.first ?? "")) }
    savedFilter = filterLines?.dropFirst().first.flatMap(SavedFilter.init)
    keys = report.records(KeysReport.kind, as: KeysReport.self).last
    detected = outcome(.detect)
    failedPortProbes = report.records(PortProbeRecord.kind)
    listeners = Self.lines(outcome(.listeners)).compactMap(Listener.init)
    routes = Self.lines(outcome(.routes)).compactMap(Route.init)
    previousChecks = outcome(.previousChecks)?.status
    let replies = report.records(Question.echoes.rawValue, as: OutcomeRecord.self)
    echoes = ReportText.lines(replies.map(\.text).joined(separator: "\n")).compactMap(
      PingReply.init)
    units = UnitState.parse(complete(notingFailure(.units))?.text ?? "")
    let answer = report.records(ZooKeeperResponse.Record.kind, as: ZooKeeperResponse.Record.self)
      .last
    zooKeeperFailure = answer?.failure
    zooKeeper = answer?.failure == nil ? answer.map(ZooKeeperResponse.init) : nil
    hasEmptyReplica = !report.records(Record.emptyReplica.kind, as: [String: String].self).isEmpty
    restoring = UnfinishedRestore(report)
    runningPrograms = OperatorProgram.running(in: report)
    dns = outcome(.dns)
    nameServers = report.records(NameServerRecord.kind)
    checks = outcome(.checks)
    probes = [:]
    for probe in report.records(ProbeRecord.kind, as: ProbeRecord.self) {
      probes[probe.name] = probe.reading
    }
    for words in Self.lines(outcome(.ages)).map({ $0.split(separator: " ") }) where words.count == 2
    {
      ages[String(words[0])] = NodeNumbers.Size.read(words[1])
    }
    for question in [Question.paths, .timedatectl] { _ = notingFailure(question) }
    self.failures = failures
  }

  private static func lines(_ outcome: OutcomeRecord?) -> [Substring] {
    ReportText.lines(outcome?.text ?? "")
  }

  private static func path(in line: Substring, that state: String) -> String? {
    line.hasPrefix(state + " /") ? String(line.dropFirst(state.count + 1)) : nil
  }

  /// Parses a line of `ip -o -4 address show`, such as `2: eth0 inet 10.1.1.49/24 brd …`.
  private static func address(_ line: Substring) -> IPv4Address? {
    let words = line.split(separator: " ")
    guard let inet = words.firstIndex(of: "inet"), inet + 1 < words.count else { return nil }
    return words[inet + 1].split(separator: "/").first.flatMap { IPv4Address($0) }
  }
}
