package import ForgeModel
import ForgeSupport

/// A query of the Mesos leader's agents, or of the one with this ID, through a master.
package struct AgentsRequest: NodeTask {
  package static let name = "list-agents"
  package var action: String { "listing the agents" }

  package let address: IPv4Address
  package let id: String?

  package init(at address: IPv4Address, only id: String? = nil) {
    self.address = address
    self.id = id
  }

  package var outputLimit: Int { id == nil ? NodeReport.listingLimit : NodeReport.largeLimit }

  package var variables: ScriptVariables {
    // The ID comes from a node and is untrusted, so it goes into the URL only if it has the form of
    // a Mesos agent ID.
    [
      "address": address,
      "query": id.flatMap { VMMetadata.isAgentID($0) ? "?slave_id=" + $0 : nil },
    ]
  }

  package func report(of result: CommandResult, on node: NodeName) throws(ForgeError)
    -> AgentsReport
  {
    try AgentsReport(records(in: result, on: node), at: address, on: node)
  }
}

/// The agents that the Mesos leader lists.
package struct AgentsReport: Hashable, Sendable {
  package struct Agent: Hashable, Sendable {
    /// The agent's IP address, because DC/OS disables Mesos's host name lookup.
    package var hostname: String
    package var id: String
    /// Whether the agent is connected, and its resources are offered to frameworks.
    package var isActive: Bool
    /// Whether the agent gets no new tasks until it is reactivated.
    package var isDeactivated = false
    package var drain: DrainState?
    /// Whether the agent has the `AGENT_DRAINING` capability of Mesos 1.9 (DC/OS 2.0) and later.
    package var canDrain = false
    /// The sorted attributes, each as `NAME:VALUE`.
    package var attributes: [String] = []
    /// The region and the zone, by their names in Marathon's constraints.
    package var faultDomain: [String: String] = [:]
    package var supply = Supply()
    package var volumes: Set<PersistentVolume> = []
    /// The agent's `MESOS_HOSTNAME`, or nil if that equals its address.
    package var customHostname: String?
    /// The reason why the trial task does not fit on the agent, or nil if it does.
    package var shortage: String?
    package var cpus: Double
    /// The memory that the agent offers, in MiB.
    package var memory: Double
    /// The time of the last registration, in seconds since 1970.
    var registrationTime: Double?

    /// Returns whether this entry was registered by the given agent process, rather than by an
    /// earlier process with the same ID. Mesos has no field for this: a deactivated agent is
    /// inactive even while connected, and the agent's `slave/registered` metric only means that it
    /// has detected a leader.
    package func isRegistration(of process: AgentStateReport) -> Bool {
      guard id == process.id, let registrationTime, let start = process.startTime else {
        return false
      }
      let toleratedSkewInSeconds = 5.0
      return registrationTime > start - toleratedSkewInSeconds
    }
  }

  /// An agent that has not reregistered since the leader changed. Mesos does not list its address.
  package struct Awaited: Hashable, Sendable, Decodable {
    var id: String?
    /// The agent's address, unless `MESOS_HOSTNAME` is set.
    package var hostname: String?
  }

  /// The state of a drain, as Mesos names it.
  package enum DrainState: String, Sendable {
    /// The state until all tasks have finished and their schedulers have acknowledged that.
    case draining = "DRAINING"
    case drained = "DRAINED"
  }

  /// An agent's progress in joining the cluster, with a description of what was observed.
  package enum Standing: Hashable, Sendable {
    case joined(String)
    case notYet(String)
  }

  /// The agents, sorted by host name. The value is nil unless a leader that has recovered its
  /// registry returned a fully readable list.
  package let agents: [Agent]?
  /// The entries that could be parsed, even if a malformed one makes ``agents`` nil.
  package private(set) var readable: [Agent] = []
  private let byHost: [String: [Agent]]
  package var awaited: [Awaited] = []
  /// The address of the leader that responded, or a description of the failure.
  package var source: String
  /// Whether a Mesos master responded at all, even with an error.
  package private(set) var isFromMaster = false

  struct Answer: Decodable {
    struct Slave: Decodable {
      struct Drain: Decodable { var state: String? }
      enum CodingKeys: String, CodingKey {
        case id, pid, hostname, attributes, active, deactivated, resources, capabilities, domain
        case registered = "registered_time"
        case reregistered = "reregistered_time"
        case drain = "drain_info"
        case used = "used_resources"
        case usedInFull = "used_resources_full"
        case reserved = "reserved_resources_full"
      }
      var id: String
      /// The libprocess PID, such as `slave(1)@10.1.1.13:5051`.
      var pid: String?
      var hostname: String
      var attributes: [String: JSONValue]?
      var domain: MesosSummary.FaultDomain?
      var active: Bool
      var registered: Double?
      var reregistered: Double?
      /// Whether the agent gets no new tasks. Like `drain`, it is reported since Mesos 1.9.
      var deactivated: Bool?
      var drain: Drain?
      var resources: MesosResources?
      var used: MesosResources?
      var usedInFull: [ReservedResource]?
      var capabilities: [String]?
      var reserved: [String: [ReservedResource]]?

      /// The IP address in the libprocess PID, or else the host name. The PID is preferred because
      /// `MESOS_HOSTNAME` may have changed the host name.
      var address: String {
        let host = pid?.split(separator: "@").last?.prefix { $0 != ":" }
        return host.flatMap { IPv4Address($0) }?.description ?? hostname
      }
      var volumes: Set<PersistentVolume> { reserved?.volumes(on: address) ?? [] }
    }
    struct Entry: Decodable {
      var slave: Slave?

      init(from decoder: any Decoder) { slave = try? Slave(from: decoder) }
    }
    private enum CodingKeys: String, CodingKey {
      case entries = "slaves"
      case awaited = "recovered_slaves"
    }
    var entries: [Entry]
    var slaves: [Slave] { entries.compactMap(\.slave) }
    /// The agents that have not reregistered since a failover. Mesos reports them since 1.2.
    var awaited: [Awaited]?
  }

  private static let master = "master"
  private static let slaves = "slaves"

  package init(agents: [Agent]?, source: String) {
    self.agents = agents
    readable = agents ?? []
    byHost = Dictionary(grouping: agents ?? [], by: \.hostname)
    self.source = source
  }

  package init(_ report: NodeReport, at address: IPv4Address, on node: NodeName) throws(ForgeError)
  {
    let master: HTTPResult = try report.record(Self.master)
    let slaves: HTTPResult = try report.record(Self.slaves)
    let fault = slaves.leaderProblem(proof: master)
    guard fault == nil,
      let answer = ReportText.decodeLarge(Answer.self, from: Array(slaves.text.utf8))
    else {
      self.init(agents: nil, source: "the Mesos master on \(node): \(fault ?? "no list of agents")")
      isFromMaster = master.status == 0
      return
    }
    let leader = master.leaderAddress ?? address.description
    let agents = answer.slaves.map { slave in
      var agent = Agent(
        hostname: slave.address, id: slave.id, isActive: slave.active,
        cpus: slave.resources?.cpus ?? 0, memory: slave.resources?.memory ?? 0)
      agent.attributes = (slave.attributes ?? [:]).compactMap { name, value in
        switch value {
        case .string(let text): "\(name):\(text)"
        case .integer(let number): "\(name):\(number)"
        case .number(let number): "\(name):\(Self.short(number))"
        default: nil
        }
      }.sorted()
      agent.faultDomain["@region"] = slave.domain?.fault?.region?.name
      agent.faultDomain["@zone"] = slave.domain?.fault?.zone?.name
      agent.supply = slave.supply
      agent.volumes = slave.volumes
      agent.registrationTime = slave.reregistered ?? slave.registered
      if slave.hostname != slave.address { agent.customHostname = slave.hostname }
      agent.shortage = slave.trialShortage
      agent.isDeactivated = slave.deactivated ?? false
      agent.drain = slave.drain?.state.flatMap(DrainState.init)
      agent.canDrain = slave.capabilities?.contains("AGENT_DRAINING") ?? false
      return agent
    }.sorted { ($0.hostname, $0.id) < ($1.hostname, $1.id) }
    let malformed = answer.entries.count - agents.count
    // One malformed entry invalidates the whole list, because callers assume that an unlisted agent
    // has no tasks.
    self.init(
      agents: malformed == 0 ? agents : nil,
      source: malformed == 0
        ? leader : "the Mesos master on \(node): \(malformed.of("malformed agent")) in its list")
    readable = agents
    isFromMaster = true
    awaited = answer.awaited ?? []
  }

  package static func text(master proof: HTTPResult, slaves list: HTTPResult) -> String {
    NodeReport.line(master, proof) + NodeReport.line(slaves, list) + NodeReport.end
  }

  /// Returns the agents at an address. A wiped node may also be listed under its old ID.
  package func agents(at address: IPv4Address) -> [Agent] {
    byHost[address.description, default: []]
  }

  package func awaits(_ address: IPv4Address, id: String?) -> Bool {
    awaited.contains { $0.hostname == address.description || id != nil && $0.id == id }
  }

  /// Returns the agent's ID, or nil if it is missing, malformed or ambiguous.
  package func id(at address: IPv4Address) -> String? {
    let listed = agents(at: address)
    let ids = listed.filter { $0.isActive || listed.count == 1 }.map(\.id)
    return ids.count == 1 ? ids.first(where: VMMetadata.isAgentID) : nil
  }

  package func unlisted(in spec: ClusterSpec, leaving: Set<IPv4Address> = []) -> [String] {
    let known = Set((spec.nodes.map(\.address) + leaving).map(\.description))
    return Set(readable.filter(\.isActive).map(\.hostname)).subtracting(known).sorted()
      .map { $0.shortened(to: 80).escaped }
  }

  package func standing(of address: IPv4Address) -> Standing {
    guard agents != nil else { return .notYet(source) }
    let mine = self.agents(at: address)
    guard let agent = mine.first(where: \.isActive) ?? mine.first else {
      return .notYet("the leader \(source) does not list \(address)")
    }
    let listed = "the leader \(source) lists \(address)"
    guard agent.isActive else { return .notYet("\(listed) as inactive") }
    guard agent.cpus > 0, agent.memory > 0 else { return .notYet("\(listed) without resources") }
    return .joined(
      "\(listed) as \(agent.id), active, "
        + "\(Self.short(agent.cpus)) CPUs, \(Self.short(agent.memory)) MiB")
  }

  private static func short(_ number: Double) -> String {
    Int(exactly: number).map(String.init) ?? String(number)
  }
}

