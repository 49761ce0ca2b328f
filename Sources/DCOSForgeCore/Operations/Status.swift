import ForgeSupport
import ForgePorts
import ForgePlanning
import ForgeNodeProtocol
package import ForgeModel
package import ForgeHealth

/// How a cluster is: its machines on the hypervisor, and every component on every node.
package struct Status: Sendable {
  let reader: HealthReader

  /// Makes the operation; `deadline` is for each node, connecting and answering together; the
  /// cluster file says it otherwise.
  package init(
    _ spec: ClusterSpec, keys: ClusterKeys, context: ForgeContext,
    deadline: Duration? = nil
  ) {
    reader = HealthReader(
      spec: spec, context: context,
      connections: NodeConnections(spec, keys: keys, shell: context.shell),
      deadline: deadline ?? spec.limits.answer,
      runsChecks: false)
  }

  /// Asks the hypervisor and all nodes at once; what does not answer is unknown.
  ///
  /// Connections stay open for the next reading, until ``close()``.
  package func read() async -> ClusterHealth { await reader.read() }

  /// Ends all connections.
  package func close() async { await reader.connections.close() }
}

/// Reads the machines, and the components of every node, at once.
struct HealthReader: Sendable {
  let spec: ClusterSpec
  let context: ForgeContext
  let connections: NodeConnections
  /// How long one node may take.
  let deadline: Duration
  /// Whether DC/OS's own checks are run afresh, as gates want it; they ask no host for its room.
  let runsChecks: Bool
  /// Whether the masters ping each other, which takes one to two seconds.
  var pingsPeers = false
  /// What the hypervisors listed last, and what follows from it: it seldom changes.
  private let lastLook = Locked<(found: [DomainRecord], silent: String, [NodeName: Place])?>(nil)

  /// The part of a node's time for connecting, in per cent: one that does not answer costs no more.
  private static let connectingShare = 60
  /// The part of what is left for looking, in per cent; the rest is for reporting.
  private static let lookingShare: Int64 = 75
  /// How long a node that was well is not asked again while others are awaited, in milliseconds.
  private static let rest: ClosedRange<Int64> = 0...120_000

  func read() async -> ClusterHealth {
    var observations: [NodeName: NodeObservation] = [:]
    return await complete(&observations)
  }

  /// What the loss of one of several hosts would do; nil when one does not answer.
  private func survival(_ domains: [DomainRecord]) async -> String? {
    guard spec.hypervisors.count > 1 else { return nil }
    let hosts = await context.hypervisors.onEach { (_, hypervisor) async throws(ForgeError) in
      try await hypervisor.host()
    }.compactMapValues { try? $0.get() }
    guard hosts.count == spec.hypervisors.count else { return nil }
    let own = ClusterIdentity(spec).owned(among: domains)
    // Of a part of the nodes it would say too much room.
    guard own.allSatisfy({ spec.node($0.mark.node) != nil }) else { return nil }
    let standing = Dictionary(own.map { ($0.mark.node, $0.record.hypervisor) }) { one, _ in one }
    return Placement(spec, standing: standing, room: Placement.room(for: spec, on: hosts, domains))
      .survival(of: spec)
  }

  /// Asks the nodes that are not in `well`; leaves there those that are well now.
  func read(sparing well: inout [NodeName: NodeObservation]) async -> ClusterHealth {
    let now = context.clock.wallMilliseconds
    var observations = well.filter { _, seen in
      seen.exchange.map { Self.rest.contains(now - $0.received) } ?? false
    }
    let health = await complete(&observations)
    for node in health.nodes where !node.state.isGood { observations[node.node] = nil }
    well = observations
    return health
  }

  /// Asks the nodes that have no observation, and evaluates all.
  private func complete(_ observations: inout [NodeName: NodeObservation]) async -> ClusterHealth {
    let due = spec.nodes.filter { observations[$0.name] == nil }
    async let reported = connections.onEach(due) { (node) async throws(ForgeError) in
      try await reading(of: node)
    }
    let (domains, silent) = await domains()
    let places = places(among: domains, silent: silent)
    let survival = silent.isEmpty && !runsChecks ? await survival(domains) : nil
    for name in observations.keys { observations[name]?.machine = places[name]?.machine ?? .absent }
    let outcomes = await reported
    for name in outcomes.keys.sorted() {
      guard let outcome = outcomes[name] else { continue }
      var seen = NodeObservation(
        machine: places[name]?.machine ?? .absent, reading: outcome.map(\.0),
        exchange: try? outcome.get().1)
      seen.hypervisor = places[name]?.record?.hypervisor ?? ""
      seen.knownAddresses = await addresses(places[name]?.record, seen)
      observations[name] = seen
    }
    var health = ClusterHealth(
      observations, nodes: spec.nodes, version: spec.dcos.version, ignoring: spec.ignoredChecks)
    health.survival = survival
    return health
  }

