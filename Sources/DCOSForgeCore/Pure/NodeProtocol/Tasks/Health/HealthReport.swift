package import ForgeModel
package import ForgeSupport

/// A systemd unit's state, as `systemctl show` prints it.
package struct UnitState: Hashable, Sendable {
  /// `loaded`, `not-found`, `masked`, `error`.
  package var load: String
  /// `active`, `inactive`, `activating`, `deactivating`, `failed`.
  package var active: String
  /// The finer state, such as `running`, `auto-restart` or `start-pre`.
  package var sub: String
  /// The exit status of the last main process; nil for units without one.
  package var mainStatus: Int?

  package init(load: String, active: String, sub: String, mainStatus: Int? = nil) {
    self.load = load
    self.active = active
    self.sub = sub
    self.mainStatus = mainStatus
  }

  /// Reads the output of `systemctl show` for several units: blocks of `Key=value` lines.
  package static func parse(_ output: String) -> [String: UnitState] {
    var states: [String: UnitState] = [:]
    var values: [Substring: String] = [:]
    let lines = output.utf8.split(
      separator: UInt8(ascii: "\n"), maxSplits: ReportText.lineLimit,
      omittingEmptySubsequences: false)
    for line in lines.prefix(ReportText.lineLimit) + [""[...].utf8] {
      if let sign = line.firstIndex(of: UInt8(ascii: "=")) {
        values[Substring(line[..<sign])] = String(Substring(line[line.index(after: sign)...]))
      }
      guard line.isEmpty else { continue }
      if let id = values["Id"] {
        states[id] = UnitState(
          load: values["LoadState"] ?? "", active: values["ActiveState"] ?? "",
          sub: values["SubState"] ?? "",
          mainStatus: values["ExecMainStatus"].flatMap(NodeNumbers.ExitStatus.read))
      }
      values = [:]
    }
    return states
  }
}

