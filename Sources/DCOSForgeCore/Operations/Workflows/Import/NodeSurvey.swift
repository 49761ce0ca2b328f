import ForgeConfiguration
import ForgeModel
import ForgeNodeProtocol
import ForgePorts

/// A machine that may be a node, as the cluster, the inventory and the machine itself describe it.
struct Candidate: Sendable {
  /// The login that succeeded or, if none did, the one whose error is reported.
  var login: OperatorLogin
  var role: NodeRole
  var address: IPv4Address?
  var attributes: [String] = []
  var reading: Result<NodeDescription, ForgeError>?
  var logins: [OperatorLogin] = []

  var description: NodeDescription? { try? reading?.get() }
  var error: ForgeError? { if case .failure(let error)? = reading { error } else { nil } }

  func name(usingHostname: Bool = true) -> NodeName {
    let hostname = usingHostname ? description?.about.hostname ?? "" : ""
    return ImportedClusterFile.name(hostname: hostname, role: role, address: address)
  }
}

/// A reader of the descriptions of machines that are not yet in any cluster file.
struct NodeSurvey: Sendable {
  let shell: any RemoteShell
  let trust: Import.Trust

  private static let connectTimeout = Duration.seconds(30)
  private static let taskTimeout = Duration.seconds(90)

  /// Queries all candidates concurrently, with one prompt for all the unknown host keys.
  func describe(_ candidates: [Candidate]) async throws(ForgeError) -> [Candidate] {
    var candidates = await query(candidates[...])
    let unknown = candidates.indices.filter { candidates[$0].error?.code == .hostKeyUnknown }
    guard !unknown.isEmpty else { return candidates }
    try await trust(unknown.map { candidates[$0].login })
    for (index, again) in zip(unknown, await query(unknown.map { candidates[$0] }[...])) {
      candidates[index] = again
    }
    return candidates
  }

  /// Queries the candidates concurrently by halving them recursively. A task group in Swift 6.3
  /// would search a list of all its children whenever one finishes.
  private func query(_ candidates: ArraySlice<Candidate>) async -> [Candidate] {
    guard candidates.count > 1 else {
      guard let only = candidates.first else { return [] }
      return [await query(only)]
    }
    async let second = query(candidates.dropFirst(candidates.count / 2))
    return await query(candidates.prefix(candidates.count / 2)) + second
  }

  private func query(_ candidate: Candidate) async -> Candidate {
    var first: Candidate?
    for login in candidate.logins {
      // Trying another user or key is pointless if nothing responds on the same port and through
      // the same jump host.
      if let first, [.nodeSilent, .sshdStopped].contains(first.error?.code),
        (first.login.port, first.login.jumpHost) == (login.port, login.jumpHost)
      {
        break
      }
      var attempt = candidate
      attempt.login = login
      do throws(ForgeError) {
        attempt.reading = .success(try await run(DescriptionRequest(), on: attempt))
        return attempt
      } catch {
        var error = error
        error.subject = login.host
        attempt.reading = .failure(error)
        if error.code == .hostKeyUnknown { return attempt }
        first = first ?? attempt
      }
    }
    return first ?? candidate
  }

  func run<Request: NodeTask>(_ task: Request, on node: Candidate, timeout: Duration? = nil)
    async throws(ForgeError) -> Request.Report
  {
    let result = try await with(node) { (connection, usual) async throws(ForgeError) in
      try await connection.run(task, timeout: timeout ?? usual)
    }
    return try task.report(of: result, on: node.name())
  }

  func with<Value: Sendable>(
    _ node: Candidate, _ body: (any NodeConnection, Duration) async throws(ForgeError) -> Value
  ) async throws(ForgeError) -> Value {
    let endpoint = NodeEndpoint(
      node: node.name(), address: node.address ?? IPv4Address(rawValue: 0), login: node.login)
    let connection = try await shell.connect(to: endpoint, timeout: Self.connectTimeout)
    do throws(ForgeError) {
      let value = try await body(connection, Self.taskTimeout)
      await connection.close()
      return value
    } catch {
      await connection.close()
      throw error
    }
  }
}
