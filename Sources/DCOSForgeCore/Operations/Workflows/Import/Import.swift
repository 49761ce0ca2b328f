package import ForgeConfiguration
import ForgeDCOS
package import ForgeGenconf
package import ForgeModel
package import ForgeNodeProtocol
import ForgePlanning
package import ForgePorts
import ForgeSupport

/// A running cluster, as its nodes report it.
package struct ImportedCluster: Sendable {
  package let file: ImportedClusterFile
  package let genconf: RecoveredGenconf
  /// The masters' configuration, from which ``genconf`` was recovered.
  package let active: ActiveConfiguration
  /// The errors of the nodes that could not be inspected. The cluster file still lists them.
  package let unreachable: [IPv4Address: ForgeError]
  package var warnings: [String]
  /// Whether the original bootstrap node still serves the configuration that the masters run.
  package var isServed = true
  /// Whether dcosforge created the masters, in which case `adopt` refuses the cluster.
  var isCreated = false

  /// The command to advise after the import. On an adopted cluster, `adopt` updates the records.
  package var nextCommand: AdvisedCommand {
    .dcosforge(active.record.inputs.isEmpty || isCreated ? "status" : "adopt")
  }

  /// Returns the parameters and genconf files, one per line, as the baseline for a later import.
  /// Check programs that could not be downloaded are omitted.
  package func base() throws(ForgeError) -> String {
    let missing = active.checkPrograms.keys.map { "check_bins/\($0)" }
      .filter { genconf.scripts[$0] == nil }.map { "genconf/\($0)" }
    return try GenerationInputs(active, of: "").taking(missing, from: nil).text
  }
}

