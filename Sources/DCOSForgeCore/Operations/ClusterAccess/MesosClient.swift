package import ForgeModel
package import ForgeNodeProtocol
package import ForgePorts
import ForgeSupport

/// A client of Mesos and Marathon that runs `curl` on a node over SSH. A master forwards each
/// request to the leader.
package struct MesosClient: Sendable {
  private let masters: [NodeSpec]
  let connections: NodeConnections
  private let agentLists = AgentListCache()
  private let lastResponder = Locked(0)

  package init(_ spec: ClusterSpec, connections: NodeConnections) {
    masters = spec.nodes(.master)
    self.connections = connections
  }

  // MARK: masters

  /// Returns the masters in turn, so that one that is down wastes only one round of a poll.
  package func master(inRound round: Int) -> NodeSpec { masters[round % masters.count] }

  /// Has the master at this address asked first from now on.
  package func prefer(_ address: String) {
    guard let index = masters.firstIndex(where: { "\($0.address)" == address }) else { return }
    lastResponder.withLock { $0 = index }
  }

  package func agents(
    via master: NodeSpec, id: String? = nil
  ) async throws(ForgeError) -> AgentsReport {
    try await connections.run(AgentsRequest(at: master.address, only: id), on: master)
  }

  /// Returns all agents from the ``AgentListCache``, or nil if it has no recent enough list yet.
  package func cachedAgents(
    via master: NodeSpec, since earliest: Moment, _ clock: any ForgeClock,
    isEnough: (AgentsReport) -> Bool
  ) async throws(ForgeError) -> AgentsReport? {
    try await agentLists.latest(since: earliest, clock, isEnough: isEnough) {
      () async throws(ForgeError) in try await agents(via: master)
    }
  }

  /// Calls Mesos's operator API. Returns false if Mesos does not know the agent to mark gone.
  @discardableResult
  package func send(_ call: OperatorCall, via master: NodeSpec) async throws(ForgeError) -> Bool {
    try await connections.run(OperatorCallRequest(call, at: master.address), on: master)
  }

  package func services(via master: NodeSpec) async throws(ForgeError) -> ServicesReport {
    try await query(on: master)
  }

  package func deployments() async throws(ForgeError) -> DeploymentsReport {
    try await throughAnyMaster { (master) async throws(ForgeError) in try await query(on: master) }
  }

  package func jobs(via master: NodeSpec) async throws(ForgeError) -> JobsReport {
    try await query(on: master)
  }

  /// Asks Marathon to kill the replica with this ``Workload/killPath(of:wiping:)``. No other master is
  /// tried, because from Marathon 1.8 on a repeated request kills the replacement.
  package func kill(_ path: String) async throws(ForgeError) {
    let master = master(inRound: lastResponder.withLock(\.self))
    let report = try await connections.run(KillRequest(path: path, at: master.address), on: master)
    guard let rejection = report.rejection else { return }
    throw ForgeError(
      .step, "Marathon did not kill a task", observed: rejection, disposition: .retry)
  }

  package func maintenanceSchedule(via master: NodeSpec) async throws(ForgeError)
    -> MaintenanceSchedule
  {
    try await query(on: master)
  }

  /// Tries the masters in turn, beginning with the one that last succeeded.
  package func throughAnyMaster<Value>(_ body: (NodeSpec) async throws(ForgeError) -> Value)
    async throws(ForgeError) -> Value
  {
    var errors: [ForgeError] = []
    let first = lastResponder.withLock(\.self)
    for round in first..<first + masters.count {
      do throws(ForgeError) {
        let value = try await body(master(inRound: round))
        lastResponder.withLock { $0 = round % masters.count }
        return value
      } catch {
        guard error.category != .interrupted else { throw error }
        errors.append(error)
      }
    }
    throw Self.combined(errors)
  }

  /// Returns Marathon's instances with persistent volumes, after asking it to forget those in
  /// `released` and their volumes.
  package func residentInstances(
    afterReleasing released: [ResidentInstance] = [], via master: NodeSpec
  ) async throws(ForgeError) -> [ResidentInstance] {
    let request = ResidentsRequest(releasing: released, at: master.address)
    return try await connections.run(request, on: master).instances
  }

  /// Returns the most complete definitions of Marathon and Metronome that a master gives.
  /// Masters are queried one at a time, because the response is large and takes Marathon seconds.
  package func definitions() async throws(ForgeError) -> Definitions {
    var best: Definitions?
    var errors: [ForgeError] = []
    for master in masters where best?.failures.isEmpty != true {
      do throws(ForgeError) {
        let timeout = max(.seconds(120), connections.queryTimeout)
        let response: Definitions = try await query(on: master, timeout: timeout)
        if response.failures.count < best?.failures.count ?? .max { best = response }
      } catch {
        errors.append(error)
      }
    }
    guard let best else { throw Self.combined(errors) }
    return best
  }

  package func settings() async throws(ForgeError) -> MesosSettings {
    try await firstResponse(timeout: connections.queryTimeout)
  }

  /// Queries all masters at once, so that nobody waits for one that is down.
  package func firstResponse<Response: QueryReport>(timeout: Duration) async throws(ForgeError)
    -> Response
  {
    try await withTaskGroup(of: Result<Response, ForgeError>.self) { group in
      for master in masters {
        group.addTask {
          do throws(ForgeError) {
            return .success(try await query(on: master, timeout: timeout))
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

  /// Combines the masters' errors, preferring the category and remedies of a reachable master.
  private static func combined(_ errors: [ForgeError]) -> ForgeError {
    let mostInformative = errors.first { $0.category != .unreachable } ?? errors.first
    return ForgeError(
      mostInformative?.category ?? .internalFault, "the query failed on every master",
      observed: errors.map(\.description).sorted().joined(separator: "\n"),
      next: mostInformative?.next ?? [], note: mostInformative?.note ?? "", disposition: .retry)
  }

  // MARK: agents

  package func state(of agent: NodeSpec) async throws(ForgeError) -> AgentStateReport {
    try await query(on: agent)
  }

  /// Returns the agent's state as a master gets it, or nil if the agent does not answer.
  package func liveState(of agent: NodeSpec) async throws(ForgeError) -> AgentStateReport? {
    try await throughAnyMaster { (master) async throws(ForgeError) in
      let request = QueryRequest<AgentStateReport>(at: agent.address)
      let result = try await connections.result(
        of: request, on: master, timeout: connections.queryTimeout)
      return try? request.report(of: result, on: agent.name)
    }
  }

  private func query<Report: QueryReport>(on node: NodeSpec, timeout: Duration? = nil)
    async throws(ForgeError) -> Report
  {
    try await connections.run(QueryRequest(at: node.address), on: node, timeout: timeout)
  }
}
