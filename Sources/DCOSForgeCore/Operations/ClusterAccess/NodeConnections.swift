package import ForgeHealth
package import ForgeModel
package import ForgeNodeProtocol
package import ForgePlanning
package import ForgePorts

/// A run's SSH connections, one per node, opened on first use and discarded when they break.
package actor NodeConnections {
  private let ssh: SSHSpec
  private let keys: ClusterKeys
  private let shell: any RemoteShell
  private var open: [NodeName: any NodeConnection] = [:]

  package nonisolated let connectTimeout: Duration
  package nonisolated let queryTimeout: Duration

  package init(_ spec: ClusterSpec, keys: ClusterKeys, shell: any RemoteShell) {
    self.ssh = spec.ssh
    self.keys = keys
    self.shell = shell
    connectTimeout = max(.seconds(15), spec.limits.answer)
    queryTimeout = max(.seconds(30), spec.limits.answer)
  }

  /// Runs the task, and parses its output outside the actor.
  package nonisolated func run<Request: NodeTask>(
    _ task: Request, on node: NodeSpec, timeout: Duration? = nil
  ) async throws(ForgeError) -> Request.Report {
    let result = try await result(of: task, on: node, timeout: timeout ?? queryTimeout)
    return try task.report(of: result, on: node.name)
  }

  package func result(
    of task: any NodeTask, on node: NodeSpec, timeout: Duration,
    output: (@Sendable (OutputChunk) -> Void)? = nil
  ) async throws(ForgeError) -> CommandResult {
    try await with(node) { (connection) async throws(ForgeError) in
      try await connection.run(task, timeout: timeout, output: output)
    }
  }

  package func stream(
    _ task: any NodeTask, input: CommandInput? = nil, on node: NodeSpec, timeout: Duration,
    output: @escaping @Sendable (OutputChunk) async throws(ForgeError) -> Void
  ) async throws(ForgeError) -> CommandResult.Status {
    try await with(node) { (connection) async throws(ForgeError) in
      try await connection.stream(task, input: input, timeout: timeout, output: output)
    }
  }

  package func with<Value: Sendable>(
    _ node: NodeSpec,
    _ body: @Sendable (any NodeConnection) async throws(ForgeError) -> Value
  ) async throws(ForgeError) -> Value {
    let connection = try await connection(to: node)
    try await LeaseFence.pass()
    do throws(ForgeError) {
      return try await body(connection)
    } catch {
      if error.category == .unreachable { await discard(node.name, connection) }
      throw error
    }
  }

  /// Writes a file on a node unless it has that content already, and returns whether it did.
  package func upload(
    _ artifact: LocalArtifact, to path: String, mode: UInt16, on node: NodeSpec,
    timeout: Duration, progress: @escaping @Sendable (Int64) -> Void = { _ in }
  ) async throws(ForgeError) -> Bool {
    let remoteChecksum = try await run(ChecksumRequest(path: path), on: node, timeout: timeout)
    if remoteChecksum == artifact.sum.description { return false }
    try await with(node) { (connection) async throws(ForgeError) in
      try await connection.upload(
        artifact.content, to: path, mode: mode, timeout: timeout, progress: progress)
    }
    return true
  }

  package nonisolated func onEach<Value: Sendable>(
    _ nodes: [NodeSpec], atOnce: Int = .max,
    _ body: @escaping @Sendable (NodeSpec) async throws(ForgeError) -> Value
  ) async -> [NodeName: Result<Value, ForgeError>] {
    // In Swift 6.3, a task group searches a list of all its children whenever one finishes, so
    // large groups are split.
    if nodes.count > 256, atOnce >= nodes.count {
      let half = nodes.count / 2
      async let second = onEach(Array(nodes[half...]), body)
      return await onEach(Array(nodes[..<half]), body).merging(second) { one, _ in one }
    }
    return await withTaskGroup(of: (NodeName, Result<Value, ForgeError>).self) { group in
      var results: [NodeName: Result<Value, ForgeError>] = [:]
      for (index, node) in nodes.enumerated() {
        if index >= atOnce, let (done, result) = await group.next() { results[done] = result }
        group.addTask {
          do throws(ForgeError) {
            return (node.name, .success(try await body(node)))
          } catch {
            return (node.name, .failure(error))
          }
        }
      }
      return await group.reduce(into: results) { $0[$1.0] = $1.1 }
    }
  }

  /// Runs `body` for each node, then closes its connection. The results keep the nodes' order.
  package nonisolated func visit<Value: Sendable>(
    _ nodes: [NodeSpec], atOnce: Int = .max,
    _ body: @escaping @Sendable (NodeSpec) async throws(ForgeError) -> Value
  ) async -> [Result<Value, ForgeError>] {
    let results = await onEach(nodes, atOnce: atOnce) { (node) async throws(ForgeError) -> Value in
      do throws(ForgeError) {
        let value = try await body(node)
        await self.close(node.name)
        return value
      } catch {
        await self.close(node.name)
        throw error
      }
    }
    return nodes.map {
      results[$0.name] ?? .failure(ForgeError(.internalFault, "was not queried", on: "\($0.name)"))
    }
  }

  /// Reads the state of the masters' ZooKeeper and Exhibitor, querying only `some` if given.
  package nonisolated func readQuorum(
    _ masters: [NodeSpec], on some: [NodeSpec]? = nil
  ) async -> QuorumRound {
    let addresses = masters.map(\.address)
    let readings = await onEach(some ?? masters) { (master) async throws(ForgeError) in
      try await self.run(QuorumRequest(masters: addresses), on: master)
    }
    return QuorumRound(readings)
  }

  /// Reads what each node has recorded about its cluster.
  package nonisolated func describe(
    _ nodes: [NodeSpec]
  ) async -> [NodeName: Result<NodeDescription, ForgeError>] {
    await onEach(nodes) { (node) async throws(ForgeError) in
      try await self.run(DescriptionRequest(), on: node, timeout: self.queryTimeout * 2)
    }
  }

  package nonisolated func closing<Value, Failure>(
    after body: () async throws(Failure) -> Value
  ) async throws(Failure) -> Value {
    do throws(Failure) {
      let value = try await body()
      await close()
      return value
    } catch {
      await close()
      throw error
    }
  }

  package func close() async {
    let connections = open.sorted { $0.key < $1.key }.map(\.value)
    open = [:]
    await withDiscardingTaskGroup { group in
      for connection in connections { group.addTask { await connection.close() } }
    }
  }

  package func isOpen(_ node: NodeName) -> Bool { open[node] != nil }

  package func close(_ node: NodeName) async {
    if let connection = open[node] { await discard(node, connection) }
  }

  package func connection(
    to node: NodeSpec, timeout: Duration? = nil
  ) async throws(ForgeError) -> any NodeConnection {
    if let connection = open[node.name] { return connection }
    guard let endpoint = keys.endpoint(node, ssh) else {
      throw keys.faults[node.name]
        ?? ForgeError(
          .internalFault, "has no host key in this run", on: node.name.description,
          disposition: .final)
    }
    let missing = keys.missing[node.name]
    // A machine that dcosforge did not create has its host key in the cluster file, so everything
    // except the login can be checked even when the cluster's SSH keys are missing.
    if let missing, node.existing == nil { throw missing }
    let connection: any NodeConnection
    do throws(ForgeError) {
      connection = try await shell.connect(to: endpoint, timeout: timeout ?? connectTimeout)
    } catch {
      throw error.code == .loginRefused ? missing ?? error : error
    }
    // Another task may have connected in the meantime. Its connection is kept, so that each node
    // has only one.
    if let first = open[node.name] {
      await connection.close()
      return first
    }
    open[node.name] = connection
    return connection
  }

  private func discard(_ node: NodeName, _ connection: any NodeConnection) async {
    // A command may fail after its connection has been replaced.
    if open[node] === connection { open[node] = nil }
    await connection.close()
  }
}
