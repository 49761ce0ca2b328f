import ForgeDCOS
package import ForgeEngine
package import ForgeHealth
package import ForgeModel
import ForgeNodeProtocol
import ForgePlanning
import ForgePorts
import ForgeSupport

/// A concurrent reader of the state of all VMs and of every component on every node.
package struct HealthReader: Sendable {
  package let spec: ClusterSpec
  package let context: ForgeContext
  package let connections: NodeConnections
  /// The timeout for connecting to one node and receiving its response.
  private var nodeTimeout: Duration
  /// Whether the nodes also run DC/OS's own checks, as steps that wait for health require.
  private let runsChecks: Bool
  /// Whether the masters ping each other, which takes one to two seconds.
  package var pingsPeers = false
  package var isBuiltIn = false
  /// The cluster's SSH keys, or nil within a run, which has already verified them.
  private var keys: ClusterKeys?
  private var wantedFilter: PacketFilter?
  /// The last domain listing, which seldom changes, and the lookups derived from it.
  private let lastListing =
    Locked<(domains: [DomainRecord], errors: String, [NodeName: VMLookup])?>(nil)

  /// The percentage of a node's timeout for connecting, which bounds an unreachable node's delay.
  private static let connectShare = 60
  /// The percentage of a node's remaining time for the checks. The rest is for the response.
  private static let probeShare: Int64 = 75
  /// The ages, in milliseconds, at which a healthy node's observation is reused.
  private static let reusableAges: ClosedRange<Int64> = 0...120_000
  /// The least time that a waiting step gives a node to respond, including DC/OS's own checks.
  private static let gateTimeout = Duration.seconds(45)

  package init(
    _ spec: ClusterSpec, keys: ClusterKeys, context: ForgeContext, nodeTimeout: Duration?
  ) {
    self.spec = spec
    self.context = context
    connections = NodeConnections(spec, keys: keys, shell: context.shell)
    self.nodeTimeout = nodeTimeout ?? spec.limits.answer
    runsChecks = false
    self.keys = keys
    wantedFilter = spec.isClosed ? PacketFilter(spec) : nil
  }

  package init(
    gating spec: ClusterSpec, context: ForgeContext, connections: NodeConnections,
    runsChecks: Bool = true
  ) {
    self.spec = spec
    self.context = context
    self.connections = connections
    nodeTimeout = max(Self.gateTimeout, spec.limits.answer)
    self.runsChecks = runsChecks
  }

  /// Queries every node. Anything that does not respond is reported as unknown.
  package func read() async -> ClusterHealth {
    var observations: [NodeName: NodeObservation] = [:]
    return await complete(&observations)
  }

  /// Queries every node, and again with a longer timeout if a service times out. After that, the
  /// service counts as hung.
  package func readWaitingForSlowServices() async -> ClusterHealth {
    let health = await read()
    let isSlow = health.nodes.contains { node in
      node.components.contains { $0.state == .unknown && $0.codes.contains(.probeTimeout) }
    }
    guard isSlow, nodeTimeout < Self.gateTimeout else { return health }
    // Repeat the queries of all nodes with a longer timeout, not only the slow ones, because the
    // leader may have changed.
    var reader = self
    reader.nodeTimeout = Self.gateTimeout
    return await reader.read()
  }

  /// Queries the nodes without a recent observation in `healthy`, and then stores the observations
  /// of the healthy nodes in it for the next call.
  package func read(reusing healthy: inout [NodeName: NodeObservation]) async -> ClusterHealth {
    let now = context.clock.wallMilliseconds
    var observations = healthy.filter { _, observation in
      observation.exchange.map { Self.reusableAges.contains(now - $0.received) } ?? false
    }
    let health = await complete(&observations)
    // Query the leader again while an agent is unhealthy, because only the leader's report shows
    // that an agent has registered.
    let awaitsAgent = health.nodes.contains { $0[.mesosAgent]?.state.isGood == false }
    for node in health.nodes where !node.state.isGood || node.leadsMesos && awaitsAgent {
      observations[node.node] = nil
    }
    healthy = observations
    return health
  }

  /// Reads the Mesos log, CockroachDB and etcd replicas on the masters that responded in `round`.
  /// The result is empty if all of those masters are in `going`, the ones about to be removed.
  package func replicas(
    after round: QuorumRound, removing going: [NodeName]
  ) async -> [NodeName: Replicas] {
    var answering = spec
    answering.nodes = spec.nodes(.master).filter { (try? round.readings[$0.name]?.get()) != nil }
    guard answering.nodes.contains(where: { !going.contains($0.name) }) else { return [:] }
    return await HealthReader(gating: answering, context: context, connections: connections)
      .read().replicas
  }

  private func complete(_ observations: inout [NodeName: NodeObservation]) async -> ClusterHealth {
    let due = spec.nodes.filter { observations[$0.name] == nil }
    let paths = PathPlan(spec, hour: Int(context.clock.wallMilliseconds / 3_600_000))
    async let reported = connections.onEach(due) { (node) async throws(ForgeError) in
      try await probe(node, targets: paths.targets[node.name] ?? [])
    }
    let (domains, errors) = await listDomains()
    let vms = lookUpVMs(among: domains, errors: errors)
    let tolerance = errors.isEmpty && keys != nil ? await hostFailureTolerance(domains) : nil
    for name in observations.keys { observations[name]?.machine = vms[name]?.machine ?? .absent }
    var outcomes = await reported
    let ownership = keys.map { ClusterOwnership(spec, keys: $0, domains: domains) }
    for (name, error) in ownership?.inaccessibleNodes ?? [:] {
      if case .failure? = outcomes[name] { outcomes[name] = .failure(error) }
    }
    let reviews = await reviewHosts(vms.values.compactMap(\.record), after: outcomes)
    for name in outcomes.keys.sorted() {
      guard let outcome = outcomes[name] else { continue }
      var observation = NodeObservation(
        machine: vms[name]?.machine ?? .absent, reading: outcome.map(\.0),
        exchange: try? outcome.get().1)
      observation.hypervisor = vms[name]?.record?.hypervisor ?? ""
      observation.drain = vms[name]?.record?.metadata?.drain
      observation.wantedFilter = wantedFilter
      observation.mustBeClosed = spec.isClosed
      observation.isLinkDown = vms[name]?.record?.isLinkDown ?? false
      if vms[name]?.record != nil, spec.network.mode != .bridge {
        observation.network = spec.network
      }
      observation.hostFault = vms[name]?.record.flatMap {
        reviews[$0.hypervisor]?.fault(of: $0, isSilent: observation.isSilent)
      }
      observation.knownAddresses = await otherAddresses(of: vms[name]?.record, observation)
      observations[name] = observation
    }
    if let keys { addExcessAccess(to: &observations, domains, keys, isComplete: errors.isEmpty) }
    var health = ClusterHealth(
      observations, nodes: spec.nodes, version: spec.dcos.version, ignoring: spec.ignoredChecks)
    health.survival = tolerance
    health.sampling = paths.sampling
    if let keys, let ownership, errors.isEmpty {
      let kept = await KeptData.read(
        spec, keys: keys, vms: ownership.vms, context: context, connections: connections,
        silent: Set(observations.filter { (try? $0.value.reading.get()) == nil }.keys))
      health.unfinishedWipes = kept.wipes.map(\.error)
      let wiped = kept.wipes.filter(\.holdsOldVM).map(\.node)
      health.notes = kept.notes
      Self.addClosedAgents(to: &health, ownership, besides: Set(wiped))
    }
    guard let ownership, !health.isHealthy else { return health }
    health.obstacle = ownership.obstacle
    if errors.isEmpty {
      await addLifecycle(to: &health, domains)
    } else if health.obstacle == nil, let keys,
      spec.nodes.allSatisfy({ keys.missing[$0.name] != nil })
    {
      // Report both problems together, because a user without the cluster's SSH keys often has no
      // access to libvirt either.
      health.obstacle = ForgeError(
        .hypervisor, "libvirt is unreachable, and the state directory has no SSH keys",
        observed: errors + "\n" + keys.missingUserKey(on: spec.name).observed,
        next: [.startHypervisor] + Remedy.missingKeyRemedies.prefix(2), code: .libvirtOutOfReach)
    }
    return health
  }

  // MARK: nodes

  private func probe(
    _ node: NodeSpec, targets: [HealthRequest.Target]
  ) async throws(ForgeError) -> (HealthReport, NodeObservation.Exchange) {
    let clock = context.clock
    let began = clock.wallMilliseconds
    let deadline = clock.now.advanced(by: nodeTimeout)
    _ = try await connections.connection(to: node, timeout: nodeTimeout * Self.connectShare / 100)
    let remaining = max(.seconds(1), deadline.since(clock.now))
    let peers = node.role == .master ? spec.nodes(.master).filter { $0.name != node.name } : []
    var request = HealthRequest(
      role: node.role, address: node.address, peers: peers.map(\.address),
      resolvers: spec.network.nameServers, runsChecks: runsChecks, pingsPeers: pingsPeers,
      seconds: max(1, Int(remaining.wholeMilliseconds * Self.probeShare / 100_000)))
    request.targets = targets
    if keys != nil, node.existing?.login == nil { request.account = spec.ssh.login(of: node).user }
    request.installerPort = Int(spec.dcos.port)
    let sent = clock.wallMilliseconds
    let (report, delay) = try await send(request, to: node, timeout: remaining)
    let exchange = NodeObservation.Exchange(
      began: began + delay.queue.wholeMilliseconds,
      sent: sent + (delay.queue + delay.login).wholeMilliseconds, received: clock.wallMilliseconds)
    return (report, exchange)
  }

  /// Returns the node's report, which is partial if the node times out.
  private func send(
    _ request: HealthRequest, to node: NodeSpec, timeout: Duration
  ) async throws(ForgeError) -> (HealthReport, CommandResult.Delay) {
    let printed = Locked<[UInt8]>([])
    do throws(ForgeError) {
      let result = try await connections.result(of: request, on: node, timeout: timeout) {
        if case .standardOutput(let bytes) = $0 { printed.withLock { $0 += bytes } }
      }
      return (try request.report(of: result, on: node.name), result.delay)
    } catch {
      guard error.category == .timeout else { throw error }
      let output = String(decoding: printed.withLock(\.self), as: UTF8.self)
      guard let report = HealthReport(cutOff: output, on: node.name) else { throw error }
      return (report, CommandResult.Delay())
    }
  }

  // MARK: hypervisors

  /// The state of a node's VM, and its domain if this cluster manages it.
  private typealias VMLookup = (machine: NodeObservation.Machine, record: DomainRecord?)

  private func listDomains() async -> ([DomainRecord], errors: String) {
    let results = await context.hypervisors.onEach { (name, hypervisor) async throws(ForgeError) in
      try await hypervisor.domains(as: name)
    }
    var found: [DomainRecord] = []
    var errors: [String] = []
    for name in context.hypervisors.names {
      switch results[name] {
      case .success(let domains)?: found += domains
      case .failure(let error)?:
        errors.append((name.isEmpty ? "" : "hypervisor \(name): ") + error.description)
      case nil: break
      }
    }
    return (found, errors.joined(separator: "; "))
  }

  private func lookUpVMs(among found: [DomainRecord], errors: String) -> [NodeName: VMLookup] {
    if case (found, errors, let vms)? = lastListing.withLock({ $0 }) { return vms }
    let identity = ClusterIdentity(spec)
    let domains = identity.candidates(among: found)
    let pairs = spec.nodes.map { node -> (NodeName, VMLookup) in
      guard node.existing == nil else { return (node.name, (.existing, nil)) }
      return switch identity.place(of: node, among: domains[node.name, default: []]) {
      case .ours(let record, _): (node.name, (.domain(record.state), record))
      case .foreign: (node.name, (.foreign, nil))
      // If any hypervisor is unreachable, the VM may be on that one.
      case .empty: (node.name, (errors.isEmpty ? .absent : .unknown(errors), nil))
      }
    }
    let vms = Dictionary(uniqueKeysWithValues: pairs)
    lastListing.withLock { $0 = (found, errors, vms) }
    return vms
  }

  /// Returns the state of each hypervisor's network and pool. A hypervisor whose VMs all respond is
  /// queried only if it is local and uses NAT.
  private func reviewHosts<Reading>(
    _ vms: [DomainRecord], after outcomes: [NodeName: Result<Reading, ForgeError>]
  ) async -> [String: HostReview] {
    let identity = ClusterIdentity(spec)
    let byHost = Dictionary(grouping: vms, by: \.hypervisor)
    let unread = Set(outcomes.filter { (try? $0.value.get()) == nil }.keys)
    return await context.hypervisors.onEach {
      (name, hypervisor) async throws(ForgeError) -> HostReview? in
      let vms = byHost[name, default: []]
      let silent = vms.filter { $0.metadata.map { unread.contains($0.node) } ?? false }
      let isLocalNAT = spec.network.mode == .nat && vms.contains { $0.tapDevice != nil }
      var network: NetworkRecord?
      if silent.contains(where: { $0.isDetached || $0.tapDevice != nil }) || isLocalNAT {
        network = try await hypervisor.networks().first { $0.uuid == identity.networkUUID }
      }
      var pool: PoolRecord?
      var freeSpace: ByteCount?
      if keys != nil, silent.contains(where: { $0.state != .running }) {
        pool = try await hypervisor.pools().first { $0.uuid == identity.poolUUID }
        if silent.contains(where: { $0.state == .paused }) {
          freeSpace = try await hypervisor.poolContents(uuid: identity.poolUUID)?.available
        }
      }
      return HostReview(
        spec.network, on: spec.hypervisors.first { $0.name == name } ?? HypervisorSpec(),
        network: network, pool: pool, freeSpace: freeSpace, vms: vms)
    }.compactMapValues { try? $0.get() }
  }

  private func hostFailureTolerance(_ domains: [DomainRecord]) async -> String? {
    guard spec.hypervisors.count > 1 else { return nil }
    let hosts = await context.hypervisors.onEach { (_, hypervisor) async throws(ForgeError) in
      try await hypervisor.host()
    }.compactMapValues { try? $0.get() }
    guard hosts.count == spec.hypervisors.count else { return nil }
    let own = ClusterIdentity(spec).owned(among: domains)
    // Give no result if `spec` lists only some of the cluster's VMs, because the hypervisors' free
    // capacity would be overstated.
    guard own.allSatisfy({ spec.node($0.metadata.node) != nil }) else { return nil }
    let placed = Dictionary(own.map { ($0.metadata.node, $0.record.hypervisor) }) { one, _ in one }
    return Placement(
      spec, fixedHypervisors: placed, room: Placement.room(for: spec, on: hosts, domains)
    )
    .survival(of: spec)
  }

  /// Returns the addresses that the hypervisor knows for a running VM that SSH cannot reach.
  private func otherAddresses(
    of record: DomainRecord?, _ observation: NodeObservation
  ) async -> [IPv4Address] {
    guard let record, record.state == .running, case .failure(let error) = observation.reading,
      error.category == .unreachable
    else { return [] }
    return (try? await context.hypervisors.addresses(of: record)) ?? []
  }
}
