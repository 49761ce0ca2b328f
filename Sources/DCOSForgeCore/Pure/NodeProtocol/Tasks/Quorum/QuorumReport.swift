package import ForgeModel
import ForgeSupport

/// A ZooKeeper server's response to the `srvr` command.
package enum ZooKeeperResponse: Hashable, Sendable {
  package enum Mode: String, Sendable {
    case leader
    case follower
    /// The server is configured to run without an ensemble.
    case standalone
  }

  /// The server is serving requests.
  case serving(Mode, zxid: String)
  /// The server is running, but has no quorum.
  case notServing
  /// The server accepts the connection but does not respond, so its process is hung.
  case hanging
  /// The server could not be reached, for the given reason.
  case unreachable(String)
  /// The server sent an unexpected response, which starts with the given text.
  case garbled(String)

  /// Nothing listens on the port, because the server's process has exited or has not started.
  package static let refused = ZooKeeperResponse.unreachable("connection refused")

  /// The mode is nil unless the server is serving requests.
  package var mode: Mode? {
    if case .serving(let mode, _) = self { mode } else { nil }
  }

  /// This describes the response for use in messages.
  package var observation: String {
    switch self {
    case .serving(let mode, _): mode.rawValue
    case .notServing: "running without a quorum"
    case .hanging: "accepts connections on port 2181 but does not respond"
    case .unreachable(let reason): "unreachable on port 2181 (\(reason))"
    case .garbled(let text): "unexpected response \"\(text)\""
    }
  }

  /// The result that a node prints for each ZooKeeper server that it queried.
  package struct Record: Codable, Hashable, Sendable {
    static let kind = "zookeeper"

    package var server: String
    /// This is the exit status of the query to ZooKeeper: 0 for success, 124 for a timeout, 142 for
    /// a timeout after the connection was accepted, and 69 if the node could not send the query.
    /// Any other value is the shell's exit status.
    @InRange<NodeNumbers.ExitStatus> package var status: Int
    /// This is the ZooKeeper server's response to the `srvr` command.
    package var text: String
    /// This is the shell's error output from the attempt to query the ZooKeeper server.
    package var error: String

    /// This explains why the node could not send its query to ZooKeeper, so that ZooKeeper's state
    /// is unknown. It is nil if the query was sent.
    var failure: String? {
      guard status == 69 else { return nil }
      return error.isEmpty ? "cannot write to /run" : ReportText.oneLine(error)
    }

    package init(server: String, status: Int = 0, text: String = "", error: String = "") {
      self.server = server
      self.status = status
      self.text = text
      self.error = error
    }
  }

  package init(_ record: Record) {
    var mode: Mode?
    var zxid = ""
    for line in ReportText.lines(record.text) {
      let parts = line.split(separator: ":", maxSplits: 1).map(ReportText.trimmed)
      guard parts.count == 2 else { continue }
      if parts[0] == "Mode" { mode = Mode(rawValue: parts[1]) }
      if parts[0] == "Zxid" { zxid = parts[1] }
    }
    // A response that is truncated, or that does not come from ZooKeeper, does not say whether the
    // server is a leader or a follower.
    if let mode, record.status == 0 {
      self = .serving(mode, zxid: zxid)
    } else if record.text.contains("not currently serving requests") {
      self = .notServing
    } else if record.status == 142 {
      self = .hanging
    } else if record.status == 124 || record.status == 137 {
      self = .unreachable("timed out")
    } else if !record.text.isEmpty {
      self = .garbled(ReportText.trimmed(record.text).shortened(to: 80))
    } else if record.error.contains("refused") {
      self = .refused
    } else if record.error.isEmpty {
      self = .unreachable("connection closed without a response")
    } else {
      // The error looks like "bash: /dev/tcp/10.1.1.50/2181: No route to host".
      let reason = record.error.split(separator: ":").last.map(ReportText.trimmed) ?? ""
      self = .unreachable(reason)
    }
  }
}

