package import ForgeModel
package import ForgeSupport

/// The Mesos leader's `state-summary` response, together with the leader's address.
struct MesosSummary {
  struct Slave: Decodable {
    enum CodingKeys: String, CodingKey {
      case id, hostname, pid, active, attributes, domain, resources
      case used = "used_resources"
    }

    var id: String
    var hostname: String
    var pid: String?
    var active: Bool?
    var attributes: Attributes?
    var domain: FaultDomain?
    var resources, used: MesosResources?

    var isActive: Bool { active ?? false }

    /// The address in a libprocess PID such as `slave(1)@10.1.1.13:5051`, or else the host name.
    var address: String {
      guard let pid, let at = pid.lastIndex(of: "@"), let colon = pid.lastIndex(of: ":"), at < colon
      else { return hostname }
      return String(pid[pid.index(after: at)..<colon])
    }
  }

  struct Attributes: Decodable {
    private enum CodingKeys: String, CodingKey { case isPublic = "public_ip" }

    var isPublic: Bool

    init(from decoder: any Decoder) throws {
      let fields = try decoder.container(keyedBy: CodingKeys.self)
      isPublic = (try? fields.decode(String.self, forKey: .isPublic)) == "true"
    }
  }

  struct Framework: Decodable {
    enum CodingKeys: String, CodingKey {
      case id, name, hostname, active
      case used = "used_resources"
      case staging = "TASK_STAGING"
      case starting = "TASK_STARTING"
      case running = "TASK_RUNNING"
      case killing = "TASK_KILLING"
    }

    var id: String
    var name: String
    var hostname: String?
    var active: Bool?
    var used: MesosResources
    /// The number of unfinished tasks, or nil if Mesos reports an invalid count.
    var tasks: Int?

    init(from decoder: any Decoder) throws {
      let fields = try decoder.container(keyedBy: CodingKeys.self)
      id = try fields.decode(String.self, forKey: .id)
      name = try fields.decode(String.self, forKey: .name)
      hostname = try fields.decodeIfPresent(String.self, forKey: .hostname)
      active = try fields.decodeIfPresent(Bool.self, forKey: .active)
      used = try fields.decodeIfPresent(MesosResources.self, forKey: .used) ?? MesosResources()
      let counts = [CodingKeys.staging, .starting, .running, .killing].map {
        fields.number(NodeNumbers.Tasks.self, forKey: $0)
      }
      tasks = counts.contains(nil) ? nil : counts.reduce(0) { $0 + ($1 ?? 0) }
    }
  }

  struct FaultDomain: Decodable {
    struct Place: Decodable {
      var name: String
    }
    struct Fault: Decodable {
      var region: Place?
      var zone: Place?
    }

    enum CodingKeys: String, CodingKey { case fault = "fault_domain" }

    var fault: Fault?
  }

  private struct Answer: Decodable {
    var slaves: [Slave]
    var frameworks: [Framework]
  }

  var leader: String
  var slaves: [Slave]
  var frameworks: [Framework]

  init(_ report: NodeReport, from address: IPv4Address, on node: NodeName) throws(ForgeError) {
    let reading = try report.answer(to: .summary)
    let answer = try reading.answer(Answer.self, from: "the Mesos master", on: node)
    let proof = try report.answer(to: .master)
    if let fault = reading.leaderProblem(proof: proof) {
      throw ForgeError.queryFailure(from: "the Mesos master", on: node, fault)
    }
    leader = proof.leaderAddress ?? "\(address)"
    slaves = answer.slaves
    frameworks = answer.frameworks
  }
}

extension HTTPResult {
  func answer<Value: Decodable>(
    _ type: Value.Type, from who: String, on node: NodeName
  ) throws(ForgeError) -> Value {
    // The limit grows with the body, because Mesos's summary has about 60 JSON values in 1 KiB for
    // each agent.
    let limit = max(ForeignJSON.valueLimit, text.utf8.count / 16)
    let value = isGood ? ReportText.decode(Value.self, from: text, valueLimit: limit) : nil
    if let value { return value }
    let seen =
      switch (status, http) {
      // Marathon 1.7 and later respond with 502 when there is no leader.
      case (0, 502), (0, 503): "no leader (HTTP \(http))"
      case (0, 401), (0, 403): "authentication required (HTTP \(http))"
      case (0, 200..<300): "unexpected response: \(ReportText.tail(text.shortened(to: 80)))"
      default: observation
      }
    throw .queryFailure(from: who, on: node, seen)
  }
}

extension ForgeError {
  static func queryFailure(from who: String, on node: NodeName, _ seen: String) -> Self {
    ForgeError(
      .step, "query to \(who) failed", on: node.description, observed: seen,
      next: [.run("status", to: "see which component is unhealthy")], disposition: .retry)
  }
}

