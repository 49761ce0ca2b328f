package import ForgeConfiguration
import ForgeDCOS
package import ForgeGenconf
package import ForgeModel
import ForgeNodeProtocol
package import ForgePorts
import ForgeSupport

/// A running cluster as its nodes describe it.
package struct ImportedCluster: Sendable {
  package let file: ImportedClusterFile
  package let genconf: RecoveredGenconf
  /// Why nodes that are in the file could not be inspected.
  package let unreachable: [NodeName: ForgeError]
  /// What the operator must know, a line each.
  package let warnings: [String]
}

/// Reads a cluster that dcosforge did not install, starting at one node; changes nothing on it.
package struct Import: Sendable {
  /// Lets the operator verify the host keys of these hosts; throws if they decline.
  package typealias Trust = @Sendable ([OperatorLogin]) async throws(ForgeError) -> Void

  private let shell: any RemoteShell
  /// The login of all nodes but those that have their own.
  private let common: OperatorLogin
  private let trust: Trust

  private static let (connectTimeout, taskTimeout) = (Duration.seconds(30), Duration.seconds(90))

  package init(shell: any RemoteShell, login: OperatorLogin, trust: @escaping Trust) {
    self.shell = shell
    common = login
    self.trust = trust
  }

  /// A machine that may be a node, with what others say about it.
  private struct Candidate: Sendable {
    var login: OperatorLogin
    var role: NodeRole
    var address: IPv4Address?
    var attributes: [String] = []
    var reading: Result<NodeDescription, ForgeError>?

    var description: NodeDescription? { try? reading?.get() }
  }

  /// `listed` adds agents that Mesos has lost, and logins by name.
  package func run(
    from first: OperatorLogin, listed: [Inventory.Host] = []
  ) async throws(ForgeError) -> ImportedCluster {
    let start = try await describe([
      Candidate(login: first, role: .master, address: IPv4Address(first.host))
    ])
    guard let origin = try start[0].reading?.get(), origin.dcos.isFinished,
      let version = origin.version, origin.address != nil
    else {
      throw ForgeError(
        .refused, "has no working DC/OS installation", on: first.host,
        observed: "/opt/mesosphere must have a finished setup, a version and a working detect_ip",
        advice: "pass a master of the running cluster", disposition: .final)
    }
    let genconf = try RecoveredGenconf(origin.files, of: first.host)
    var warnings: [String] = []
    let named = listed.filter { $0.host != first.host }.map {
      Candidate(
        login: common.at($0.host, user: $0.user, port: $0.port), role: $0.role,
        address: IPv4Address($0.host))
    }
    var nodes: [IPv4Address: Candidate] = [:]
    add(start + (try await describe(named)), to: &nodes, like: origin, &warnings)

    let masters = Self.masters(of: origin)
    guard !masters.isEmpty else {
      throw ForgeError(
        .step, "cannot determine the cluster's masters", on: first.host,
        observed: "the configuration has no master_list, and master.mesos does not resolve",
        advice: "try another node", disposition: .final)
    }
    let unknownMasters = masters.filter { nodes[$0] == nil }.map { candidate($0, .master) }
    add(try await describe(unknownMasters), to: &nodes, like: origin, &warnings)
    // An inventory may list masters that have left.
    nodes = nodes.filter { $1.role != .master || masters.contains($0) }

    let agents = await agents(via: masters.compactMap { nodes[$0] }, &warnings)
    for agent in agents {
      if let address = agent.address { nodes[address]?.attributes = agent.attributes }
    }
    let unknownAgents = agents.filter { $0.address.flatMap { nodes[$0] } == nil }
    add(try await describe(unknownAgents), to: &nodes, like: origin, &warnings)
    return cluster(of: nodes, origin, version, genconf, warnings)
  }

  private func candidate(_ address: IPv4Address, _ role: NodeRole) -> Candidate {
    Candidate(login: common.at("\(address)"), role: role, address: address)
  }

  private static func masters(of node: NodeDescription) -> [IPv4Address] {
    let listed = (try? RecoveredGenconf(node.files, of: ""))?.masters ?? []
    let resolved = node.about.masters.split(whereSeparator: \.isWhitespace).compactMap(
      IPv4Address.init)
    return Set(listed.isEmpty ? resolved : listed).sorted()
  }

  /// Whether two nodes belong to one cluster.
  private static func areTogether(_ one: NodeDescription, _ other: NodeDescription) -> Bool {
    let ids = [one, other].map(\.about.clusterID)
    return ids.contains("") ? masters(of: one) == masters(of: other) : ids[0] == ids[1]
  }

  /// A node's own role and address count more than what others say.
  private func add(
    _ candidates: [Candidate], to nodes: inout [IPv4Address: Candidate],
    like origin: NodeDescription, _ warnings: inout [String]
  ) {
    for var candidate in candidates {
      if let own = candidate.description {
        guard case .installed(let role) = own.dcos, Self.areTogether(own, origin) else {
          warnings.append("\(candidate.login.host) is left out: it is not a node of this cluster")
          continue
        }
        (candidate.role, candidate.address) = (role, own.address ?? candidate.address)
      }
      if let address = candidate.address {
        nodes[address] = nodes[address] ?? candidate
      } else {
        warnings.append("\(candidate.login.host) is unreachable, so its address is unknown")
      }
    }
  }

  // MARK: nodes

  /// Asks all at once; the operator verifies all unknown host keys together.
  private func describe(_ candidates: [Candidate]) async throws(ForgeError) -> [Candidate] {
    var candidates = await ask(candidates)
    let unknown = candidates.indices.filter {
      guard case .failure(let error)? = candidates[$0].reading else { return false }
      return error.code == .hostKeyUnknown
    }
    guard !unknown.isEmpty else { return candidates }
    try await trust(unknown.map { candidates[$0].login })
    for (index, again) in zip(unknown, await ask(unknown.map { candidates[$0] })) {
      candidates[index] = again
    }
    return candidates
  }

  private func ask(_ candidates: [Candidate]) async -> [Candidate] {
    await withTaskGroup(of: (Int, Result<NodeDescription, ForgeError>).self) { group in
      for (index, candidate) in candidates.enumerated() {
        group.addTask {
          do throws(ForgeError) {
            let result = try await run(.describe, on: candidate)
            return (index, .success(try NodeDescription(result, on: candidate.login.host)))
          } catch {
            var error = error
            error.subject = candidate.login.host
            return (index, .failure(error))
          }
        }
      }
      return await group.reduce(into: candidates) { $0[$1.0].reading = $1.1 }
    }
  }

  private func run(_ task: NodeTask, on node: Candidate) async throws(ForgeError) -> CommandResult {
    let endpoint = NodeEndpoint(
      node: Self.name(node), address: node.address ?? IPv4Address(rawValue: 0), login: node.login)
    let connection = try await shell.connect(to: endpoint, timeout: Self.connectTimeout)
    let result: Result<CommandResult, ForgeError>
    do throws(ForgeError) {
      result = .success(try await connection.run(task, timeout: Self.taskTimeout))
    } catch {
      result = .failure(error)
    }
    await connection.close()
    return try result.get()
  }

  /// The agents that the leader lists, or still waits for.
  private func agents(via masters: [Candidate], _ warnings: inout [String]) async -> [Candidate] {
    var cause = "no master is reachable"
    for master in masters where master.description != nil {
      guard let address = master.address,
        let result = try? await run(.listAgents(at: address), on: master),
        let list = try? AgentsReport(result, at: address, on: Self.name(master))
      else { continue }
      cause = list.source
      guard let agents = list.agents else { continue }
      return (agents.map { ($0.hostname, $0.attributes) } + list.awaited.map { ($0, []) })
        .compactMap { host, attributes in
          guard let address = IPv4Address(host) else {
            warnings.append("the agent \(host.shortened(to: 80)) is left out: it has no address")
            return nil
          }
          var agent = candidate(
            address, attributes.contains("public_ip:true") ? .publicAgent : .agent)
          agent.attributes = attributes.filter { !$0.hasPrefix("public_ip:") }
          return agent
        }
    }
    warnings.append("Mesos did not list its agents (\(cause)); --inventory adds them")
    return []
  }

  // MARK: the result

  /// The short host name, or else a name made of role and address.
  private static func name(_ node: Candidate, usingHostname: Bool = true) -> NodeName {
    let hostname = usingHostname ? node.description?.about.hostname ?? "" : ""
    let texts = [
      String(hostname.prefix { $0 != "." }),
      "\(node.role == .master ? "master" : "agent")-\(node.address?.description ?? "")",
    ]
    guard
      let name = texts.lazy.filter({ $0 != "localhost" })
        .compactMap({ ImportedClusterFile.label($0).flatMap(NodeName.init) }).first
    else { preconditionFailure("a role and an address make a DNS label") }
    return name
  }

  private func cluster(
    of found: [IPv4Address: Candidate], _ origin: NodeDescription, _ version: DCOSVersion,
    _ genconf: RecoveredGenconf, _ warnings: [String]
  ) -> ImportedCluster {
    let counts = Dictionary(found.values.map { (Self.name($0), 1) }, uniquingKeysWith: +)
    var (nodes, unreachable, warnings) = ([NodeSpec](), [NodeName: ForgeError](), warnings)
    for role in NodeRole.allCases {
      for (address, node) in found.sorted(by: { $0.key < $1.key }) where node.role == role {
        let name = Self.name(node, usingHostname: counts[Self.name(node)] == 1)
        nodes.append(
          NodeSpec(
            name: name, role: role, address: address, attributes: node.attributes,
            existing: ExistingMachine(login: node.login)))
        if case .failure(let error)? = node.reading { unreachable[name] = error }
        if let own = node.description, (own.release, own.files) != (origin.release, origin.files) {
          warnings.append("\(name) differs from the imported DC/OS version or configuration")
        }
      }
    }
    if origin.about.hasCheckPrograms {
      warnings.append(
        "genconf/check_bins is not imported: copy /opt/mesosphere/active/custom-check-bins from a "
          + "node before you change the configuration")
    }
    let imported = ImportedSpec(
      clusterID: origin.about.clusterID, variant: origin.about.isEnterprise ? .enterprise : .open,
      bootstrapURL: genconf.values["bootstrap_url"], login: common)
    let file = ImportedClusterFile(
      title: genconf.values["cluster_name"] ?? "", imported, version: version,
      docker: origin.about.docker, nodes: nodes)
    return ImportedCluster(
      file: file, genconf: genconf, unreachable: unreachable, warnings: warnings + file.omissions)
  }
}
