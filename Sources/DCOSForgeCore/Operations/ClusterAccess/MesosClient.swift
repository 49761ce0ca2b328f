package import ForgeModel
package import ForgeNodeProtocol
package import ForgePorts

/// Sends queries and operator API calls to Mesos and Marathon. Each request runs `curl` on a node
/// over SSH. A master forwards the request to the leader.
package struct MesosClient: Sendable {
  private let masters: [NodeSpec]
  private let connections: NodeConnections
  private let agentLists = AgentListCache()

  package init(_ spec: ClusterSpec, connections: NodeConnections) {
    masters = spec.nodes(.master)
    self.connections = connections
  }

  // MARK: masters

  /// Returns the master to query in the given round of a poll. The masters take turns, so a master
  /// that is down wastes only one round.
  package func master(inRound round: Int) -> NodeSpec { masters[round % masters.count] }

  /// Returns the agents that the Mesos leader lists, or only the agent with the given `id`.
  package func agents(
    via master: NodeSpec, id: String? = nil
  ) async throws(ForgeError) -> AgentsReport {
    let result = try await run(.listAgents(at: master.address, only: id), on: master)
    return try AgentsReport(result, at: master.address, on: master.name)
  }

  /// Returns the full list of agents through the ``AgentListCache``, or nil if no sufficiently
  /// recent list is available yet.
  package func cachedAgents(
    via master: NodeSpec, since earliest: Moment, _ clock: any ForgeClock,
    isEnough: (AgentsReport) -> Bool
  ) async throws(ForgeError) -> AgentsReport? {
    try await agentLists.latest(since: earliest, clock, isEnough: isEnough) {
      () async throws(ForgeError) in try await agents(via: master)
    }
  }

  /// Sends a call to the Mesos operator API, and throws if the master rejects the call. Returns
  /// false for a `MARK_AGENT_GONE` call whose agent is not in the Mesos registry.
  @discardableResult
  package func send(_ call: OperatorCall, via master: NodeSpec) async throws(ForgeError) -> Bool {
    let result = try await run(.callMesos(call, at: master.address), on: master)
    return try call.check(result, on: master.name)
  }

  /// Returns the frameworks that are registered with Mesos.
  package func services(via master: NodeSpec) async throws(ForgeError) -> ServicesReport {
    try ServicesReport(try await query(.services, on: master), on: master)
  }

  /// Returns the IDs of the apps that Marathon is deploying, as reported by the first master that
  /// responds.
  package func deployments() async throws(ForgeError) -> [String] {
    for master in masters.dropLast() {
      if let apps = try? await deployments(via: master) { return apps }
    }
    return try await deployments(via: masters[masters.count - 1])
  }

  private func deployments(via master: NodeSpec) async throws(ForgeError) -> [String] {
    try DeploymentsReport(try await query(.deployments, on: master), on: master).apps
  }

  /// Returns Marathon's instances that have persistent volumes, after asking it to forget those in
  /// `released` together with their volumes.
  package func residentInstances(
    afterReleasing released: [ResidentInstance] = [], via master: NodeSpec
  ) async throws(ForgeError) -> [ResidentInstance] {
    let result = try await run(.releaseInstances(released, at: master.address), on: master)
    return try ResidentsReport(result, on: master).instances
  }

  /// Returns the workload definitions of Marathon and Metronome. The result comes from the first
  /// master that returns every kind of definition, or else from the master that returns the most
  /// kinds. Masters are queried one at a time, because the response is large and takes the leading
  /// Marathon seconds to produce.
  package func workloads() async throws(ForgeError) -> Workloads {
    var best: Workloads?
    var errors: [ForgeError] = []
    for master in masters where best?.failures.isEmpty != true {
      do throws(ForgeError) {
        let timeout = max(.seconds(120), connections.queryTimeout)
        let response = try Workloads(
          try await query(.workloads, on: master, timeout: timeout), on: master)
        if response.failures.count < best?.failures.count ?? .max { best = response }
      } catch {
        errors.append(error)
      }
    }
    guard let best else { throw Self.combined(errors) }
    return best
  }

  /// Returns the quotas, weights and maintenance schedule of the Mesos leader.
  package func settings() async throws(ForgeError) -> MesosSettings {
    try await firstResponse(to: .settings, timeout: connections.queryTimeout) {
      (result, node) throws(ForgeError) in try MesosSettings(result, on: node)
    }
  }

  /// Queries all masters at once and returns the first valid response, so that an operator never
  /// waits for a master that is down.
  package func firstResponse<Response: Sendable>(
    to question: ClusterQuery, timeout: Duration,
    parse: @escaping @Sendable (CommandResult, NodeSpec) throws(ForgeError) -> Response
  ) async throws(ForgeError) -> Response {
    try await withTaskGroup(of: Result<Response, ForgeError>.self) { group in
      for master in masters {
        group.addTask {
          do throws(ForgeError) {
            return .success(
              try parse(try await query(question, on: master, timeout: timeout), master))
          } catch {
            return .failure(error)
          }
        }
      }
      var errors: [ForgeError] = []
      for await result in group {
        switch result {
        case .success:
          group.cancelAll()
          return result
        case .failure(let error): errors.append(error)
        }
      }
      return .failure(Self.combined(errors))
    }.get()
  }

  /// Combines the errors of all masters into one error. The category and advice come from a master
  /// that was reachable, if there is one.
  private static func combined(_ errors: [ForgeError]) -> ForgeError {
    let mostInformative = errors.first { $0.category != .unreachable } ?? errors.first
    return ForgeError(
      mostInformative?.category ?? .internalFault, "the query failed on every master",
      observed: errors.map(\.description).sorted().joined(separator: "\n"),
      next: mostInformative?.next ?? [], note: mostInformative?.note ?? "", disposition: .retry)
  }

  // MARK: agents

  /// Returns an agent's ID and tasks, read from the agent's own `/state` endpoint.
  package func state(of agent: NodeSpec) async throws(ForgeError) -> AgentStateReport {
    try AgentStateReport(await query(.agentState, on: agent), on: agent)
  }

  private func query(
    _ question: ClusterQuery, on node: NodeSpec, timeout: Duration? = nil
  ) async throws(ForgeError) -> CommandResult {
    try await run(.ask(question, at: node.address), on: node, timeout: timeout)
  }

  private func run(
    _ task: NodeTask, on node: NodeSpec, timeout: Duration? = nil
  ) async throws(ForgeError) -> CommandResult {
    try await connections.run(task, on: node, timeout: timeout ?? connections.queryTimeout)
  }
}
