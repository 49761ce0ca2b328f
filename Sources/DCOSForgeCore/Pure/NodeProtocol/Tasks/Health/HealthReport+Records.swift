import ForgeModel
import FoundationEssentials

/// What ``NodeTask/readHealth(_:)`` prints.
extension HealthReport {
  /// The kind of the ``InstallationRecord``.
  static let installation = "installation"

  /// What a command of the node is asked, by the kind of its ``OutcomeRecord``.
  package enum Question: String, Sendable {
    /// The units' states, as `systemctl show` prints them.
    case units
    /// The room of file systems.
    case disk
    /// The node's own addresses.
    case addresses
    /// The ARP table.
    case neighbours
    /// A ping of the Docker daemon.
    case docker
    /// The rules of the packet filter.
    case filter
    /// DC/OS's `detect_ip`.
    case detect
    /// The query for `ready.spartan`.
    case dns
    /// DC/OS's own checks.
    case checks
    /// The exit status of their previous run by timer; only while the next one is running.
    case previousChecks = "previous-checks"
    /// The TCP probes of other nodes, whose results are ``PortProbeRecord``s.
    case paths
    /// `ss -lnt`.
    case listeners
    /// For how many seconds each component's units have been running.
    case ages
    /// `ping`, once for each other master.
    case echoes
    /// The last means of reading the clock; printed only if that failed too.
    case timedatectl
  }

  /// How a command ended, and what it printed: the records of ``Question``.
  package struct OutcomeRecord: Codable, Hashable, Sendable {
    /// The exit status; 124 when it took too long.
    @InRange<NodeNumbers.ExitStatus> package var status: Int
    /// What it printed.
    package var text: String
    /// What it complained of.
    package var error: String

    package init(status: Int = 0, text: String = "", error: String = "") {
      self.status = status
      self.text = text
      self.error = error
    }
  }

  /// The node's calendar time in milliseconds since 1970 (`time`).
  package struct TimeRecord: Codable, Hashable, Sendable {
    /// The kind under which it is printed.
    package static let kind = "time"

    /// When the script began.
    @InRange<NodeNumbers.EpochMilliseconds> package var began: Int64
    /// When it ended.
    @InRange<NodeNumbers.EpochMilliseconds> package var ended: Int64

    package init(began: Int64, ended: Int64) {
      self.began = began
      self.ended = ended
    }

    /// The line that the script prints last but one.
    var line: String { #"{"record":"\#(Self.kind)","began":\#(began),"ended":\#(ended)}"# + "\n" }
  }

  /// A port of another node that was not reached (`knock`).
  package struct PortProbeRecord: Codable, Hashable, Sendable {
    static let kind = "knock"

    /// The other node's address.
    package var server: String
    /// The port.
    @InRange<NodeNumbers.Port> package var port: Int
    /// 1 on an error, 124 when nothing came back, 125 when the time was too short to tell, and
    /// 90 (EMSGSIZE) when only large packets are lost.
    @InRange<NodeNumbers.ExitStatus> package var status: Int
    /// What the shell complained of.
    package var error: String

    package init(server: String, port: Int, status: Int, error: String = "") {
      self.server = server
      self.port = port
      self.status = status
      self.error = error
    }

    /// The node's MTU, if the port answers small requests and packets of that size are lost.
    package var lostPacketSize: Int? {
      status == 90 ? NodeNumbers.Port.read(error.trimmingPrefix("MTU ")) : nil
    }

    package var isRefused: Bool { error.hasSuffix("Connection refused") }
  }

  /// Whether a name server answered (`name-server`).
  package struct NameServerRecord: Codable, Hashable, Sendable {
    static let kind = "name-server"

    /// Its address, as the node writes it.
    package var server: String
    /// 0 when anything came back, 142 when nothing did, else the shell's status.
    @InRange<NodeNumbers.ExitStatus> package var status: Int

    package init(server: String, status: Int = 0) {
      self.server = server
      self.status = status
    }
  }

  /// The answer of a probe (`probe`); besides this it holds an ``HTTPReading``.
  package struct ProbeRecord: Codable, Hashable, Sendable {
    static let kind = "probe"

    /// What was asked.
    package var name: HealthProbe.Kind
    /// The answer.
    package var reading: HTTPReading

    package init(name: HealthProbe.Kind, reading: HTTPReading) {
      self.name = name
      self.reading = reading
    }

    private enum Key: CodingKey { case name }

    /// Reads both from one object.
    package init(from decoder: any Decoder) throws {
      name = try decoder.container(keyedBy: Key.self).decode(HealthProbe.Kind.self, forKey: .name)
      reading = try HTTPReading(from: decoder)
    }

    /// Writes both into one object.
    package func encode(to encoder: any Encoder) throws {
      var container = encoder.container(keyedBy: Key.self)
      try container.encode(name, forKey: .name)
      try reading.encode(to: encoder)
    }
  }

  /// A record of the script, the time aside.
  package enum Record {
    /// How far DC/OS is installed.
    case installation(InstallationRecord)
    /// The clock.
    case clock(ClockRecord)
    /// The outcome of a command.
    case outcome(Question, OutcomeRecord)
    /// The master's own ZooKeeper.
    case zooKeeper(ZooKeeperAnswer.Record)
    /// Another node's port.
    case knock(PortProbeRecord)
    /// A name server.
    case nameServer(NameServerRecord)
    /// A probe's answer.
    case probe(ProbeRecord)
    /// The master's replica of Mesos's log holds no record.
    case emptyReplica

    /// The kind under which it is printed.
    package var kind: String {
      switch self {
      case .installation: HealthReport.installation
      case .clock: ClockRecord.kind
      case .outcome(let question, _): question.rawValue
      case .zooKeeper: ZooKeeperAnswer.Record.kind
      case .knock: PortProbeRecord.kind
      case .nameServer: NameServerRecord.kind
      case .probe: ProbeRecord.kind
      case .emptyReplica: "empty-replica"
      }
    }

    /// The line that the script prints.
    package var line: String {
      switch self {
      case .installation(let record): NodeReport.line(kind, record)
      case .clock(let record): NodeReport.line(kind, record)
      case .outcome(_, let record): NodeReport.line(kind, record)
      case .zooKeeper(let record): NodeReport.line(kind, record)
      case .knock(let record): NodeReport.line(kind, record)
      case .nameServer(let record): NodeReport.line(kind, record)
      case .probe(let record): NodeReport.line(kind, record)
      case .emptyReplica: #"{"record":"\#(kind)"}"# + "\n"
      }
    }
  }

  /// The output of a script that printed these lines, and then the time (nil: it stands among
  /// them).
  package static func text(_ lines: String, _ time: TimeRecord?) -> String {
    lines + (time?.line ?? "") + NodeReport.end
  }
}
