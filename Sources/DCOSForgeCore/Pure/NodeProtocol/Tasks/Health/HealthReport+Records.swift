import ForgeModel
import FoundationEssentials

extension HealthReport {
  static let installation = "installation"

  /// A command that the health script runs. The raw value is the kind of its ``OutcomeRecord``.
  package enum Question: String, Sendable {
    /// The unit states from `systemctl show`.
    case units
    case disk
    case addresses
    case neighbours
    /// A ping of the Docker daemon.
    case docker
    case filter
    /// The state of dcosforge's own packet filter.
    case packetFilter = "packet-filter"
    /// DC/OS's `detect_ip`.
    case detect
    /// A lookup of `ready.spartan`.
    case dns
    /// DC/OS's own node checks.
    case checks
    /// The exit status of the previous periodic checks, reported only while they run again.
    case previousChecks = "previous-checks"
    /// Probes of TCP ports on other nodes. Failures become ``PortProbeRecord`` values.
    case paths
    /// The kernel's route to each node whose ports are probed.
    case routes
    /// The listening TCP sockets from `ss -lnt`.
    case listeners
    /// The time that the units of each DC/OS component have been running, in seconds.
    case ages
    /// One run of `ping` for each other master.
    case echoes
    /// The last resort for reading the clock's state, reported only if it fails too.
    case timedatectl
  }

  /// The exit status and output of one command of the health script.
  package struct OutcomeRecord: Codable, Hashable, Sendable {
    /// The exit status, which is 124 after a timeout.
    @InRange<NodeNumbers.ExitStatus> package var status: Int
    package var text: String
    package var error: String

    package init(status: Int = 0, text: String = "", error: String = "") {
      self.status = status
      self.text = text
      self.error = error
    }
  }

  /// The node's wall-clock time at the start and end of the health script.
  package struct TimeRecord: Codable, Hashable, Sendable {
    package static let kind = "time"

    @InRange<NodeNumbers.EpochMilliseconds> package var began: Int64
    @InRange<NodeNumbers.EpochMilliseconds> package var ended: Int64

    package init(began: Int64, ended: Int64) {
      self.began = began
      self.ended = ended
    }

    var line: String { #"{"record":"\#(Self.kind)","began":\#(began),"ended":\#(ended)}"# + "\n" }
  }

  /// A port on another node that could not be reached.
  package struct PortProbeRecord: Codable, Hashable, Sendable {
    static let kind = "knock"

    package var server: String
    @InRange<NodeNumbers.Port> package var port: Int
    /// The status: 1 for an error, 124 for no response, 125 if there was too little time to tell,
    /// and 90 (EMSGSIZE) if only large packets are lost.
    @InRange<NodeNumbers.ExitStatus> package var status: Int
    package var error: String

    package init(server: String, port: Int, status: Int, error: String = "") {
      self.server = server
      self.port = port
      self.status = status
      self.error = error
    }

    /// The node's MTU, if small requests get through but packets of that size are lost.
    package var lostPacketSize: Int? {
      status == 90 ? NodeNumbers.Port.read(error.trimmingPrefix("MTU ")) : nil
    }

    package var isRefused: Bool { error.hasSuffix("Connection refused") }
  }

  package struct NameServerRecord: Codable, Hashable, Sendable {
    static let kind = "name-server"

    package var server: String
    /// The status: 0 for any response, 142 for none, and otherwise the shell's exit status.
    @InRange<NodeNumbers.ExitStatus> package var status: Int

    package init(server: String, status: Int = 0) {
      self.server = server
      self.status = status
    }
  }

  /// A health probe's name and HTTP result, encoded as one flat JSON object.
  package struct ProbeRecord: Codable, Hashable, Sendable {
    static let kind = "probe"

    package var name: HealthProbe.Kind
    package var reading: HTTPResult

    package init(name: HealthProbe.Kind, reading: HTTPResult) {
      self.name = name
      self.reading = reading
    }

    private enum Key: CodingKey { case name }

    package init(from decoder: any Decoder) throws {
      name = try decoder.container(keyedBy: Key.self).decode(HealthProbe.Kind.self, forKey: .name)
      reading = try HTTPResult(from: decoder)
    }

    package func encode(to encoder: any Encoder) throws {
      var container = encoder.container(keyedBy: Key.self)
      try container.encode(name, forKey: .name)
      try reading.encode(to: encoder)
    }
  }

  /// Any record that the health script prints, except the `time` record.
  package enum Record {
    case installation(InstallationRecord)
    case clock(ClockRecord)
    case outcome(Question, OutcomeRecord)
    case zooKeeper(ZooKeeperResponse.Record)
    case knock(PortProbeRecord)
    case nameServer(NameServerRecord)
    case probe(ProbeRecord)
    /// A replica of Mesos's replicated log that has no entries.
    case emptyReplica

    package var kind: String {
      switch self {
      case .installation: HealthReport.installation
      case .clock: ClockRecord.kind
      case .outcome(let question, _): question.rawValue
      case .zooKeeper: ZooKeeperResponse.Record.kind
      case .knock: PortProbeRecord.kind
      case .nameServer: NameServerRecord.kind
      case .probe: ProbeRecord.kind
      case .emptyReplica: "empty-replica"
      }
    }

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

  /// Returns what the health script would print: the records in `lines`, then `time`, if given.
  package static func text(_ lines: String, _ time: TimeRecord?) -> String {
    lines + (time?.line ?? "") + NodeReport.end
  }
}
