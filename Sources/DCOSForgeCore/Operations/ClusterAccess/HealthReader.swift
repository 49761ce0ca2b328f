import ForgeDCOS
package import ForgeEngine
package import ForgeHealth
package import ForgeModel
import ForgeNodeProtocol
import ForgePlanning
import ForgePorts
import ForgeSupport

/// Reads the state of all VMs and of every component on every node, concurrently.
package struct HealthReader: Sendable {
  package let spec: ClusterSpec
  package let context: ForgeContext
  package let connections: NodeConnections
  /// This timeout covers both connecting to one node and receiving its response.
  private var nodeTimeout: Duration
  /// This is true if the reader runs DC/OS's own checks on each node and skips the hypervisors'
  /// capacity, as the steps that wait for a healthy cluster require.
  private let runsChecks: Bool
  /// If this is true, the masters ping each other, which takes one to two seconds.
  package var pingsPeers = false
  /// This is true if there is no cluster file and the built-in default cluster is used.
  package var isBuiltIn = false
  /// These are the cluster's SSH keys. They are nil when a run uses this reader to wait for a
  /// healthy cluster, because the run has already verified them.
  private var keys: ClusterKeys?
  /// Caches the last domain listing and the lookups derived from it, because the listing seldom
  /// changes.
  private let lastListing =
    Locked<(domains: [DomainRecord], errors: String, [NodeName: VMLookup])?>(nil)

  /// Connecting may use this percentage of a node's timeout, which bounds the delay that an
  /// unreachable node causes.
  private static let connectShare = 60
  /// The health checks on a node may use this percentage of the time that is left until the node's
  /// timeout. The rest is reserved for sending the response.
  private static let probeShare: Int64 = 75
  /// A healthy node's observation is reused while its age in milliseconds is in this range.
  private static let reusableAges: ClosedRange<Int64> = 0...120_000
  /// A step that waits for a healthy cluster allows each node at least this much time to respond,
  /// which includes DC/OS's own checks.
  private static let gateTimeout = Duration.seconds(45)

  /// Creates a reader with its own connections, for the commands that report health.
  package init(
    _ spec: ClusterSpec, keys: ClusterKeys, context: ForgeContext, nodeTimeout: Duration?
  ) {
    self.spec = spec
    self.context = context
    connections = NodeConnections(spec, keys: keys, shell: context.shell)
    self.nodeTimeout = nodeTimeout ?? spec.limits.answer
    runsChecks = false
    self.keys = keys
  }

  /// Creates a reader for the steps of a run that wait for nodes to become healthy. By default, it
  /// also runs DC/OS's own checks.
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

  /// Queries every node like ``read()``. If a service times out, this reads again with a longer
  /// timeout, after which the service counts as hung.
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

  /// Queries only the nodes that have no recent observation in `healthy`. On return, `healthy`
  /// contains the observations of the nodes that are healthy now.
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

  /// Reads the state of the Mesos log, CockroachDB and etcd replicas on the masters that responded
  /// in `round`. The result is empty if all of those masters are being removed.
  package func replicas(
    after round: QuorumRound, removing going: [NodeName]
  ) async -> [NodeName: Replicas] {
    var answering = spec
    answering.nodes = spec.nodes(.master).filter { (try? round.readings[$0.name]?.get()) != nil }
    guard answering.nodes.contains(where: { !going.contains($0.name) }) else { return [:] }
    return await HealthReader(gating: answering, context: context, connections: connections)
      .read().replicas
  }

  /// Queries the nodes that have no entry in `observations`, and evaluates the health of all nodes.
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
      let drained = ownership.vms.map(\.metadata).filter {
        ($0.awaitsReactivation || $0.isReimaging) && !wiped.contains($0.node)
          && health[HealthCause(node: $0.node, component: .mesosAgent)]?.state == .ok
      }
      health.notes = kept.notes + drained.map { Self.note(onDrained: $0.node) }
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

  private static func note(onDrained agent: NodeName) -> ForgeError {
    ForgeError(
      .unreachable, "may take no tasks", on: "\(agent)",
      observed: "a run has drained it, and has not returned it to service",
      next: [.run(["up", agent], to: "if that run has ended, return it")], disposition: .final)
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
    request.installerPort = Int(spec.dcos.port)
    let sent = clock.wallMilliseconds
    let (report, delay) = try await send(request, to: node, timeout: remaining)
    let exchange = NodeObservation.Exchange(
      began: began + delay.queue.wholeMilliseconds,
      sent: sent + (delay.queue + delay.login).wholeMilliseconds, received: clock.wallMilliseconds)
    return (report, exchange)
  }

  /// Sends the health request and returns the node's report. If the node times out, returns a
  /// partial report from the output received so far.
  private func send(
    _ request: HealthRequest, to node: NodeSpec, timeout: Duration
  ) async throws(ForgeError) -> (HealthReport, CommandResult.Delay) {
    let printed = Locked<[UInt8]>([])
    do throws(ForgeError) {
      let result = try await connections.run(.readHealth(request), on: node, timeout: timeout) {
        if case .standardOutput(let bytes) = $0 { printed.withLock { $0 += bytes } }
      }
      return (try HealthReport(result, on: node.name), result.delay)
    } catch {
      guard error.category == .timeout else { throw error }
      let output = String(decoding: printed.withLock(\.self), as: UTF8.self)
      guard let report = HealthReport(cutOff: output, on: node.name) else { throw error }
      return (report, CommandResult.Delay())
    }
  }

  // MARK: hypervisors

  /// Contains the state of a node's VM, and its domain if this cluster manages it.
  private typealias VMLookup = (machine: NodeObservation.Machine, record: DomainRecord?)

  /// Returns the domains of the reachable hypervisors, and the error messages of the unreachable
  /// ones.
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

  /// Returns the state of each hypervisor's network and pool, keyed by hypervisor name. A
  /// hypervisor whose VMs all respond is queried only if it is local and forwards their packets
  /// through NAT.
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

  /// Describes how the cluster would fare if one of its hypervisors failed. Returns nil if there is
  /// only one hypervisor, or if any is unreachable.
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
