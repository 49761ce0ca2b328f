import ForgeModel
import FoundationEssentials

extension HealthReport {
  /// The health script prints the state of the node's DC/OS installation as a JSON record with this
  /// name.
  static let installation = "installation"

  /// A command that the health script runs. The raw value is the kind of the ``OutcomeRecord`` that
  /// carries its result.
  package enum Question: String, Sendable {
    /// Reads the unit states with `systemctl show`.
    case units
    /// The health script reads the free space of the node's file systems.
    case disk
    /// The health script lists the node's own IP addresses.
    case addresses
    /// Lists the ARP table.
    case neighbours
    /// The health script pings the Docker daemon.
    case docker
    /// The health script lists the rules of the node's packet filter.
    case filter
    /// Runs DC/OS's `detect_ip`.
    case detect
    /// Looks up `ready.spartan` in DNS.
    case dns
    /// The health script runs DC/OS's own node checks.
    case checks
    /// Reads the exit status of the previous run of DC/OS's checks, which a systemd timer starts
    /// periodically. It is reported only while the next run is in progress.
    case previousChecks = "previous-checks"
    /// Probes TCP ports on other nodes, and reports failures as ``PortProbeRecord`` values.
    case paths
    /// Lists the listening TCP sockets with `ss -lnt`.
    case listeners
    /// The health script reads how many seconds the systemd units of each DC/OS component have been
    /// running.
    case ages
    /// Runs `ping` once for each other master.
    case echoes
    /// The health script reads the clock's state with `timedatectl` after its other ways of reading
    /// it have failed. The result is reported only if `timedatectl` fails too.
    case timedatectl
  }

  /// The exit status and output of one diagnostic command that the health script ran on a node.
  package struct OutcomeRecord: Codable, Hashable, Sendable {
    /// This is the diagnostic command's exit status, which is 124 if it timed out.
    @InRange<NodeNumbers.ExitStatus> package var status: Int
    /// This is the diagnostic command's standard output.
    package var text: String
    package var error: String

    package init(status: Int = 0, text: String = "", error: String = "") {
      self.status = status
      self.text = text
      self.error = error
    }
  }

  /// The health script's `time` record, which has the node's wall-clock time at the start and end
  /// of that script, in milliseconds since 1970.
  package struct TimeRecord: Codable, Hashable, Sendable {
    package static let kind = "time"

    @InRange<NodeNumbers.EpochMilliseconds> package var began: Int64
    @InRange<NodeNumbers.EpochMilliseconds> package var ended: Int64

    package init(began: Int64, ended: Int64) {
      self.began = began
      self.ended = ended
    }

    /// This is the time record as a line of JSON, which the health script prints just before its
    /// `end` record.
    var line: String { #"{"record":"\#(Self.kind)","began":\#(began),"ended":\#(ended)}"# + "\n" }
  }

  /// The `knock` record, which describes a port on another node that could not be reached.
  package struct PortProbeRecord: Codable, Hashable, Sendable {
    static let kind = "knock"

    /// This is the address of the node whose port was probed.
    package var server: String
    @InRange<NodeNumbers.Port> package var port: Int
    /// The port probe's status is 1 for an error, 124 for no response, 125 if there was too little
    /// time to tell, and 90 (EMSGSIZE) if only large packets are lost.
    @InRange<NodeNumbers.ExitStatus> package var status: Int
    /// This is the shell's error message from the failed attempt to connect to the port.
    package var error: String

    package init(server: String, port: Int, status: Int, error: String = "") {
      self.server = server
      self.port = port
      self.status = status
      self.error = error
    }

    /// This is the node's MTU if the port responds to small requests but packets of MTU size are
    /// lost, and nil otherwise.
    package var lostPacketSize: Int? {
      status == 90 ? NodeNumbers.Port.read(error.trimmingPrefix("MTU ")) : nil
    }

    package var isRefused: Bool { error.hasSuffix("Connection refused") }
  }

  /// The `name-server` record, which tells whether a name server responded.
  package struct NameServerRecord: Codable, Hashable, Sendable {
    static let kind = "name-server"

    package var server: String
    /// The DNS query's status is 0 for any response, 142 for no response, and otherwise the shell's
    /// exit status.
    @InRange<NodeNumbers.ExitStatus> package var status: Int

    package init(server: String, status: Int = 0) {
      self.server = server
      self.status = status
    }
  }

  /// The `probe` record, which has the name of a health probe and its HTTP result.
  package struct ProbeRecord: Codable, Hashable, Sendable {
    static let kind = "probe"

    package var name: HealthProbe.Kind
    package var reading: HTTPResult

    package init(name: HealthProbe.Kind, reading: HTTPResult) {
      self.name = name
      self.reading = reading
    }

    private enum Key: CodingKey { case name }

    /// Decodes the name and the fields of the result from one flat JSON object.
    package init(from decoder: any Decoder) throws {
      name = try decoder.container(keyedBy: Key.self).decode(HealthProbe.Kind.self, forKey: .name)
      reading = try HTTPResult(from: decoder)
    }

    /// Encodes the name and the fields of the result as one flat JSON object.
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
    /// The master's replica of Mesos's replicated log has no entries.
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

  /// Returns what the health script would print on a node: `lines`, followed by the time record.
  /// Pass nil for `time` if `lines` already contains it.
  package static func text(_ lines: String, _ time: TimeRecord?) -> String {
    lines + (time?.line ?? "") + NodeReport.end
  }
}
