package import ForgeModel
package import ForgeNodeProtocol
package import ForgeSupport

/// The masters and agents that the cluster reports, for JSON output.
package struct NodeListingRecord: Encodable, Sendable {
  package struct Member: Encodable, Sendable {
    /// The host name that Mesos or Mesos-DNS reports.
    package var hostname: String
    package var ip: String
    /// The node's Mesos ID.
    package var id: String?
    /// One of `agent`, `agent (public)`, `master` and `master (leader)`.
    package var type: String
    /// Whether Mesos considers the agent active, or nil for a master.
    package var active: Bool?
    package var region: String?
    package var zone: String?
    /// The node in the cluster file that has this address.
    package var node: String?
  }

  package var schema = 1
  package var cluster: String
  /// The address of the leading Mesos master.
  package var leader: String
  /// The agents, followed by the masters.
  package var nodes: [Member]
  /// The agents in the cluster file that Mesos does not list as active.
  package var missing: [String]
  /// The agents that `drain` keeps out of service, by name, whether or not Mesos lists them.
  package var drained: [String: DrainRecord]

  package init(_ spec: ClusterSpec, _ listing: NodesReport, drained: [NodeName: DrainRecord] = [:])
  {
    self.drained = Dictionary(uniqueKeysWithValues: drained.map { ("\($0)", $1) })
    cluster = spec.name
    leader = listing.leader
    let names = NodeNames(spec)
    nodes = listing.members.map { member in
      Member(
        hostname: member.hostname, ip: member.ip, id: member.id, type: member.kind.rawValue,
        active: member.isActive, region: member.region, zone: member.zone,
        node: names[member.ip]?.description)
    }
    missing = listing.missingAgents(of: spec).map(\.name.description)
  }
}

/// The cluster's services (Mesos frameworks), agents and apps, for JSON output.
package struct ServiceListingRecord: Encodable, Sendable {
  package struct Service: Encodable, Sendable {
    package var name: String
    /// The host of the service's scheduler.
    package var host: String
    /// Whether the service receives resource offers.
    package var active: Bool
    /// The number of tasks that have not terminated, if Mesos reports it.
    package var tasks: Int?
    package var cpus: Double?
    /// The memory that the tasks use, in MiB.
    package var mem: Double?
    /// The disk space that the tasks use, in MiB.
    package var disk: Double?
    package var id: String
  }

  package struct Agent: Encodable, Sendable {
    /// The node in the cluster file that has this address.
    package var node: String?
    package var ip: String
    package var id: String
    package var active: Bool
    package var cpus, mem, disk: AgentCapacity.Amount?
  }

  package var schema = 1
  package var cluster: String
  /// The address of the leading Mesos master.
  package var leader: String
  package var services: [Service]
  package var agents: [Agent]
  /// The apps and pods, or nil if Marathon did not answer.
  var apps: [AppRecord]?
  /// The jobs, and the members of the other frameworks' services.
  var others: [AppRecord]?

  init(_ spec: ClusterSpec, _ listing: ServicesReport, apps: [AppRecord]? = nil) {
    let marathons = [Workload.Kind.app, .pod].map(\.rawValue)
    self.apps = apps?.filter { marathons.contains($0.kind) }
    others = apps?.filter { !marathons.contains($0.kind) }
    cluster = spec.name
    leader = listing.leader
    services = listing.services.map {
      Service(
        name: $0.name, host: $0.host, active: $0.isActive, tasks: $0.tasks, cpus: $0.cpus,
        mem: $0.memory, disk: $0.disk, id: $0.id)
    }
    let names = NodeNames(spec)
    agents = listing.agents.map {
      Agent(
        node: names[$0.ip]?.description, ip: $0.ip, id: $0.id, active: $0.isActive, cpus: $0.cpus,
        mem: $0.memory, disk: $0.disk)
    }
  }
}

package struct MarathonRecord: Encodable, Sendable {
  package var schema = 1
  package var cluster: String
  /// Marathon's response, unchanged.
  package var marathon: JSONValue

  package init(_ spec: ClusterSpec, _ info: MarathonReport) {
    cluster = spec.name
    marathon = info.content
  }
}
