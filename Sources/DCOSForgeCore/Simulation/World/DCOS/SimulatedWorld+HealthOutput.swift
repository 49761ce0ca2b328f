import ForgeModel
import ForgeNodeProtocol
import ForgePorts
import ForgeSupport

extension QuorumRequest: SimulatedTask {
  func simulate(_ run: TaskRun) async throws(ForgeError) -> CommandResult {
    try await run.query { world, node in world.quorum(masters, node) }
  }
}

extension HealthRequest: SimulatedTask {
  func simulate(_ run: TaskRun) async throws(ForgeError) -> CommandResult {
    let result = try await run.query { $0.health(self, $1) }
    let name = try run.node.name
    for case .answersSlowly(name, let count) in try run.change({ world, _ in world.faults }) {
      let lines = result.standardOutput.split(separator: "\n").prefix(count)
      try await run.hang(after: lines.map { $0 + "\n" }.joined())
    }
    return result
  }
}

extension SimulatedWorld {
  // MARK: quorum

  /// Everything that the output of the quorum script depends on, which serves as its cache key.
  private struct QuorumView: Hashable {
    var observer: QuorumReport.ObserverRecord
    var servers: [ZooKeeperResponse.Record]
    var exhibitor: HTTPResult?

    var text: String { QuorumReport.text(observer, servers: servers, exhibitor: exhibitor) }
  }

  fileprivate func quorum(_ masters: [IPv4Address], _ node: SimulatedNode) -> CommandResult {
    let own = node.address.flatMap { masters.contains($0) ? $0 : nil }
    // A standalone ZooKeeper server writes no epoch file.
    let isSettled =
      masters.count > 1 && ensemble.completeSince.map { now.since($0) >= .seconds(30) } == true
    let followers = UInt8(clamping: ensemble.serving.count - 1)
    let view = QuorumView(
      observer: .init(
        address: own?.description ?? "", settled: isSettled,
        isStatic: !faults.contains(.sharedExhibitorBackend),
        followers: own.flatMap(mode) == .leader ? followers : nil),
      servers: masters.map { zooKeeper($0, from: node) },
      exhibitor: own == nil ? nil : exhibitor(node))
    return printed(view, \.text)
  }

  func zooKeeper(
    _ server: IPv4Address, from node: SimulatedNode
  ) -> ZooKeeperResponse.Record {
    let name = server.description
    guard let peer = disk(at: server).flatMap({ machines[$0] }), peer.isUp else {
      return .init(server: name, status: 1, error: "bash: /dev/tcp/\(name)/2181: No route to host")
    }
    if !reaches(from: node, to: peer, port: 2181) {
      return .init(server: name, status: 124)
    }
    guard peer.runsZooKeeper else {
      return .init(
        server: name, status: 1, error: "bash: /dev/tcp/\(name)/2181: Connection refused")
    }
    guard let mode = mode(of: server) else {
      return .init(
        server: name, text: "This ZooKeeper instance is not currently serving requests\n")
    }
    return .init(
      server: name,
      text: "Zookeeper version: 3.4.13\nZxid: 0x\(String(ensemble.round, radix: 16))00000003\n"
        + "Mode: \(mode.rawValue)\nNode count: 42\n")
  }

  func mode(of server: IPv4Address) -> ZooKeeperResponse.Mode? {
    guard ensemble.serving.contains(server) || ensemble.secondLeader == server else { return nil }
    if ensemble.members.count == 1 { return .standalone }
    return ensemble.leader == server || ensemble.secondLeader == server ? .leader : .follower
  }

  /// Returns the cluster status from the node's own Exhibitor, which reflects its last poll.
  func exhibitor(_ node: SimulatedNode) -> HTTPResult {
    let url = "http://\(node.address?.description ?? ""):8181/exhibitor/v1/cluster/status"
    guard node.exhibitorStarted != nil else { return Self.refused(url) }
    let words = ["latent", "down", "not serving", "serving"]
    let view =
      node.exhibitorView.isEmpty
      ? ensemble.members.map { .init(address: $0, code: 0, isLeader: false) } : node.exhibitorView
    let entries = view.map { member in
      """
      {"hostname":"\(member.address)","code":\(member.code),\
      "description":"\(words[member.code])","isLeader":\(member.isLeader)}
      """
    }
    return HTTPResult(url: url, text: "[\(entries.joined(separator: ","))]")
  }

  static func refused(_ url: String) -> HTTPResult {
    HTTPResult(status: 7, http: 0, url: url, error: "Connection refused")
  }

  // MARK: health

  fileprivate func health(_ request: HealthRequest, _ node: SimulatedNode) -> CommandResult {
    let account = SimulatedHealth(of: node, asked: request, in: self)
    let jump: Int64 = faults.contains(.clockJumps(node.name)) ? 120_000 : 0
    let time = VirtualClock.calendarStart + now.sinceStart.wholeMilliseconds + jump + clockOffset
    return .printed(
      HealthReport.text(
        cache.value(of: account) { account.text } + (drift(on: node)?.text ?? "")
          + (node.restoring?.text ?? "") + node.runningPrograms
          + (request.account == nil ? "" : node.keys.line),
        account.hides(HealthReport.TimeRecord.kind) ? nil : .init(began: time, ended: time)))
  }
}
