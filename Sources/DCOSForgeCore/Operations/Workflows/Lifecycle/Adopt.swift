import ForgeClusterAccess
package import ForgeEngine
package import ForgeFiles
package import ForgeKeys
package import ForgeModel
import ForgeNodeProtocol
package import ForgePlanning
import ForgePorts
import ForgeSupport

/// The `adopt` command, which fills a state directory from the VMs' metadata and the nodes.
/// It saves a node's host key, authorizes the user key, and then records that key in the metadata.
/// This order lets the next run finish an interrupted one.
package struct Adopt: Sendable {
  private let spec: ClusterSpec
  private let stateDirectory: StateDirectory
  private let context: ForgeContext
  private let identityKey: KeyPair?
  private var hasIdentity: Bool { identityKey != nil }
  /// The fingerprints of regenerated host keys, from `--host-key`.
  package var vouchedHostKeys: [NodeName: String] = [:]

  private static let taskTimeout = Duration.seconds(30)
  /// The size limit of a downloaded private host key, in bytes.
  private static let keySizeLimit = 16 * 1024

  /// Creates the command. `identity` is the `--identity` key, with which the shell logs in.
  package init(
    _ spec: ClusterSpec, stateDirectory: StateDirectory, context: ForgeContext, identity: KeyPair?
  ) {
    self.spec = spec
    self.stateDirectory = stateDirectory
    self.context = context
    identityKey = identity
  }

  package struct Prepared: Sendable {
    /// A step for each node whose SSH keys or generation are not recorded and, with `--identity`,
    /// for each existing machine.
    package let plan: Plan
    fileprivate let userLine: String
    fileprivate let machines: [Machine]
    /// The generation of each node that has disks but no VM, if the state directory has another.
    fileprivate let kept: [NodeName: Int]
  }

  fileprivate struct Machine: Sendable {
    /// The node with the address from the VM's metadata, which may differ from the cluster file's.
    var node: NodeSpec
    var record: DomainRecord
    var metadata: VMMetadata
    /// The 32-byte public host key from the metadata.
    var hostKey: [UInt8]?
    /// Whether the state directory has both the VM's host key and its generation.
    var isInStateDirectory: Bool
    var acceptsUserKey: Bool
    /// The fingerprint of the host key that replaces the recorded one.
    var vouchedFingerprint: String?

    var isIncomplete: Bool { record.disposableDiskReason != nil }
    var nextHostKey: [UInt8]? { metadata.lifecycle.nextHostKey.flatMap(HostKey.publicKey) }
    var fingerprint: String { hostKey.map(HostKey.fingerprint(of:)) ?? "unknown" }

    var adoptionReason: String? {
      if isIncomplete {
        return isInStateDirectory
          ? nil : "generation \(metadata.generation) is not in the state directory"
      }
      if let vouchedFingerprint { return "its host key is now \(vouchedFingerprint)" }
      let reasons =
        (isInStateDirectory
          ? [] : ["generation \(metadata.generation), host key \(fingerprint) is missing locally"])
        + (acceptsUserKey ? [] : ["the VM does not accept the user key yet"])
      return reasons.isEmpty ? nil : reasons.joined(separator: "; ")
    }
  }

  // MARK: Planning

  /// Plans the adoption, and creates missing or corrupt local keys unless this is a dry run.
  package func prepare(isDryRun: Bool = false) async throws(ForgeError) -> Prepared {
    if !isDryRun { try stateDirectory.removeCorruptFiles(of: spec.nodes) }
    let observed = try await Observer.readHypervisorObjects(of: spec, context)
    let domains = observed.domains
    let identity = ClusterIdentity(spec)
    let uris = spec.hypervisors.map(\.uri)
    guard
      !identity.owned(among: domains).isEmpty || !spec.existingNodes.isEmpty
        || !observed.keptDisks.isEmpty
    else {
      throw ForgeError(
        .refused, "there is nothing to adopt", on: spec.name,
        observed:
          "no domain at \(uris.joined(separator: ", ")) has this cluster's ownership metadata",
        next: [.edit("check cluster and hypervisor.uri in the cluster file"), .run("up")],
        disposition: .final)
    }
    var stored = try stateDirectory.readKeys(for: spec).all
    if !isDryRun, let fault = stored.faults.min(by: { $0.key < $1.key })?.value { throw fault }
    if let refusal = observed.flawRefusal(of: spec) { throw refusal }
    if let comment = commentOfNewUserKey(stored, identity.owned(among: domains).map(\.metadata)) {
      if isDryRun {
        stored.userPublicLine = ""
      } else {
        try stateDirectory.replaceUserKey(comment: comment)
        stored = try stateDirectory.readKeys(for: spec).all
      }
    }
    let machines = spec.nodes.compactMap { machine(of: $0, identity, domains, stored) }
    if let node = Set(vouchedHostKeys.keys).subtracting(machines.map(\.node.name)).min() {
      throw ForgeError(
        .configuration, "has no VM whose host key could be replaced", on: "\(node)",
        next: [.edit("check its name; for an existing machine, update host_key instead")],
        disposition: .final)
    }
    let unadopted = machines.filter { $0.adoptionReason != nil }
    guard
      hasIdentity || machines.contains(where: \.acceptsUserKey)
        || unadopted.allSatisfy(\.isIncomplete)
    else {
      throw ForgeError(
        .configuration, "no SSH key is available that the nodes accept", on: spec.name,
        observed:
          "the VMs' metadata records a different user key than the one in \(stateDirectory.path)",
        next: [
          .selectStateDirectory,
          .external(
            .provideFile,
            "pass the private key for one of ssh.authorized_keys",
            command: .dcosforge("adopt --identity FILE")),
        ])
    }
    let keys = isDryRun ? stored : try stateDirectory.keys(for: spec).all
    let existing = hasIdentity ? spec.existingNodes : []
    let kept = keptGenerations(observed, identity, keys)
    var reasons =
      unadopted.map { ($0.node.name, $0.adoptionReason ?? "") }
      + existing.map { ($0.name, "existing machine: authorize the cluster's user key") }
    reasons += kept.keys.sorted().map { ($0, "its kept disks are of another generation") }
    let steps = reasons.map { name, reason in
      PlannedStep(
        .plain(StepID(.adopt, name)), reason: reason,
        limit: StepKind.adopt.row.limit(spec.limits))
    }
    let plan = Plan(steps: steps, warnings: warnings(identity, domains, keys))
    return Prepared(plan: plan, userLine: keys.userPublicLine, machines: machines, kept: kept)
  }

  /// Returns the comment for a new user key, if the present one is revoked or not in use yet. The
  /// comment ties the key to the identity, so that both are revoked together.
  private func commentOfNewUserKey(_ keys: ClusterKeys, _ vms: [VMMetadata]) -> String? {
    guard let identity = identityKey.flatMap({ AuthorizedKey($0.publicLine) }),
      let own = AuthorizedKey(keys.userPublicLine)
    else { return nil }
    let isListed = spec.ssh.authorizedKeys.contains { AuthorizedKey($0)?.blob == identity.blob }
    // Existing machines record no revocations, so without VMs only a listed key can be a sponsor.
    guard !vms.isEmpty || isListed && spec.existingNodes.count == spec.nodes.count else {
      return nil
    }
    let sponsor =
      identity.isUserKey(of: spec.name) && !isListed ? identity.sponsor : identity.fingerprint
    let isInUse = vms.contains { $0.records(userKey: own.line) }
    guard own.isRevoked(by: Set(vms.flatMap(\.revokedKeys))) || !isInUse && own.sponsor != sponsor
    else { return nil }
    return AuthorizedKey.userKeyComment(of: spec.name, sponsor: sponsor)
  }

  /// Returns the latest generation of each node with disks but no VM, if not already recorded.
  private func keptGenerations(
    _ observed: ObservedCluster, _ identity: ClusterIdentity, _ keys: ClusterKeys
  ) -> [NodeName: Int] {
    let disks = observed.keptDisks
    let domains = observed.domains
    let isComplete = observed.hypervisors.values.allSatisfy { identity.inactivePools($0).isEmpty }
    let latest = Dictionary(disks.map { ($0.node, $0.generation) }, uniquingKeysWith: max)
    return latest.filter { node, generation in
      guard let own = keys.hosts[node]?.generation, own != generation,
        identity.domain(of: node, among: domains) == nil
      else { return false }
      let canBoot = disks.contains {
        $0.node == node && $0.generation == generation && !$0.id.name.contains(".data-")
      }
      return generation > own
        || isComplete && canBoot && stateDirectory.hostKey(of: node, generation: generation) != nil
    }
  }

  /// Returns the node's VM, or nil if it has none or an unfinished wipe is about to replace it.
  private func machine(
    of node: NodeSpec, _ identity: ClusterIdentity, _ domains: [DomainRecord], _ keys: ClusterKeys
  ) -> Machine? {
    guard case .ours(let record, let metadata) = identity.place(of: node, among: domains),
      let host = keys.hosts[node.name],
      host.generation <= metadata.generation
        || !metadata.isPendingReplacement && record.disposableDiskReason == nil
    else { return nil }
    var atRecordedAddress = node
    atRecordedAddress.address = metadata.address
    let hostKey = metadata.parts[.hostKey].flatMap(HostKey.publicKey)
    var machine = Machine(
      node: atRecordedAddress, record: record, metadata: metadata, hostKey: hostKey,
      isInStateDirectory: host.generation == metadata.generation,
      acceptsUserKey: hasIdentity
        ? metadata.records(userKey: keys.userPublicLine) : keys.hasUserKey(of: metadata))
    if let vouched = vouchedHostKeys[node.name], vouched != machine.fingerprint {
      machine.vouchedFingerprint = vouched
      machine.isInStateDirectory = false
    }
    if !machine.isIncomplete {
      let held = [host.key.publicBytes, host.next?.publicBytes]
      machine.isInStateDirectory =
        machine.isInStateDirectory && keys.hasHostKey(of: metadata)
        && machine.nextHostKey.map { held.contains($0) } != false
    }
    return machine
  }

  private func warnings(
    _ identity: ClusterIdentity, _ domains: [DomainRecord], _ keys: ClusterKeys
  ) -> [String] {
    let departed = identity.departed(among: domains).map {
      "\($0.metadata.node) is not in the cluster file: domain \($0.record.name) is left unchanged"
    }
    return departed
      + spec.nodes.compactMap { node in
        if node.existing != nil {
          return hasIdentity
            ? nil : "\(node.name) is an existing machine: pass a key it accepts with --identity"
        }
        return switch identity.place(of: node, among: domains) {
        case .empty: "\(node.name) has no VM: \(dcosforge: "up") will create it"
        case .foreign(let record):
          "\(node.name): domain \(record.name) is not managed by this cluster"
        case .ours(_, let metadata)
        where metadata.isPendingReplacement
          && metadata.generation < keys.hosts[node.name]?.generation ?? 1:
          "\(node.name) is being wiped: \(dcosforge: "up") finishes that, and "
            + "\(dcosforge: ["wipe", node.name, "--undo"]) undoes it"
        case .ours: nil
        }
      }
  }

  // MARK: Adopting

  /// Adopts the nodes in parallel. A failure on a node is returned in the report, not thrown.
  package func run(_ prepared: Prepared, delegate: some RunDelegate) async throws -> RunReport {
    let connections = NodeConnections(spec, keys: prepared.plannedKeys, shell: context.shell)
    let machines = Dictionary(prepared.machines.map { ($0.node.name, $0) }) { first, _ in first }
    let report = try await PlanRunner(context, delegate).runAdoption(
      prepared.plan, of: spec, over: connections
    ) {
      (step, _) async throws(ForgeError) in
      if let node = step.id.node.flatMap(spec.node), node.existing != nil {
        return try await claim(node, prepared.userLine, connections)
      }
      if let node = step.id.node, let generation = prepared.kept[node] {
        if let key = stateDirectory.hostKey(of: node, generation: generation) {
          try stateDirectory.adopt(key, of: node, generation: generation)
        } else {
          try stateDirectory.advanceGenerations(past: [node: generation - 1])
        }
        return .changed("generation \(generation): \(dcosforge: "up") will return it to its disks")
      }
      guard let machine = step.id.node.flatMap({ machines[$0] }) else {
        throw ForgeError(
          .internalFault, "the step has no matching VM", on: step.id.description,
          disposition: .final)
      }
      return try await adopt(machine, prepared.userLine, connections)
    }
    _ = try stateDirectory.keys(for: spec)  // This also rewrites known_hosts.
    return report
  }

  /// Authorizes the user key on an existing machine, and marks it as a node of this cluster.
  private func claim(
    _ node: NodeSpec, _ userLine: String, _ connections: NodeConnections
  ) async throws(ForgeError) -> StepOutcome {
    let (report, _) = try await authorize(
      userLine, on: node, claim: spec.claim(of: node.name), connections)
    if let other = report.other {
      throw ForgeError(
        .refused, "already belongs to another cluster or has another node name",
        on: node.name.description,
        observed: other.shortened(to: 200),
        next: [
          .external(
            .fixNode, "if DC/OS is not installed, remove \(AuthorizeReport.claimPath) on it"),
          .reimageMachine,
        ],
        disposition: .final)
    }
    return report.isNew
      ? .changed("user key authorized") : .unchanged("user key already authorized")
  }

  private func adopt(
    _ machine: Machine, _ userLine: String, _ connections: NodeConnections
  ) async throws(ForgeError) -> StepOutcome {
    let name = machine.node.name
    if machine.isIncomplete {
      // The generation is restored in the state directory, because it is part of the names of the
      // data disks.
      try stateDirectory.advanceGenerations(past: [
        name: machine.metadata.generation - (machine.metadata.isWipingSystemDisk ? 1 : 0)
      ])
      return .changed("VM creation was interrupted: \(dcosforge: "up") will recreate it")
    }
    guard machine.record.state == .running else { throw notRunningError(machine) }
    guard machine.hostKey != nil else {
      throw ForgeError(
        .refused, "the VM's metadata has no host key", on: name.description,
        next: [.external(.provideFile, "restore the cluster's state directory"), .wipe("\(name)")],
        disposition: .final)
    }
    var machine = machine
    do throws(ForgeError) {
      if !machine.isInStateDirectory {
        let key = try await hostKey(of: machine, connections)
        if key.publicKey != machine.hostKey {
          machine.hostKey = key.publicKey
          machine.metadata.parts[.hostKey] = HostKey.line(of: key.publicKey)
          try machine.metadata.apply(.hostKeySettled)
          try await record(machine.metadata, of: machine)
        }
        try stateDirectory.adopt(key, of: name, generation: machine.metadata.generation)
      }
      var done = ["generation \(machine.metadata.generation), host key \(machine.fingerprint)"]
      if !machine.acceptsUserKey {
        done.append(try await authorize(userLine, on: machine, connections))
      }
      return .changed(done.joined(separator: ", "))
    } catch {
      throw error.category == .unreachable ? addingRemedies(error, machine) : error
    }
  }

  private func hostKey(
    of machine: Machine, _ connections: NodeConnections
  ) async throws(ForgeError) -> KeyPair {
    let name = machine.node.name
    if let kept = stateDirectory.hostKey(of: name, generation: machine.metadata.generation),
      kept.publicKey == machine.hostKey, machine.nextHostKey == nil,
      machine.vouchedFingerprint == nil
    {
      return kept
    }
    let bytes = try await connections.with(machine.node) { (node) async throws(ForgeError) in
      try await node.download(
        HostKey.privatePath, limit: Self.keySizeLimit, timeout: Self.taskTimeout)
    }
    let text = String(decoding: bytes, as: UTF8.self)
    guard let key = try? KeyPair(privateKeyFile: text),
      machine.vouchedFingerprint.map({ $0 == key.fingerprint })
        ?? [machine.hostKey, machine.nextHostKey].contains(key.publicKey)
    else {
      throw ForgeError(
        .refused, "the host key file does not match the VM's metadata", on: name.description,
        observed: "\(HostKey.privatePath), expected \(machine.fingerprint)",
        next: [.external(.fixNode, "find out who changed it, and restore it"), .wipe("\(name)")],
        disposition: .final)
    }
    return key
  }

  /// Authorizes the user key and only then records it, so that the VM's metadata never lists a key
  /// that the node does not accept.
  private func authorize(
    _ line: String, on machine: Machine, _ connections: NodeConnections
  ) async throws(ForgeError) -> String {
    let (report, found) = try await authorize(line, on: machine.node, claim: nil, connections)
    var metadata = machine.metadata
    // The metadata has only a digest of a cluster's only user key, so its line comes from the node.
    let recorded = found.file.compactMap { AuthorizedKey($0)?.line(withOptions: "") }
      .filter(metadata.records)
    metadata.add(userKeys: recorded + [line])
    metadata.parts[.userKey] = Blueprint.userKeyPart(metadata.userKeys)
    try await record(metadata, of: machine)
    return report.isNew ? "user key authorized" : "user key already authorized"
  }

  /// Adds the user key with the options that the node has for the identity, such as `expiry-time`.
  private func authorize(
    _ line: String, on node: NodeSpec, claim: String?, _ connections: NodeConnections
  ) async throws(ForgeError) -> (AuthorizeReport, before: KeysReport) {
    let account = spec.ssh.login(of: node).user
    let found = try await connections.run(
      KeysRequest(account: account), on: node, timeout: Self.taskTimeout)
    let lines = found.lines(forUserKey: line, identity: identityKey?.fingerprint)
    let request = AuthorizeRequest(key: lines, account: account, claim: claim)
    return (try await connections.run(request, on: node, timeout: Self.taskTimeout), found)
  }

  private func record(_ metadata: VMMetadata, of machine: Machine) async throws(ForgeError) {
    try await MetadataWriter(ClusterIdentity(spec), context: context).write(
      metadata, to: machine.record)
  }

  // MARK: Errors

  private func notRunningError(_ machine: Machine) -> ForgeError {
    let uri = spec.hypervisors.first { $0.name == machine.record.hypervisor }?.uri ?? ""
    return ForgeError(
      .unreachable, "the VM is not running", on: machine.node.name.description,
      observed: "domain \(machine.record.name) is \(machine.record.state.rawValue)",
      next: [
        .external(.fixNode, "start it", command: .virsh(["start", machine.record.name], uri: uri))
      ], note: "then adopt again", disposition: .final)
  }

  private func addingRemedies(_ error: ForgeError, _ machine: Machine) -> ForgeError {
    guard error.disposition == .retry else { return error }
    var error = error
    let check =
      "check that the node is running and accepts "
      + (hasIdentity ? "the --identity key" : "the state directory's user key (or pass --identity)")
      + " for \(spec.ssh.user), then adopt again"
    error.note = ""
    error.next = [.external(.fixNode, check), .wipe("\(machine.node.name)")]
    if let key = identityKey?.fingerprint, machine.metadata.revokedKeys.contains(key) {
      error.observed = "the --identity key has been revoked"
      error.disposition = .final
      error.next = [.edit("ask an operator to list it in ssh.authorized_keys and to run up")]
    } else if hasIdentity {
      error.next[1] = .edit("ask an operator to list it in ssh.authorized_keys and to run up")
    }
    return error
  }
}

extension Adopt.Prepared {
  /// The keys with which the adoption connects. The host keys come from the VMs' metadata.
  fileprivate var plannedKeys: ClusterKeys {
    var keys = ClusterKeys(userPublicLine: userLine, hosts: [:])
    for machine in machines {
      guard let key = machine.hostKey else { continue }
      var host = ClusterKeys.Host(key: publicPart(key), generation: machine.metadata.generation)
      host.next = machine.nextHostKey.map(publicPart)
      host.vouchedFingerprint = machine.vouchedFingerprint
      keys.hosts[machine.node.name] = host
    }
    return keys
  }

  private func publicPart(_ key: [UInt8]) -> ClusterKeys.HostKey {
    .init(privateText: "", publicLine: HostKey.line(of: key), publicBytes: key)
  }
}
