package import ForgeModel
import ForgeSupport

extension NodeScript {
  static func listAgents(_ address: IPv4Address, only id: String?) -> NodeScript {
    // A node names the id. One that Mesos would not give stays out of the URL.
    let id = id ?? ""
    let isPlain = VMMetadata.isAgentID(id)
    return NodeScript(
      [
        ("address", .text(address.description)), ("query", .text(isPlain ? "?slave_id=\(id)" : "")),
      ],
      files: [PackageResources.capture_sh, PackageResources.list_agents_sh])
  }
}

/// The agents that the leading Mesos master lists.
package struct AgentsReport: Hashable, Sendable {
  /// One agent.
  package struct Agent: Hashable, Sendable {
    /// Its address: DC/OS switches the lookup of host names off.
    package var hostname: String
    /// The id that the master gave it.
    package var id: String
    /// Whether it is connected and gets offers.
    package var isActive: Bool
    /// Whether it gets no tasks because somebody said so, until it is reactivated.
    package var isDeactivated = false
    /// How far it is drained; nil without a drain.
    package var drain: DrainState?
    /// Whether it has the capability `AGENT_DRAINING`: from Mesos 1.9 (DC/OS 2.0) on.
    package var canDrain = false
    /// As `NAME:VALUE`, sorted.
    package var attributes: [String] = []
    package var volumes: Set<PersistentVolume> = []
    /// `MESOS_HOSTNAME`, unless that is its address.
    package var customHostname: String?
    /// Whether its tasks leave too little for a trial task.
    package var isFull = false
    /// How many CPUs it offers.
    package var cpus: Double
    /// How much memory it offers, in MiB.
    package var memory: Double
    /// When it last registered, in Unix time.
    var registrationTime: Double?

    package init(hostname: String, id: String, isActive: Bool, cpus: Double, memory: Double) {
      self.hostname = hostname
      self.id = id
      self.isActive = isActive
      self.cpus = cpus
      self.memory = memory
    }

    /// Whether that process has registered, not only an earlier one with the same ID.
    ///
    /// Mesos has no field for this: a deactivated agent is inactive even while connected, and the
    /// agent's `slave/registered` only means that it has detected a leader.
    package func isRegistration(of process: AgentStateReport) -> Bool {
      guard id == process.id, let registrationTime, let start = process.startTime else {
        return false
      }
      let toleratedSkewInSeconds = 5.0
      return registrationTime > start - toleratedSkewInSeconds
    }
  }

  /// The state of a drain, as Mesos names it.
  package enum DrainState: String, Sendable {
    /// Its tasks have not ended, or their schedulers have not acknowledged that.
    case draining = "DRAINING"
    case drained = "DRAINED"
  }

  /// How one agent stands.
  package enum Standing: Hashable, Sendable {
    /// The leader lists it active with resources; the evidence.
    case joined(String)
    /// Not yet; what was seen.
    case notYet(String)
  }

  /// The agents, by host name; nil unless a leader that has recovered its registry answered.
  package let agents: [Agent]?
  /// The agents whose entries could be read, also if ``agents`` is nil because another could not.
  package private(set) var readable: [Agent] = []
  private let byHost: [String: [Agent]]
  /// The host names of agents that an earlier leader listed, and that this one has not heard from.
  package var awaited: [String] = []
  /// The address of the master that answered, or what was seen instead.
  package var source: String
  /// Whether a Mesos master answered at all, with a list or with why it has none.
  package private(set) var isFromMaster = false

  struct Answer: Decodable {
    struct Slave: Decodable {
      struct Drain: Decodable { var state: String? }
      enum CodingKeys: String, CodingKey {
        case id, pid, hostname, attributes, active, deactivated, resources, capabilities
        case registered = "registered_time"
        case reregistered = "reregistered_time"
        case drain = "drain_info"
        case used = "used_resources"
        case reserved = "reserved_resources_full"
      }
      var id: String
      /// `slave(1)@10.1.1.13:5051`.
      var pid: String?
      var hostname: String
      var attributes: [String: JSONValue]?
      var active: Bool
      var registered: Double?
      var reregistered: Double?
      /// Mesos 1.9 and later has both.
      var deactivated: Bool?
      var drain: Drain?
      var resources: MesosResources?
      var used: MesosResources?
      var capabilities: [String]?
      var reserved: [String: [ReservedResource]]?

      /// An operator may have set `MESOS_HOSTNAME`.
      var address: String {
        let host = pid?.split(separator: "@").last?.prefix { $0 != ":" }
        return host.flatMap { IPv4Address($0) }?.description ?? hostname
      }
      var volumes: Set<PersistentVolume> { reserved?.volumes(on: address) ?? [] }
    }
    struct Awaited: Decodable { var hostname: String? }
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
    /// Mesos 1.2 and later has them.
    var awaited: [Awaited]?
  }

  /// The kinds of the answers: the leader's to `GET_MASTER`, and its list of agents.
  private static let master = "master"
  private static let slaves = "slaves"

  package init(agents: [Agent]?, source: String) {
    self.agents = agents
    readable = agents ?? []
    byHost = Dictionary(grouping: agents ?? [], by: \.hostname)
    self.source = source
  }

  /// Reads the output of ``NodeTask/listAgents(at:only:)``; throws category `step` when it is torn.
  package init(
    _ result: CommandResult, at address: IPv4Address, on node: NodeName
  ) throws(ForgeError) {
    let action = "listing the agents"
    let report = try NodeReport(result, of: action, on: node.description)
    let master: HTTPReading = try report.record(Self.master, of: action, on: node.description)
    let slaves: HTTPReading = try report.record(Self.slaves, of: action, on: node.description)
    let fault = slaves.leaderFault(proof: master)
    guard fault == nil,
      let answer = ReportText.decodeLarge(Answer.self, from: Array(slaves.text.utf8))
    else {
      self.init(agents: nil, source: "the Mesos master on \(node): \(fault ?? "no list of agents")")
      isFromMaster = master.status == 0
      return
    }
    let leader = slaves.host ?? address.description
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
      agent.volumes = slave.volumes
      agent.registrationTime = slave.reregistered ?? slave.registered
      if slave.hostname != slave.address { agent.customHostname = slave.hostname }
      if let cpus = slave.used?.cpus, let memory = slave.used?.memory {
        // Mesos rounds to three decimals.
        let freeCPUs: Double = agent.cpus - cpus + 0.0005
        agent.isFull = freeCPUs < TrialRequest.cpus || agent.memory - memory < TrialRequest.memory
      }
      agent.isDeactivated = slave.deactivated ?? false
      agent.drain = slave.drain?.state.flatMap(DrainState.init)
      agent.canDrain = slave.capabilities?.contains("AGENT_DRAINING") ?? false
      return agent
    }.sorted { ($0.hostname, $0.id) < ($1.hostname, $1.id) }
    let malformed = answer.entries.count - agents.count
    // An agent that is not listed counts as one without tasks.
    self.init(
      agents: malformed == 0 ? agents : nil,
      source: malformed == 0
        ? leader : "the Mesos master on \(node): \(malformed.of("malformed agent")) in its list")
    readable = agents
    isFromMaster = true
    awaited = answer.awaited?.compactMap(\.hostname) ?? []
  }

  /// The output of a script that got these answers.
  package static func text(master proof: HTTPReading, slaves list: HTTPReading) -> String {
    NodeReport.line(master, proof) + NodeReport.line(slaves, list) + NodeReport.end
  }

  /// The agents with that address: a node that was wiped may be listed under its old id as well.
  package func agents(at address: IPv4Address) -> [Agent] {
    byHost[address.description, default: []]
  }

  /// The ID of the agent with that address; nil if it is malformed, or one of several candidates.
  package func id(at address: IPv4Address) -> String? {
    let listed = agents(at: address)
    let ids = listed.filter { $0.isActive || listed.count == 1 }.map(\.id)
    return ids.count == 1 ? ids.first(where: VMMetadata.isAgentID) : nil
  }

  /// The addresses of the active agents that the cluster file lacks, without those in `leaving`.
  package func unlisted(in spec: ClusterSpec, leaving: Set<IPv4Address> = []) -> [String] {
    let known = Set((spec.nodes.map(\.address) + leaving).map(\.description))
    return Set(readable.filter(\.isActive).map(\.hostname)).subtracting(known).sorted()
      .map { $0.shortened(to: 80).escaped }
  }

  /// How the agent with that address stands.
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

/// What Mesos says an agent offers or a service uses; nil where it is no such number.
struct MesosResources: Decodable {
  private enum CodingKeys: String, CodingKey { case cpus, mem, disk }

  var cpus: Double? = 0
  var memory: Double? = 0
  var disk: Double? = 0

  init() {}

  init(from decoder: any Decoder) throws {
    let fields = try decoder.container(keyedBy: CodingKeys.self)
    cpus = fields.number(NodeNumbers.Resource.self, forKey: .cpus)
    memory = fields.number(NodeNumbers.Resource.self, forKey: .mem)
    disk = fields.number(NodeNumbers.Resource.self, forKey: .disk)
  }
}
