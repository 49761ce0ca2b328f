package import ForgeModel
package import ForgeNodeProtocol
package import ForgeSupport

/// Lists the masters and agents that the cluster reports, for JSON output.
package struct NodeListingRecord: Encodable, Sendable {
  package struct Member: Encodable, Sendable {
    /// This is the host name that Mesos or Mesos-DNS reports.
    package var hostname: String
    package var ip: String
    /// This is the node's Mesos ID. The field is absent if Mesos reports none.
    package var id: String?
    /// The value is `agent`, `agent (public)`, `master` or `master (leader)`.
    package var type: String
    /// This is true if Mesos considers the agent active. The field is absent for masters.
    package var active: Bool?
    package var region: String?
    package var zone: String?
    /// This names the node in the cluster file that has this address. The field is absent if there
    /// is no such node.
    package var node: String?
  }

  package var schema = 1
  package var cluster: String
  /// This is the address of the leading Mesos master.
  package var leader: String
  /// The agents are listed before the masters.
  package var nodes: [Member]
  /// These agents are in the cluster file, but Mesos does not list them as active.
  package var missing: [String]

  package init(_ spec: ClusterSpec, _ listing: NodesReport) {
    cluster = spec.name
    leader = listing.leader
    let names = Dictionary(spec.nodes.map { ($0.address.description, $0.name) }) { one, _ in one }
    nodes = listing.members.map { member in
      Member(
        hostname: member.hostname, ip: member.ip, id: member.id, type: member.kind.rawValue,
        active: member.isActive, region: member.region, zone: member.zone,
        node: names[member.ip]?.description)
    }
    missing = listing.missingAgents(of: spec).map(\.name.description)
  }
}

/// Lists the cluster's services (Mesos frameworks), for JSON output.
package struct ServiceListingRecord: Encodable, Sendable {
  package struct Service: Encodable, Sendable {
    package var name: String
    /// This is the host on which the service's scheduler runs.
    package var host: String
    /// This is true if the service receives Mesos resource offers.
    package var active: Bool
    /// This counts the service's tasks that have not terminated. This field and the resource fields
    /// are absent if Mesos does not report them.
    package var tasks: Int?
    /// This is the number of CPUs that the service's tasks use.
    package var cpus: Double?
    /// This is the memory that the service's tasks use, in MiB.
    package var mem: Double?
    /// This is the disk space that the service's tasks use, in MiB.
    package var disk: Double?
    package var id: String
  }

  package var schema = 1
  package var cluster: String
  /// This is the address of the leading Mesos master.
  package var leader: String
  /// The services are sorted by name.
  package var services: [Service]

  package init(_ spec: ClusterSpec, _ listing: ServicesReport) {
    cluster = spec.name
    leader = listing.leader
    services = listing.services.map {
      Service(
        name: $0.name, host: $0.host, active: $0.isActive, tasks: $0.tasks, cpus: $0.cpus,
        mem: $0.memory, disk: $0.disk, id: $0.id)
    }
  }
}

/// Wraps the information that Marathon reports about itself, for JSON output.
package struct MarathonRecord: Encodable, Sendable {
  package var schema = 1
  package var cluster: String
  /// This is the response as Marathon returned it.
  package var marathon: JSONValue

  package init(_ spec: ClusterSpec, _ info: MarathonReport) {
    cluster = spec.name
    marathon = info.content
  }
}
