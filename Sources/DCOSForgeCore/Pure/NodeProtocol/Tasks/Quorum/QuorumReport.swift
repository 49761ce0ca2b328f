package import ForgeModel
import ForgeSupport

/// A ZooKeeper server's response to the `srvr` command.
package enum ZooKeeperResponse: Hashable, Sendable {
  package enum Mode: String, Sendable {
    case leader
    case follower
    /// The mode of a server that is configured without an ensemble.
    case standalone
  }

  case serving(Mode, zxid: String)
  /// A server that runs, but has no quorum.
  case notServing
  /// A server that accepts the connection but does not respond.
  case hanging
  case unreachable(String)
  /// An unexpected response, with the start of its text.
  case garbled(String)

  /// The result when nothing listens, because the server has exited or has not started.
  package static let refused = ZooKeeperResponse.unreachable("connection refused")

  package var mode: Mode? {
    if case .serving(let mode, _) = self { mode } else { nil }
  }

  /// The upper half of the zxid, which each election increases. A new follower still reports 0.
  package var epoch: UInt64? {
    guard case .serving(_, let zxid) = self else { return nil }
    return UInt64(zxid.dropFirst("0x".count), radix: 16).map { $0 >> 32 }
  }

  package var observation: String {
    switch self {
    case .serving(let mode, _): mode.rawValue
    case .notServing: "running without a quorum"
    case .hanging: "accepts connections on port 2181 but does not respond"
    case .unreachable(let reason): "unreachable on port 2181 (\(reason))"
    case .garbled(let text): "unexpected response \"\(text)\""
    }
  }

  package struct Record: Codable, Hashable, Sendable {
    static let kind = "zookeeper"

    package var server: String
    /// The status: 0 for success, 124 for a timeout, 142 for a timeout after the connection was
    /// accepted, 69 if the node could not send the query, and otherwise the shell's exit status.
    @InRange<NodeNumbers.ExitStatus> package var status: Int
    package var text: String
    package var error: String

    /// The reason why the node could not send its query, which leaves ZooKeeper's state unknown.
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
      let parts = line.split(separator: ":", maxSplits: 1).map(\.trimmed)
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
      self = .garbled(record.text.trimmed.shortened(to: 80))
    } else if record.error.contains("refused") {
      self = .refused
    } else if record.error.isEmpty {
      self = .unreachable("connection closed without a response")
    } else {
      // The error looks like "bash: /dev/tcp/10.1.1.50/2181: No route to host".
      let reason = record.error.split(separator: ":").last.map(\.trimmed) ?? ""
      self = .unreachable(reason)
    }
  }
}

/// Exhibitor's view of the ZooKeeper ensemble.
package enum ExhibitorResponse: Hashable, Sendable {
  package struct Server: Hashable, Sendable {
    /// The server's address as configured in Exhibitor.
    package var hostname: String
    /// Exhibitor's state code: 0 for latent, 1 for down, 2 for not serving, and 3 for serving.
    package var code: Int
    /// Exhibitor's text for the state, such as `serving`.
    package var description: String
    /// Whether the server leads the ensemble or is standalone.
    package var isLeader: Bool
  }

  /// The listed servers, sorted by host name.
  case servers([Server])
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
package struct QuorumReport: Hashable, TaskReport {
  /// The address of the querying master, or nil if the node has none of the masters' addresses.
  package var observer: IPv4Address?
  package var servers: [IPv4Address: ZooKeeperResponse]
  /// The response of the master's own Exhibitor.
  package var exhibitor: ExhibitorResponse
  /// Whether the master's ZooKeeper last joined a leader at least 30 seconds ago.
  package var isSettled = false
  /// Whether Exhibitor's list of servers is fixed, and its polls will reach ZooKeeper. It then has
  /// no reason to restart a server that serves.
  package var hasStaticBackend = false
  /// The number of followers that the master's ZooKeeper, if it leads, counts as synchronized.
  package var syncedFollowers: Int?

  package struct ObserverRecord: Codable, Hashable, Sendable {
    static let kind = "observer"

    /// The master's address, or empty if the node has none of the masters' addresses.
    package var address: String
    var settled: Bool?
    var `static`: Bool?
    var followers: UInt8?

    package init(
      address: String, settled: Bool? = nil, isStatic: Bool? = nil, followers: UInt8? = nil
    ) {
      self.address = address
      self.settled = settled
      self.static = isStatic
      self.followers = followers
    }
  }

  private static let exhibitor = "exhibitor"

  package init(
    observer: IPv4Address?, servers: [IPv4Address: ZooKeeperResponse], exhibitor: ExhibitorResponse
  ) {
    self.observer = observer
    self.servers = servers
    self.exhibitor = exhibitor
  }

  package init(_ report: NodeReport, on node: NodeName) throws(ForgeError) {
    let observer: ObserverRecord = try report.record(ObserverRecord.kind)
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
    hasStaticBackend = observer.static == true
    syncedFollowers = observer.followers.map(Int.init)
  }

  /// Returns the output that a node would print. `answer` is nil for a node that is not a master.
  package static func text(
    _ observer: ObserverRecord, servers: [ZooKeeperResponse.Record], exhibitor answer: HTTPResult?
  ) -> String {
    NodeReport.line(ObserverRecord.kind, observer)
      + servers.map { NodeReport.line(ZooKeeperResponse.Record.kind, $0) }.joined()
      + (answer.map { NodeReport.line(exhibitor, $0) } ?? "") + NodeReport.end
  }
}