/// Everything that one exchange reads of a node and its components.
///
/// What had not ended when the node's time was up is nil or empty.
package struct HealthReport: Hashable, Sendable {
  /// Whether the script came to its end; false when its caller's time was up before.
  package var isWhole = true
  /// How far DC/OS is installed.
  package var installation: InstallationRecord
  /// What is active, where that may not be what dcosforge has recorded; gates do not ask.
  package var active: ActiveConfiguration?
  /// The node's time at the beginning and the end.
  package var time: TimeRecord?
  /// The clock as the kernel sees it.
  package var clock: ClockRecord?
  /// The file systems under what DC/OS writes to.
  package var disks: [FileSystem]
  /// Those of the paths that DC/OS writes to that cannot be written to.
  package var readOnly: [String]
  /// The paths whose file system returns an I/O error.
  package var unreadable: [String]
  /// The mount points of data disks that are not mounted.
  package var unmounted: [String]
  /// The guest's own addresses.
  package var addresses: [IPv4Address]?
  /// Who has which address in the node's own ARP table; masters and the bootstrap node report it.
  package var neighbours: [Neighbour]
  /// What the Docker daemon says to a ping.
  package var docker: OutcomeRecord?
  /// The rules of the packet filter.
  package var filter: OutcomeRecord?
  /// What DC/OS's `detect_ip` printed; nil where it is not installed.
  package var detected: OutcomeRecord?
  /// The ports of other nodes that were not reached.
  package var knocks: [PortProbeRecord]
  package var listeners: [Listener]
  /// By unit: seconds since its oldest process started.
  package var ages: [String: Int64] = [:]
  /// The other masters' replies to pings; empty unless they were asked for.
  package var echoes: [Echo]
  /// By name: ``HealthProbe/hostUnits``, and the units that the node's `dcos.target` wants.
  package var units: [String: UnitState]
  /// The master's own ZooKeeper; nil on agents.
  package var zooKeeper: ZooKeeperAnswer?
  /// Why the node could not ask its ZooKeeper.
  package var zooKeeperFailure: String?
  /// Whether the master's replica of Mesos's log holds no record on disk.
  package var hasEmptyReplica = false
  /// The query for `ready.spartan`.
  package var dns: OutcomeRecord?
  /// The name servers that the node and DC/OS use.
  package var nameServers: [NameServerRecord]
  /// DC/OS's own checks; nil unless they were run.
  package var checks: OutcomeRecord?
  /// The exit status of their previous run, if the timer is running them now.
  package var previousChecks: Int?
  /// The answers of the probes.
  package var probes: [HealthProbe.Kind: HTTPReading]
  /// The commands that failed, of those whose outcome is not kept above.
  package var failures: [Question: OutcomeRecord] = [:]
  /// What was found in this report at other times; nil for a real node's.
  @Uncompared package var cache: OutputCache? = nil

  /// An entry of the kernel's ARP table that was confirmed within the last minute or is being
  /// confirmed: an older one may report where a machine once was.
  package struct Neighbour: Hashable, Sendable {
    /// The address.
    package var address: IPv4Address
    /// Whose it is.
    package var mac: MACAddress

    /// Reads a line of `ip neighbour`, `10.1.1.49 dev eth0 lladdr 02:dc:0a:01:01:31 REACHABLE`; nil
    /// for anything else.
    package init?(_ line: some StringProtocol) {
      let words = line.split(separator: " ")
      guard let label = words.firstIndex(of: "lladdr"), label + 1 < words.count,
        let address = IPv4Address(words[0]), let mac = MACAddress(words[label + 1])
      else { return nil }
      self.address = address
      self.mac = mac
    }
  }

  /// A listening TCP socket.
  package struct Listener: Hashable, Sendable {
    package var host: String
    package var port: Int
    /// Whether its accept queue is full, so that the kernel drops new connections.
    package var isFull: Bool

    /// Reads a line of `ss -lnt`, `LISTEN 0 50 *:3888 *:*`; nil for anything else.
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

  /// A reply to a ping.
  package struct Echo: Hashable, Sendable {
    /// Who replied.
    package var peer: IPv4Address
    /// The sequence number of the request.
    package var number: UInt16

    /// Reads a line of `ping`, `64 bytes from 10.1.1.50: icmp_seq=3 ttl=64 time=0.4 ms`; nil for
    /// anything else.
    package init?(_ line: Substring) {
      let words = line.split { " :=".contains($0) }
      guard words.count > 5, words[4] == "icmp_seq", let peer = IPv4Address(words[3]),
        let number = UInt16(words[5])
      else { return nil }
      self.peer = peer
      self.number = number
    }
  }

  /// A file system's room, as `stat -f` prints it.
  package struct FileSystem: Hashable, Sendable {
    /// The path that was asked about.
    package var path: String
    /// Its blocks, and those free for everybody; nil where it gives no such numbers.
    package var blocks: Share?
    /// Its inodes: none where there are none to count; nil where it gives no such numbers.
    package var inodes: Share?

    /// How many there are of something, and how many of them are free.
    package struct Share: Hashable, Sendable {
      /// All of them.
      package var all: Int64
      /// The free ones.
      package var free: Int64

      fileprivate init?(all: Substring, free: Substring) {
        guard let all = NodeNumbers.Size.read(all), let free = NodeNumbers.Size.read(free) else {
          return nil
        }
        self.all = all
        self.free = free
      }
    }

    /// Reads a line `path blocks free inodes freeInodes type`; nil for anything else.
    package init?(_ line: some StringProtocol) {
      let words = line.split(separator: " ")
      guard words.count >= 5 else { return nil }
      path = String(words[0])
      blocks = Share(all: Substring(words[1]), free: Substring(words[2]))
      inodes = Share(all: Substring(words[3]), free: Substring(words[4]))
    }
  }

  /// Reads the output of ``NodeTask/readHealth(_:)``; throws category `step` when it is torn.
  package init(_ result: CommandResult, on node: NodeName) throws(ForgeError) {
    // Of two readings in the simulation, most differ in the time alone, which stands at the end.
    guard let cache = result.cache, result.succeeded,
      let (lines, time) = Self.parted(result.standardOutput)
    else {
      self = try Self(whole: result, on: node)
      return
    }
    self = try cache.value(of: lines) { () throws(ForgeError) in
      var report = try Self(whole: result, on: node)
      report.cache = OutputCache()
      return report
    }
    self.time = time
  }

  /// Takes apart what ``text(_:_:)`` made for a script that took no time; nil for other text.
  private static func parted(_ output: String) -> (lines: String, time: TimeRecord)? {
    let head = output.utf8.dropLast(NodeReport.end.utf8.count + "}\n".utf8.count)
    guard let colon = head.lastIndex(of: UInt8(ascii: ":")),
      let moment = NodeNumbers.EpochMilliseconds.read(Substring(head[colon...].dropFirst()))
    else { return nil }
    let time = TimeRecord(began: moment, ended: moment)
    let end = text("", time)
    guard output.hasSuffix(end) else { return nil }
    return (String(Substring(output.utf8.dropLast(end.utf8.count))), time)
  }

  private init(whole result: CommandResult, on node: NodeName) throws(ForgeError) {
    try self.init(NodeReport(result, of: Self.action, on: node.description), on: node)
  }

  /// Reads what ``NodeTask/readHealth(_:)`` had printed when its caller's time was up; nil when not
  /// even the installation is among it.
  package init?(cutOff output: String, on node: NodeName) {
    guard let report = try? Self(NodeReport(reading: output), on: node) else { return nil }
    self = report
    isWhole = false
  }

  private static let action = "checking health"

  private init(_ report: NodeReport, on node: NodeName) throws(ForgeError) {
    func outcome(_ question: Question) -> OutcomeRecord? {
      report.records(question.rawValue, as: OutcomeRecord.self).last
    }
    installation = try report.record(
      Self.installation, of: Self.action, on: node.description)
    active = ActiveConfiguration(report)
    time = report.records(TimeRecord.kind, as: TimeRecord.self).last
    clock = report.records(ClockRecord.kind, as: ClockRecord.self).last
    let disk = Self.lines(outcome(.disk))
    disks = disk.compactMap { FileSystem($0) }
    readOnly = disk.compactMap { Self.path(in: $0, that: "read-only") }
    unreadable = disk.compactMap { Self.path(in: $0, that: "io-error") }
    unmounted = disk.compactMap { Self.path(in: $0, that: "not-mounted") }
    // Part of a list would pass for all of it.
    func complete(_ question: Question) -> OutcomeRecord? {
      outcome(question).flatMap { $0.status == 0 ? $0 : nil }
    }
    addresses = complete(.addresses).map { Self.lines($0).compactMap(Self.address) }
    neighbours = Self.lines(outcome(.neighbours)).compactMap { Neighbour($0) }
    docker = outcome(.docker)
    filter = outcome(.filter)
    detected = outcome(.detect)
    knocks = report.records(PortProbeRecord.kind)
    listeners = Self.lines(outcome(.listeners)).compactMap(Listener.init)
    previousChecks = outcome(.previousChecks)?.status
    let replies = report.records(Question.echoes.rawValue, as: OutcomeRecord.self)
    echoes = ReportText.lines(replies.map(\.text).joined(separator: "\n")).compactMap(Echo.init)
    units = UnitState.parse(complete(.units)?.text ?? "")
    let answer = report.records(ZooKeeperAnswer.Record.kind, as: ZooKeeperAnswer.Record.self).last
    zooKeeperFailure = answer?.failure
    zooKeeper = answer?.failure == nil ? answer.map(ZooKeeperAnswer.init) : nil
    hasEmptyReplica = !report.records(Record.emptyReplica.kind, as: [String: String].self).isEmpty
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
    for question in [Question.units, .paths, .disk, .addresses, .timedatectl] {
      failures[question] = outcome(question).flatMap { $0.status == 0 ? nil : $0 }
    }
  }

  private static func lines(_ outcome: OutcomeRecord?) -> [Substring] {
    ReportText.lines(outcome?.text ?? "")
  }

  /// The path of a line such as `read-only /var/log`; nil for anything else.
  private static func path(in line: Substring, that state: String) -> String? {
    let words = line.split(separator: " ")
    return words.count == 2 && words[0] == state ? String(words[1]) : nil
  }

  /// The address of a line of `ip -o -4 address show`: `2: eth0    inet 10.1.1.49/24 brd …`.
  private static func address(_ line: Substring) -> IPv4Address? {
    let words = line.split(separator: " ")
    guard let inet = words.firstIndex(of: "inet"), inet + 1 < words.count else { return nil }
    return words[inet + 1].split(separator: "/").first.flatMap { IPv4Address($0) }
  }
}
