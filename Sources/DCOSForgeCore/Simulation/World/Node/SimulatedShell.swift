package import ForgeModel
package import ForgePorts

/// One run's SSH access to the nodes of a simulated world.
package struct SimulatedShell: RemoteShell {
  let cluster: SimulatedCluster
  let run: Int
  /// The Ed25519 public key for the login, or nil if every node accepts it.
  var identity: [UInt8]?

  /// Opens a connection. If no running node has the address, it fails only after the whole timeout.
  package func connect(
    to endpoint: NodeEndpoint, timeout: Duration
  ) async throws(ForgeError) -> any NodeConnection {
    let limit = cluster.virtualClock.now.advanced(by: timeout)
    try await cluster.pause(within: cluster.timings.exchange)
    let isThere = try cluster.change { world throws(ForgeError) in
      try world.requireLiveRun(run)
      guard let disk = world.disk(at: endpoint.address) else { return false }
      return world.machines[disk]?.isUp == true && !world.isCutOff(disk)
    }
    if !isThere || cluster.virtualClock.now > limit {
      try await cluster.sleep(until: limit)
      throw ForgeError(
        .unreachable, "no response", on: endpoint.node.description,
        observed: "timed out at \(endpoint.address):\(endpoint.port)", disposition: .retry,
        code: .nodeSilent)
    }
    return try cluster.change { world throws(ForgeError) in
      try world.requireLiveRun(run)
      return try world.connect(to: endpoint, for: self)
    }
  }
}

extension SimulatedWorld {
  mutating func connect(
    to endpoint: NodeEndpoint, for shell: SimulatedShell
  ) throws(ForgeError) -> SimulatedConnection {
    guard let disk = disk(at: endpoint.address), let node = machines[disk], node.isListening else {
      throw Self.refused(endpoint, observed: "connection refused", .sshdStopped)
    }
    if let index = faults.firstIndex(where: {
      if case .connectionRefused(node.name, let times) = $0 { times > 0 } else { false }
    }), case .connectionRefused(let name, let times) = faults[index] {
      faults[index] = .connectionRefused(name, times: times - 1)
      emit(.fault(.connectionRefused(name, times: times)))
      throw Self.refused(endpoint, observed: "connection refused", .sshdStopped)
    }
    guard endpoint.isIdentified(by: node.hostKey) || endpoint.login != nil,
      !faults.contains(.wrongHostKey(node.name))
    else {
      throw ForgeError(
        .unreachable, "the host key does not match the expected key", on: endpoint.node.description,
        observed: "another Ed25519 key at \(endpoint.address)",
        next: [.external(.fixNode, "check which machine has that address")], disposition: .final,
        code: .hostKeyChanged)
    }
    if let identity = shell.identity, !node.authorizedKeys.contains(identity) {
      throw Self.refused(endpoint, observed: "login refused", .loginRefused)
    }
    emit(.connected(node.name))
    return SimulatedConnection(shell: shell, node: node)
  }

  private static func refused(_ endpoint: NodeEndpoint, observed: String, _ code: FaultCode)
    -> ForgeError
  {
    ForgeError(
      .unreachable, "cannot connect", on: endpoint.node.description,
      observed: "\(endpoint.address):\(endpoint.port): \(observed)", disposition: .retry, code: code
    )
  }
}