/// The members of the cluster, as `dcos node` lists them.
package struct NodesReport: Hashable, QueryReport {
  package static let query = ClusterQuery.nodes

  package struct Member: Hashable, Sendable {
    package enum Kind: String, Sendable {
      case agent
      case publicAgent = "agent (public)"
      case master
      case leader = "master (leader)"
    }

    /// The host name that Mesos or Mesos-DNS reports.
    package var hostname: String
    package var ip: String
    package var id: String?
    package var kind: Kind
    /// Whether Mesos considers the agent active, or nil for a master.
    package var isActive: Bool?
    package var region: String?
    package var zone: String?

    package init(
      hostname: String, ip: String, id: String? = nil, kind: Kind, isActive: Bool? = nil,
      region: String? = nil, zone: String? = nil
    ) {
      self.hostname = hostname
      self.ip = ip
      self.id = id
      self.kind = kind
      self.isActive = isActive
      self.region = region
      self.zone = zone
    }
  }

  package var leader: String
  /// The agents and then the masters, each sorted by address.
  package var members: [Member]
  /// The reason why Mesos-DNS could not list the masters, which then come from the cluster file.
  package var mesosDNSFailure: String?
  /// The leader's entry, without its host name.
  private let leading: Member

  private struct Master: Decodable {
    struct Info: Decodable {
      var id: String?
      var domain: MesosSummary.FaultDomain?
    }
    struct Content: Decodable {
      enum CodingKeys: String, CodingKey { case info = "master_info" }
      var info: Info
    }

    enum CodingKeys: String, CodingKey { case content = "get_master" }
    var content: Content
  }

  private struct Host: Decodable {
    var host: String
    var ip: String
  }

  package init(_ report: NodeReport, from address: IPv4Address, on node: NodeName)
    throws(ForgeError)
  {
    let summary = try MesosSummary(report, from: address, on: node)
    leader = summary.leader
    let agents = summary.slaves.map { slave in
      Member(
        hostname: slave.hostname, ip: slave.address, id: slave.id,
        kind: slave.attributes?.isPublic == true ? .publicAgent : .agent,
        isActive: slave.active, region: slave.domain?.fault?.region?.name,
        zone: slave.domain?.fault?.zone?.name)
    }
    // The leader's ID and fault domain are optional details, so failing to read them is not an
    // error.
    let master = (try? report.answer(to: .master))
      .flatMap { $0.isGood ? ReportText.decode(Master.self, from: $0.text)?.content.info : nil }
    let hosts = try report.answer(to: .hosts)
    leading = Member(
      hostname: "", ip: leader, id: master?.id, kind: .leader,
      region: master?.domain?.fault?.region?.name, zone: master?.domain?.fault?.zone?.name)
    members = agents.sorted(by: Self.isBefore)
    do throws(ForgeError) {
      let named = try hosts.answer([Host].self, from: "Mesos-DNS", on: node).filter {
        !$0.ip.isEmpty
      }
      if named.isEmpty { mesosDNSFailure = "no master records" }
      add(masters: named)
    } catch {
      mesosDNSFailure = error.observed
    }
  }

  /// Returns the report with the cluster file's masters, if Mesos-DNS has listed none.
  package func addingMasters(of spec: ClusterSpec) -> NodesReport {
    guard mesosDNSFailure != nil else { return self }
    var report = self
    report.add(masters: spec.nodes(.master).map { Host(host: "\($0.name)", ip: "\($0.address)") })
    return report
  }

  private mutating func add(masters: [Host]) {
    let entries = masters.map { host in
      var member = host.ip == leader ? leading : Member(hostname: "", ip: host.ip, kind: .master)
      member.hostname = host.host
      return member
    }
    members += entries.sorted(by: Self.isBefore)
  }

  package func missingAgents(of spec: ClusterSpec) -> [NodeSpec] {
    let active = Set(members.filter { $0.isActive != false }.map(\.ip))
    return spec.nodes.filter { $0.role.isAgent && !active.contains($0.address.description) }
  }

  private static func isBefore(_ one: Member, _ other: Member) -> Bool {
    func key(_ member: Member) -> (UInt32, String, String) {
      (IPv4Address(member.ip)?.rawValue ?? .max, member.ip, member.id ?? "")
    }
    return key(one) < key(other)
  }
}

/// The services that are registered with Mesos, as `dcos service` lists them.
package struct ServicesReport: Hashable, QueryReport {
  package static let query = ClusterQuery.services

  /// A service, which Mesos calls a framework.
  package struct Service: Hashable, Sendable {
    package var name: String
    /// The host on which the scheduler runs.
    package var host: String
    /// Whether the service receives resource offers.
    package var isActive: Bool
    /// The number of unfinished tasks. Like the resources, it is nil if Mesos's value is invalid.
    package var tasks: Int?
    package var cpus: Double?
    /// The memory that the tasks use, in MiB.
    package var memory: Double?
    /// The disk space that the tasks use, in MiB.
    package var disk: Double?
    package var id: String
  }

  package var leader: String
  package var services: [Service]
  /// The agents, sorted by address.
  package var agents: [AgentCapacity]

  package init(_ report: NodeReport, from address: IPv4Address, on node: NodeName)
    throws(ForgeError)
  {
    let summary = try MesosSummary(report, from: address, on: node)
    leader = summary.leader
    services = summary.frameworks.map { framework in
      Service(
        name: framework.name, host: framework.hostname ?? "",
        isActive: framework.active ?? false,
        tasks: framework.tasks, cpus: framework.used.cpus, memory: framework.used.memory,
        disk: framework.used.disk, id: framework.id)
    }.sorted { ($0.name, $0.id) < ($1.name, $1.id) }
    agents = summary.slaves.map(AgentCapacity.init).sorted {
      (IPv4Address($0.ip)?.rawValue ?? .max, $0.id) < (IPv4Address($1.ip)?.rawValue ?? .max, $1.id)
    }
  }
}

/// Marathon's `/v2/info` response, as `dcos marathon about` prints it.
package struct MarathonReport: Hashable, QueryReport {
  package static let query = ClusterQuery.marathon

  package var content: JSONValue

  package init(_ report: NodeReport, from address: IPv4Address, on node: NodeName)
    throws(ForgeError)
  {
    let reading = try report.answer(to: .marathon)
    content = .object(
      try reading.answer([String: JSONValue].self, from: "Marathon", on: node)
        .sorted { $0.key < $1.key }.map { JSONValue.Member(name: $0.key, value: $0.value) })
  }
}
