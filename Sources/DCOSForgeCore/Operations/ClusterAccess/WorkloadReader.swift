import Algorithms
package import ForgeModel
package import ForgeNodeProtocol
package import ForgePorts
import ForgeSupport

/// A reader of the workloads, which asks Marathon, Mesos and the members themselves through one
/// master. A cluster that has only healthy apps with health checks takes one or two exchanges.
package final class WorkloadReader: Sendable {
  /// How the members on an agent that has died are told, which Mesos lists for five more minutes.
  package enum Reach: Sendable {
    /// By the ports of their agents. The ports of members without checks are probed too.
    case probed
    /// By these addresses.
    case known(silent: Set<IPv4Address>)
  }

  private let mesos: MesosClient
  private let connections: NodeConnections
  private let clock: any ForgeClock
  private let sightings: Locked<Sightings>
  /// The checks of old versions by their paths, or nil for one that Marathon no longer has.
  private let versions = Locked<[String: Checks?]>([:])

  /// The timeout of a listing, which takes Marathon seconds in a large cluster.
  private static let timeout = Duration.seconds(60)

  package init(_ mesos: MesosClient, clock: any ForgeClock, sightings: Sightings = Sightings()) {
    self.mesos = mesos
    connections = mesos.connections
    self.clock = clock
    self.sightings = Locked(sightings)
  }

  /// Returns the workloads that are `wanted`, through the first master that has them. The masters
  /// are asked in turn, because the response is large.
  package func read(
    _ reach: Reach = .probed, listsAgents: Bool = false,
    where wanted: (Workload) -> Bool = { _ in true }
  ) async throws(ForgeError) -> WorkloadListing {
    try await mesos.throughAnyMaster { (master) async throws(ForgeError) in
      try await read(via: master, reach, listsAgents: listsAgents, where: wanted)
    }
  }

  /// Returns all workloads without a probe of their ports, and all jobs if Metronome answers.
  package func readWithIdleJobs() async throws(ForgeError) -> WorkloadListing {
    try await mesos.throughAnyMaster { (master) async throws(ForgeError) in
      async let jobs = try? mesos.jobs(via: master)
      var listing = try await read(via: master, .known(silent: []))
      listing.workloads = await jobs?.completing(listing.workloads) ?? listing.workloads
      return listing
    }
  }

  /// With `listsAgents`, the listing has the agents' room if a replica could move. It always has
  /// their volumes if a member waits for one.
  package func read(
    via master: NodeSpec, _ reach: Reach, timeout: Duration? = nil, listsAgents: Bool = false,
    where wanted: (Workload) -> Bool = { _ in true }
  ) async throws(ForgeError) -> WorkloadListing {
    let timeout = timeout ?? max(Self.timeout, connections.queryTimeout)
    var report = try await connections.run(
      QueryRequest<WorkloadsReport>(at: master.address), on: master, timeout: timeout)
    if !report.frameworks.isEmpty {
      let request = FrameworkTasksRequest(of: report.frameworks.map(\.id), at: master.address)
      report.add(try await connections.run(request, on: master, timeout: timeout))
    }
    let ids = Set(report.workloads.map(\.id))
    report.workloads = report.workloads.filter(wanted)
    try await addVersions(to: &report, via: master)
    let plans = try await get(report.planURLs, readsBodies: true, via: master)
    report.judge(answers: try await get(report.urlsToProbe, via: master).merging(plans) { $1 })
    try await judge(&report.workloads, reach, via: master)

    let now = clock.wallMilliseconds / 1000
    var listing = WorkloadListing(report.workloads, at: now)
    (listing.ids, listing.activeAgents) = (ids, report.activeAgents)
    listing.sightings = sightings.withLock { sightings in
      for index in listing.workloads.indices { sightings.judge(&listing.workloads[index], at: now) }
      return sightings
    }
    let needsAgents = listing.workloads.contains { app in
      guard app.isMarathons else { return false }
      return app.hasVolumes
        ? app.readyCount < app.wanted && app.members.contains { !$0.mayServe } : listsAgents
    }
    if needsAgents, let list = try? await mesos.agents(via: master), list.agents != nil {
      listing.agents = list
    }
    return listing
  }

  private func addVersions(to report: inout WorkloadsReport, via master: NodeSpec)
    async throws(ForgeError)
  {
    let marathon = "http://\(master.address):8080"
    let paths = report.versionPaths.filter { path in versions.withLock { $0[path] == nil } }
    let answers = try await get(Set(paths.map { marathon + $0 }), readsBodies: true, via: master)
    report.apply(
      versions: versions.withLock { versions in
        for path in paths {
          guard let answer = answers[marathon + path], answer.isGood || answer.http == 404 else {
            continue
          }
          versions[path] = .some(Checks(definition: answer))
        }
        return versions.compactMapValues(\.self)
      })
  }

  private func get(_ urls: Set<String>, readsBodies: Bool = false, via master: NodeSpec)
    async throws(ForgeError) -> [String: HTTPResult]
  {
    var answers: [String: HTTPResult] = [:]
    for part in urls.sorted().chunks(ofCount: GetRequest.limit) {
      let request = GetRequest(Array(part), readsBodies: readsBodies)
      let timeout = connections.queryTimeout + request.duration
      answers.merge(try await connections.run(request, on: master, timeout: timeout)) { $1 }
    }
    return answers
  }

  private func judge(_ workloads: inout [Workload], _ reach: Reach, via master: NodeSpec)
    async throws(ForgeError)
  {
    func update(_ change: (inout Workload.Member) -> Void) {
      for index in workloads.indices {
        for place in workloads[index].members.indices { change(&workloads[index].members[place]) }
      }
    }
    if case .known(let silent) = reach {
      return update { if $0.address.map(silent.contains) == true { $0.judge(openPorts: []) } }
    }
    let ports = Array(workloads.lazy.flatMap(\.members).flatMap(\.portsToProbe).uniqued())
    var open: Set<NodePort> = []
    if !ports.isEmpty {
      let timeout = connections.queryTimeout + .milliseconds(20) * ports.count
      open = try await connections.run(PortsRequest(ports), on: master, timeout: timeout).open
    }
    update { $0.judge(openPorts: open) }
  }
}