/// The resources that an agent offers or a service uses. An invalid amount is nil.
struct MesosResources: Decodable {
  private enum CodingKeys: String, CodingKey { case cpus, mem, disk, gpus, ports }

  var cpus: Double? = 0
  var memory: Double? = 0
  var disk: Double? = 0
  private var gpus: Double? = 0
  /// The ports in the form `[1025-2180, 2182-3887]`.
  private var portRanges = ""

  var amounts: [String: Double] {
    ["cpus": cpus, "mem": memory, "disk": disk, "gpus": gpus].compactMapValues(\.self)
  }

  var ports: [ClosedRange<Int>] {
    portRanges.split { "[], ".contains($0) }.compactMap { range in
      let ends = range.split(separator: "-").compactMap(NodeNumbers.Port.read)
      return ends.count == 2 && ends[0] <= ends[1] ? ends[0]...ends[1] : nil
    }
  }

  init() {}

  init(from decoder: any Decoder) throws {
    let fields = try decoder.container(keyedBy: CodingKeys.self)
    cpus = fields.number(NodeNumbers.Resource.self, forKey: .cpus)
    memory = fields.number(NodeNumbers.Resource.self, forKey: .mem)
    disk = fields.number(NodeNumbers.Resource.self, forKey: .disk)
    gpus = fields.number(NodeNumbers.Resource.self, forKey: .gpus)
    portRanges = (try? fields.decode(String.self, forKey: .ports)) ?? ""
  }
}