/// Exhibitor's view of the ZooKeeper ensemble.
package enum ExhibitorResponse: Hashable, Sendable {
  package struct Server: Hashable, Sendable {
    /// The host name is the server's address as configured in Exhibitor.
    package var hostname: String
    /// This is Exhibitor's state code for the server: 0 for latent, 1 for down, 2 for not serving,
    /// and 3 for serving.
    package var code: Int
    /// This is Exhibitor's text for the server's state, such as `serving`.
    package var description: String
    /// This is true for the ensemble's leader, and also for a standalone server.
    package var isLeader: Bool

    package init(hostname: String, code: Int, description: String, isLeader: Bool) {
      self.hostname = hostname
      self.code = code
      self.description = description
      self.isLeader = isLeader
    }
  }

  /// Exhibitor listed these servers, which are sorted by host name.
  case servers([Server])
  /// Exhibitor gave no usable response, for the given reason.
  case failed(String)

  private struct Entry: Decodable {
    var hostname: String
    var code: Int
    var description: String?
    var isLeader: Bool?
  }

  /// Parses the response from `/exhibitor/v1/cluster/status`.
  package init(_ reading: HTTPResult) {
    guard reading.isGood else {
      self = .failed(reading.observation)
      return
    }
    guard let entries = ReportText.decode([Entry].self, from: reading.text) else {
      self = .failed("no list of servers: \(reading.text.shortened(to: 80))")
      return
    }
    self = .servers(
      entries.map {
        Server(
          hostname: $0.hostname, code: $0.code, description: $0.description ?? "code \($0.code)",
          isLeader: $0.isLeader ?? false)
      }.sorted { $0.hostname < $1.hostname })
  }
}

/// One master's view of ZooKeeper and Exhibitor, read in one SSH exchange.
package struct QuorumReport: Hashable, Sendable {
  /// This is the address of the master from which ZooKeeper was queried, or nil if that node has
  /// none of the masters' addresses.
  package var observer: IPv4Address?
  /// This maps each ZooKeeper server's address to its response.
  package var servers: [IPv4Address: ZooKeeperResponse]
  /// This is the response of the reporting master's own Exhibitor.
  package var exhibitor: ExhibitorResponse
  /// This is true if this master's ZooKeeper last joined a leader at least 30 seconds ago.
  package var isSettled = false

  /// Identifies the master from which ZooKeeper and Exhibitor were queried. The script on that
  /// master prints it as its `observer` line.
  package struct ObserverRecord: Codable, Hashable, Sendable {
    static let kind = "observer"

    /// This is the address of the node from which ZooKeeper was queried, or empty if that node has
    /// none of the masters' addresses.
    package var address: String
    var settled: Bool?

    package init(address: String, settled: Bool? = nil) {
      self.address = address
      self.settled = settled
    }
  }

  /// This name labels the line of a master's script output that carries the response of its own
  /// Exhibitor.
  private static let exhibitor = "exhibitor"

  package init(
    observer: IPv4Address?, servers: [IPv4Address: ZooKeeperResponse], exhibitor: ExhibitorResponse
  ) {
    self.observer = observer
    self.servers = servers
    self.exhibitor = exhibitor
  }

  /// Parses the output of ``NodeTask/readQuorum(masters:)``. Throws a `step` error if the output is
  /// truncated.
  package init(_ result: CommandResult, on node: NodeName) throws(ForgeError) {
    let action = "reading the quorum"
    let report = try NodeReport(result, of: action, on: node.description)
    let observer: ObserverRecord = try report.record(
      ObserverRecord.kind, of: action, on: node.description)
    var servers: [IPv4Address: ZooKeeperResponse] = [:]
    for record in report.records(
      ZooKeeperResponse.Record.kind, as: ZooKeeperResponse.Record.self)
    {
      guard let address = IPv4Address(record.server) else { continue }
      servers[address] = ZooKeeperResponse(record)
    }
    let exhibitor = report.records(Self.exhibitor, as: HTTPResult.self).last
    self.init(
      observer: IPv4Address(observer.address), servers: servers,
      exhibitor: exhibitor.map(ExhibitorResponse.init) ?? .failed("not queried"))
    isSettled = observer.settled == true
  }

  /// Returns the output that the script that queries ZooKeeper and Exhibitor on a node would print
  /// for these responses. `answer` is nil for a node that is not one of the masters, because such a
  /// node does not query Exhibitor.
  package static func text(
    _ observer: ObserverRecord, servers: [ZooKeeperResponse.Record], exhibitor answer: HTTPResult?
  ) -> String {
    NodeReport.line(ObserverRecord.kind, observer)
      + servers.map { NodeReport.line(ZooKeeperResponse.Record.kind, $0) }.joined()
      + (answer.map { NodeReport.line(exhibitor, $0) } ?? "") + NodeReport.end
  }
}