/// A read-only survey of a cluster that dcosforge did not install, starting from one node.
package struct Import: Sendable {
  /// A prompt to verify the hosts' keys, which throws if the operator declines.
  package typealias Trust = @Sendable ([OperatorLogin]) async throws(ForgeError) -> Void

  private let survey: NodeSurvey
  /// The login for every node that does not need a different one.
  private let common: OperatorLogin
  /// The logins to try, in order, for each host. A host may already specify a user and a port.
  package var logins: @Sendable ([OperatorLogin]) async -> [[OperatorLogin]]
  /// The logins that an earlier import used.
  package var known: [IPv4Address: OperatorLogin] = [:]

  package init(shell: any RemoteShell, login: OperatorLogin, trust: @escaping Trust) {
    survey = NodeSurvey(shell: shell, trust: trust)
    common = login
    logins = { $0.map { [login.at($0.host, user: $0.user, port: $0.port)] } }
  }

  /// Imports the cluster to which `first` belongs. `listed` has the hosts of an inventory file,
  /// which add agents that Mesos does not list, and provide logins by host name.
  package func run(
    from first: OperatorLogin, listed: [Inventory.Host] = []
  ) async throws(ForgeError) -> ImportedCluster {
    let start = try await survey.describe([
      Candidate(login: first, role: .master, address: IPv4Address(first.host), logins: [first])
    ])[0]
    let origin = try Self.installation(of: start)
    let genconf = try RecoveredGenconf(origin.active.files, of: first.host)
    var seen: Set<OperatorLogin> = [OperatorLogin().at(first.host, port: first.port)]
    let others = listed.filter { seen.insert(OperatorLogin().at($0.host, port: $0.port)).inserted }
    let named = try await describe(
      others.map {
        Candidate(
          login: OperatorLogin().at($0.host, user: $0.user, port: $0.port), role: $0.role,
          address: IPv4Address($0.host))
      })
    var members = Membership(
      origin: origin, start: start, named: named,
      isStartNamed: listed.contains { $0.host == first.host })

    let masters = Membership.masters(of: origin)
    try await add(masters.map { candidate($0, .master) }, to: &members)
    let reached = masters.compactMap { members.nodes[$0] } + (masters.isEmpty ? [start] : [])
    try await add(await agents(via: reached, &members), to: &members)
    members.addRemaining(hasMasterList: !genconf.masters.isEmpty)
    guard !masters.isEmpty, members.nodes.values.contains(where: { $0.role == .master }) else {
      throw ForgeError(
        .step, "cannot determine the cluster's masters", on: first.host,
        observed: masters.isEmpty
          ? "the configuration has no master_list, and master.mesos does not resolve"
          : members.warnings.joined(separator: "\n"),
        next: [.external(.changeArguments, "try another node")], disposition: .final)
    }
    return try await cluster(of: members, start: start)
  }

  private static func installation(of start: Candidate) throws(ForgeError) -> NodeDescription {
    guard let origin = try start.reading?.get(), origin.dcos.isFinished,
      origin.active.version != nil
    else {
      throw ForgeError(
        .refused, "has no working DC/OS installation", on: start.login.host,
        observed: "/opt/mesosphere must have a finished setup and a version, and "
          + "/etc/mesosphere/roles one of master, slave and slave_public",
        next: [.external(.changeArguments, "pass a master of the running cluster")],
        disposition: .final)
    }
    return origin
  }

  // MARK: nodes

  private func candidate(_ address: IPv4Address, _ role: NodeRole) -> Candidate {
    Candidate(login: OperatorLogin().at("\(address)"), role: role, address: address)
  }

  private func describe(_ candidates: [Candidate]) async throws(ForgeError) -> [Candidate] {
    var candidates = candidates
    for (index, logins) in await logins(candidates.map(\.login)).enumerated() {
      let earlier = candidates[index].address.flatMap { known[$0] }
      candidates[index].logins = earlier.map { [$0] + logins.filter { $0 != earlier } } ?? logins
    }
    return try await survey.describe(candidates)
  }

  /// Adds the masters or agents that the cluster lists. Those that the operator named were already
  /// queried, so only the others are.
  private func add(_ listed: [Candidate], to members: inout Membership) async throws(ForgeError) {
    let hosts = Set(listed.map(\.login.host))
    var uninspected: [Candidate] = []
    for entry in listed {
      guard var named = entry.address.flatMap({ members.claim($0, amid: hosts) }) else {
        uninspected.append(entry)
        continue
      }
      named.role = entry.role
      named.address = entry.address
      named.attributes = entry.attributes
      members.add(listed: named)
    }
    for candidate in try await describe(uninspected) { members.add(listed: candidate) }
  }

  /// Returns the agents that the Mesos leader lists or expects to re-register.
  private func agents(via masters: [Candidate], _ members: inout Membership) async -> [Candidate] {
    var cause = "no master is reachable"
    for master in masters where master.description != nil {
      guard let address = master.address else { continue }
      do throws(ForgeError) {
        let list = try await survey.run(AgentsRequest(at: address), on: master)
        cause = list.source
        guard list.agents != nil || !list.readable.isEmpty else { continue }
        if list.agents == nil { members.warnings.append("\(cause); --inventory adds the rest") }
        return candidates(in: list, isLocal: address.rawValue >> 24 == 127, &members)
      } catch {
        cause = error.description
      }
    }
    members.warnings.append("Mesos did not list its agents (\(cause)); --inventory adds them")
    return []
  }

  private func candidates(
    in list: AgentsReport, isLocal: Bool, _ members: inout Membership
  ) -> [Candidate] {
    // Active agents come first, because a reinstalled agent is also listed under its old ID for a
    // while.
    let agents = list.readable.filter(\.isActive) + list.readable.filter { !$0.isActive }
    var found: [Candidate] = []
    var seen = Set<IPv4Address>()
    for (host, attributes) in agents.map({ ($0.hostname, $0.attributes) })
      + list.awaited.compactMap(\.hostname).map({ ($0, []) })
    {
      // Addresses in 0.0.0.0/8 and multicast addresses are unusable, and so are loopback addresses
      // unless the master has one too.
      guard let address = IPv4Address(host), case let first = address.rawValue >> 24,
        first != 0, first != 127 || isLocal, first < 224
      else {
        members.warnings.append("the agent \(host.excerpt) is left out: it has no usable address")
        continue
      }
      guard members.nodes[address] == nil else {
        members.warnings.append("the agent at \(address) is left out: a master has that address")
        continue
      }
      guard seen.insert(address).inserted else { continue }
      var agent = candidate(address, attributes.contains("public_ip:true") ? .publicAgent : .agent)
      agent.attributes = attributes.filter { !$0.hasPrefix("public_ip:") }
      found.append(agent)
    }
    return found
  }

  // MARK: the result

  private func cluster(
    of members: Membership, start: Candidate
  ) async throws(ForgeError) -> ImportedCluster {
    let found = NodeRole.allCases.flatMap { role in
      members.nodes.filter { $1.role == role }.sorted { $0.key < $1.key }
    }
    let counts = Dictionary(found.map { ($1.name(), 1) }, uniquingKeysWith: +)
    let nodes = found.map { address, node in
      NodeSpec(
        name: node.name(usingHostname: counts[node.name()] == 1), role: node.role, address: address,
        attributes: node.attributes, existing: ExistingMachine(login: node.login))
    }
    let source = Self.source(among: found.map(\.value).filter { $0.role == .master }, start)
    let own = try Self.installation(of: source)
    var genconf = try RecoveredGenconf(own.active.files, of: source.login.host)
    let isServed = await isServed(at: genconf.values["bootstrap_url"] ?? "", to: source)
    var warnings = members.warnings
    warnings += Self.differences(zip(nodes.map(\.name), found.map(\.value)), from: own.active)
    warnings += await download(checkProgramsOf: source, into: &genconf)
    let imported = ImportedSpec(
      clusterID: own.about.clusterID, variant: own.about.isEnterprise ? .enterprise : .open,
      bootstrapURL: genconf.values["bootstrap_url"].map { ArtifactSource($0).place },
      login: sharedLogin(of: found.map(\.value), besides: start.login))
    let file = ImportedClusterFile(
      title: genconf.values["cluster_name"] ?? "", imported,
      version: own.active.version ?? .default,
      docker: own.about.docker, nodes: nodes)
    if !own.about.provider.isEmpty {
      let error = ClusterSpec.unsupported(file.name, isEnterprise: false, own.about.provider)
      warnings += error.map { ["\($0.summary): \($0.advice)"] } ?? []
    }
    let errors = found.compactMap { address, node in node.error.map { (address, $0) } }
    return ImportedCluster(
      file: file, genconf: genconf, active: own.active,
      unreachable: Dictionary(uniqueKeysWithValues: errors), warnings: warnings + file.omissions,
      isServed: isServed, isCreated: own.about.hasRecord && own.about.claim.isEmpty)
  }

  private func isServed(at url: String, to master: Candidate) async -> Bool {
    // The check whether the original bootstrap node still serves DC/OS has a short timeout,
    // because it affects only a hint, and a firewall may drop the request.
    let request = ServedInstallationRequest(url: url)
    return (try? await survey.run(request, on: master, timeout: .seconds(8))) != nil
  }

  /// Returns a master with the most common configuration, preferring `start` in a tie.
  private static func source(among masters: [Candidate], _ start: Candidate) -> Candidate {
    let installedMasters = masters.filter { (try? installation(of: $0)) != nil }
    func rank(_ master: Candidate) -> (Int, Int) {
      let votes = installedMasters.count {
        $0.description?.active.content == master.description?.active.content
      }
      return (votes, master.login == start.login ? 1 : 0)
    }
    return installedMasters.max { rank($0) < rank($1) } ?? start
  }

  private static func differences(
    _ nodes: some Sequence<(NodeName, Candidate)>, from imported: ActiveConfiguration
  ) -> [String] {
    let wanted = try? GenerationInputs(imported, of: "")
    var known: [ActiveConfiguration: [String]] = [imported.content: []]
    let changes = nodes.compactMap { name, node -> (NodeName, [String])? in
      guard let own = node.description, own.dcos.isFinished else { return nil }
      let active = own.active.content
      if known[active] == nil {
        let inputs = try? GenerationInputs(active, of: "")
        known[active] =
          inputs.flatMap { wanted?.changes(to: $0).map(\.description) }
          ?? ["its configuration cannot be read"]
      }
      return (name, known[active] ?? [])
    }
    return Drift.grouping(changes).map { "differing from the masters' configuration: \($0)" }
  }

  private func download(
    checkProgramsOf node: Candidate, into genconf: inout RecoveredGenconf
  ) async -> [String] {
    var warnings: [String] = []
    for name in (node.description?.active.checkPrograms ?? [:]).keys.sorted() {
      let path = "\(ActiveConfiguration.checkProgramDirectory)/\(name)"
      do throws(ForgeError) {
        genconf.scripts["check_bins/\(name)"] = try await survey.with(node) {
          (connection, timeout) async throws(ForgeError) in
          try await connection.download(
            path, limit: ActiveConfiguration.checkProgramLimit, timeout: timeout)
        }
      } catch {
        warnings.append("\(path) is not imported (\(error.summary)); copy it to genconf/check_bins")
      }
    }
    return warnings
  }

  /// Returns the SSH login that the cluster file gives all nodes. A user or port is left out if any
  /// node besides `start` logged in without it, because it would override ssh_config.
  private func sharedLogin(of nodes: [Candidate], besides start: OperatorLogin) -> OperatorLogin {
    let others = nodes.filter { $0.login.host != start.host }
    var login = common
    if others.contains(where: { $0.login.user == nil }) { login.user = nil }
    if others.contains(where: { $0.login.port == nil }) { login.port = nil }
    let reached = others.filter { $0.description != nil }.map(\.login)
    guard !reached.isEmpty else { return login }
    let keys = Dictionary(grouping: reached.compactMap(\.identityFile), by: \.self)
    login.identityFile =
      keys.max { ($0.value.count, $0.key) < ($1.value.count, $1.key) }?.key ?? start.identityFile
    let direct = reached.count { $0.jumpHost == nil && common.at($0.host).jumpHost != nil }
    if direct * 2 > reached.count { login.jumpHost = nil }
    return login
  }
}

extension ActiveConfiguration {
  /// The configuration without its IDs and generator inputs, for comparing two nodes.
  fileprivate var content: Self {
    var content = self
    content.record.id = ""
    content.record.inputs = ""
    content.record.recordedID = ""
    return content
  }
}
