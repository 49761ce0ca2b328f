import ForgeDCOS
import ForgeModel
import ForgePorts

/// The choice of the Admin Router that gets the tunnel's requests. A master keeps them until it
/// fails, and is then tried last.
actor RouterChoice {
  /// The most logins that wait for a request, which is how many a browser sends at once.
  private static let idleLimit = 6

  private let relay: MasterRelay
  private let say: @Sendable (String) -> Void
  private var order: [NodeSpec]
  /// The master that took the last request, or nil if none could.
  private var current: NodeName?
  /// Each request has a login to itself, so that streams do not use up sshd's `MaxSessions`. One
  /// that is dropped from here closes itself.
  private var idle: [NodeName: [any NodeConnection]] = [:]

  init(_ relay: MasterRelay, first: NodeName?, say: @escaping @Sendable (String) -> Void) {
    self.relay = relay
    self.say = say
    let index = relay.masters.firstIndex { $0.name == first } ?? 0
    order = Array(relay.masters[index...] + relay.masters[..<index])
    current = order.first?.name
  }

  /// Connects the client to one Admin Router. If none takes it, returns the reason for each.
  func connect(_ client: MasterRelay.Client) async -> String? {
    // A master that has lost its power is only silent, and an open login shows that soonest.
    if let master = order.first, let connection = idle[master.name]?.popLast(),
      await connect(client, to: master, over: connection, within: relay.timeout / 3) == nil
    {
      return nil
    }
    var reasons: [String] = []
    for master in order where !Task.isCancelled {
      guard let reason = await connect(client, to: master, over: nil, within: relay.timeout) else {
        return nil
      }
      reasons.append("\(master.name): \(reason)")
    }
    let text = (["no master responds"] + reasons).joined(separator: "\n  ")
    if current.take() != nil, !Task.isCancelled { say(text) }
    return text
  }

  private func connect(
    _ client: MasterRelay.Client, to master: NodeSpec, over open: (any NodeConnection)?,
    within timeout: Duration
  ) async -> String? {
    var connection = open
    var reason = "Admin Router refuses the connection"
    do throws(ForgeError) {
      if connection == nil { connection = try await relay.logIn(master) }
      if let connection,
        try await relay.connect(
          client, to: Endpoint.Service.dashboard.port, of: master, over: connection,
          within: timeout, connected: { await self.choose(master.name) })
      {
        idle[master.name] = (idle[master.name, default: []] + [connection]).suffix(Self.idleLimit)
        return nil
      }
    } catch {
      reason = error.summary
    }
    order = order.filter { $0.name != master.name } + [master]
    idle[master.name] = nil
    return reason
  }

  private func choose(_ master: NodeName) {
    if current != master { say("the tunnel now leads to \(master)") }
    current = master
  }
}
