package import ForgeModel
package import ForgeNodeProtocol
package import ForgeSupport

/// The members of the cluster as a JSON value, schema 1.
package struct NodeListingRecord: Encodable, Sendable {
  package struct Member: Encodable, Sendable {
    /// The host name as Mesos or Mesos-DNS has it.
    package var hostname: String
    package var ip: String
    /// The id that Mesos gave it; absent where Mesos says none.
    package var id: String?
    /// `agent`, `agent (public)`, `master` or `master (leader)`.
    package var type: String
    /// Whether Mesos counts the agent as active; absent for masters.
    package var active: Bool?
    /// The region; absent when none is set.
    package var region: String?
    /// The zone; absent when none is set.
    package var zone: String?
    /// The node of the cluster file with this address; absent when there is none.
    package var node: String?
  }

  /// The version of this form.
  package var schema = 1
  package var cluster: String
  /// The address of the leading Mesos master.
  package var leader: String
  /// The agents, then the masters.
  package var nodes: [Member]
  /// The agents of the cluster file that Mesos does not list as active.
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

/// The services as a JSON value, schema 1.
package struct ServiceListingRecord: Encodable, Sendable {
  package struct Service: Encodable, Sendable {
    package var name: String
    /// Where its scheduler runs.
    package var host: String
    /// Whether it gets offers.
    package var active: Bool
    /// How many tasks it has that have not ended; this and the next are absent where Mesos gives
    /// no such number.
    package var tasks: Int?
    /// The CPUs that its tasks use.
    package var cpus: Double?
    /// The memory that its tasks use, in MiB.
    package var mem: Double?
    /// The disk space that its tasks use, in MiB.
    package var disk: Double?
    package var id: String
  }

  /// The version of this form.
  package var schema = 1
  package var cluster: String
  /// The address of the leading Mesos master.
  package var leader: String
  /// The services by name.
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

/// What Marathon says of itself as a JSON value, schema 1.
package struct MarathonRecord: Encodable, Sendable {
  /// The version of this form.
  package var schema = 1
  package var cluster: String
  /// Marathon's own answer.
  package var marathon: JSONValue

  package init(_ spec: ClusterSpec, _ info: MarathonReport) {
    cluster = spec.name
    marathon = info.content
  }
}