  private func reading(
    of node: NodeSpec
  ) async throws(ForgeError) -> (HealthReport, NodeObservation.Exchange) {
    let clock = context.clock
    let (began, end) = (clock.wallMilliseconds, clock.now.advanced(by: deadline))
    _ = try await connections.connection(to: node, timeout: deadline * Self.connectingShare / 100)
    let left = max(.seconds(1), end.since(clock.now))
    let peers = node.role == .master ? spec.nodes(.master).filter { $0.name != node.name } : []
    let request = HealthRequest(
      role: node.role, address: node.address, peers: peers.map(\.address),
      resolvers: spec.network.nameServers, runsChecks: runsChecks, pingsPeers: pingsPeers,
      seconds: max(1, Int(left.wholeMilliseconds * Self.lookingShare / 100_000)))
    let sent = clock.wallMilliseconds
    let report = try await answer(of: node, to: request, within: left)
    let exchange = NodeObservation.Exchange(
      began: began, sent: sent, received: clock.wallMilliseconds)
    return (report, exchange)
  }

  /// What the node reports; of one that is too slow, what had come when its time was up.
  private func answer(
    of node: NodeSpec, to request: HealthRequest, within limit: Duration
  ) async throws(ForgeError) -> HealthReport {
    let printed = Locked<[UInt8]>([])
    do throws(ForgeError) {
      let result = try await connections.run(.readHealth(request), on: node, timeout: limit) {
        if case .standardOutput(let bytes) = $0 { printed.withLock { $0 += bytes } }
      }
      return try HealthReport(result, on: node.name)
    } catch {
      guard error.category == .timeout else { throw error }
      let output = String(decoding: printed.withLock(\.self), as: UTF8.self)
      guard let report = HealthReport(cutOff: output, on: node.name) else { throw error }
      return report
    }
  }

  /// A node's machine, with its domain when that is the node's own.
  private typealias Place = (machine: NodeObservation.Machine, record: DomainRecord?)

  /// The domains of the hypervisors that answer, and what was seen of the others.
  private func domains() async -> ([DomainRecord], silent: String) {
    let answers = await context.hypervisors.onEach { (name, hypervisor) async throws(ForgeError) in
      try await hypervisor.domains(as: name)
    }
    var found: [DomainRecord] = []
    var silent: [String] = []
    for name in context.hypervisors.names {
      switch answers[name] {
      case .success(let domains)?: found += domains
      case .failure(let error)?:
        silent.append((name.isEmpty ? "" : "hypervisor \(name): ") + error.description)
      case nil: break
      }
    }
    return (found, silent.joined(separator: "; "))
  }

  /// What stands where each node's domain belongs.
  private func places(among found: [DomainRecord], silent: String) -> [NodeName: Place] {
    if case (found, silent, let places)? = lastLook.withLock({ $0 }) { return places }
    let identity = ClusterIdentity(spec)
    let domains = identity.candidates(among: found)
    let pairs = spec.nodes.map { node -> (NodeName, Place) in
      guard node.existing == nil else { return (node.name, (.existing, nil)) }
      return switch identity.place(of: node, among: domains[node.name, default: []]) {
      case .ours(let record, _): (node.name, (.domain(record.state), record))
      case .foreign: (node.name, (.foreign, nil))
      // It may be on one that did not answer.
      case .empty: (node.name, (silent.isEmpty ? .absent : .unknown(silent), nil))
      }
    }
    let places = Dictionary(uniqueKeysWithValues: pairs)
    lastLook.withLock { $0 = (found, silent, places) }
    return places
  }

  /// Where else a machine that runs may be found when SSH does not reach it; nothing when that
  /// cannot be reported.
  private func addresses(_ record: DomainRecord?, _ seen: NodeObservation) async -> [IPv4Address] {
    guard let record, record.state == .running, case .failure(let error) = seen.reading,
      error.category == .unreachable
    else { return [] }
    return (try? await context.hypervisors.addresses(of: record)) ?? []
  }
}
