import ForgeClusterAccess
package import ForgeEngine
import ForgeKeys
package import ForgeModel
import ForgeNodeProtocol
package import ForgePlanning
import ForgePorts
package import ForgeState
import ForgeSupport

/// Rebuilds a state folder that was lost, from the marks of the cluster's machines and from the
/// machines themselves.
///
/// Each node is taken over by itself: its host key comes into the folder, the folder's user key
/// goes onto the node, and last the node's mark names that key. So the next run ends what was cut
/// off in one.
package struct Adopt: Sendable {
  private let spec: ClusterSpec
  private let stateDirectory: StateDirectory
  private let context: ForgeContext
  private let hasIdentity: Bool

  /// How long the reading of the host key, or the writing of the user's, may take.
  private static let taskTimeout = Duration.seconds(30)
  /// The largest host key file that is read.
  private static let keySizeLimit = 16 * 1024

  /// The context's shell logs in with an operator's own key (`hasIdentity`), or else with the
  /// folder's user key.
  package init(
    _ spec: ClusterSpec, stateDirectory: StateDirectory, context: ForgeContext, hasIdentity: Bool
  ) {
    self.spec = spec
    self.stateDirectory = stateDirectory
    self.context = context
    self.hasIdentity = hasIdentity
  }

  /// What there is to adopt.
  package struct Prepared: Sendable {
    /// A step for each node of which the folder or the mark lacks something, and for each existing
    /// machine that an operator's key opens.
    package let plan: Plan
    fileprivate let userLine: String
    fileprivate let machines: [Machine]
    /// The generations of kept disks that the state directory does not have.
    fileprivate let kept: [NodeName: Int]
  }

  /// A node's own domain, and what the folder has of it.
  fileprivate struct Machine: Sendable {
    /// The node, at the address that its machine was made with.
    var node: NodeSpec
    var record: DomainRecord
    var metadata: VMMetadata
    /// The 32 bytes of the host key in the mark; nil when there is none.
    var hostKey: [UInt8]?
    /// The host key and the generation are in the folder.
    var isHere: Bool
    /// The mark names the folder's user key.
    var knowsUser: Bool

    var isTorn: Bool { record.whyUnusable != nil }
    var fingerprint: String { hostKey.map(HostKey.fingerprint(of:)) ?? "unknown" }

    /// What is missing, in words; nil when nothing is.
    var lack: String? {
      if isTorn {
        return isHere ? nil : "generation \(metadata.generation) is not in the state directory"
      }
      let lacks =
        (isHere
          ? [] : ["generation \(metadata.generation), host key \(fingerprint) is missing locally"])
        + (knowsUser ? [] : ["the VM's metadata records a different user key"])
      return lacks.isEmpty ? nil : lacks.joined(separator: "; ")
    }
  }

  // MARK: looking

  /// Compares the folder with the marks; makes keys that the folder lacks, or has garbled, unless
  /// it `isDryRun`, and changes nothing else.
  ///
  /// Throws category `refused` when no domain carries the cluster's mark, and `configuration` when
  /// no key is at hand that nodes may let in.
  package func prepare(isDryRun: Bool = false) async throws(ForgeError) -> Prepared {
    if !isDryRun { try stateDirectory.removeGarbled(of: spec.nodes) }
    let observed = try await Observer.holdings(of: spec, context)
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
    let stored = try stateDirectory.readKeys(for: spec).all
    if !isDryRun, let fault = stored.faults.min(by: { $0.key < $1.key })?.value { throw fault }
    let machines = spec.nodes.compactMap { machine(of: $0, identity, domains, stored) }
    let lacking = machines.filter { $0.lack != nil }
    guard
      hasIdentity || machines.contains(where: \.knowsUser) || lacking.allSatisfy(\.isTorn)
    else {
      throw ForgeError(
        .configuration, "no SSH key is available that the nodes accept", on: spec.name,
        observed:
          "the VMs' metadata records a different user key than the one in \(stateDirectory.path)",
        next: [
          .selectStateDirectory,
          .external(
            .provideFile,
            "pass the private key for one of ssh.authorized_keys: dcosforge adopt --identity FILE"),
        ])
    }
    let keys = isDryRun ? stored : try stateDirectory.keys(for: spec).all
    let existing = hasIdentity ? spec.existingNodes : []
    let kept = keptGenerations(observed, identity, keys)
    var reasons =
      lacking.map { ($0.node.name, $0.lack ?? "") }
      + existing.map { ($0.name, "existing machine: authorize the cluster's user key") }
    reasons += kept.keys.sorted().map { ($0, "its kept disks are of another generation") }
    let steps = reasons.map { name, reason in
      PlannedStep(
        StepID(.adopt, name), reason: reason, limit: StepKind.adopt.row.limit(spec.limits))
    }
    let plan = Plan(steps: steps, warnings: warnings(identity, domains, keys))
    return Prepared(plan: plan, userLine: keys.userPublicLine, machines: machines, kept: kept)
  }

  /// The latest generation that each node without a VM has disks of, where the directory differs.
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

  /// A node's machine; nil without one, and where a later generation is about to replace it.
  private func machine(
    of node: NodeSpec, _ identity: ClusterIdentity, _ domains: [DomainRecord], _ keys: ClusterKeys
  ) -> Machine? {
    guard case .ours(let record, let metadata) = identity.place(of: node, among: domains),
      let host = keys.hosts[node.name],
      host.generation <= metadata.generation || !metadata.isCondemned && record.whyUnusable == nil
    else { return nil }
    var there = node
    there.address = metadata.address
    let hostKey = metadata.parts[.hostKey].flatMap(HostKey.publicKey)
    var machine = Machine(
      node: there, record: record, metadata: metadata, hostKey: hostKey,
      isHere: host.generation == metadata.generation,
      knowsUser: metadata.parts[.userKey] == Blueprint.userKeyPart(keys.userPublicLine))
    if !machine.isTorn {
      machine.isHere = machine.isHere && host.key.publicBytes == hostKey
    }
    return machine
  }

  /// What the operator should know of nodes that there is nothing to adopt of.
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
        case .empty: "\(node.name) has no VM: `dcosforge up` will create it"
        case .foreign(let record):
          "\(node.name): domain \(record.name) is not managed by this cluster"
        case .ours(_, let metadata)
        where metadata.isCondemned && metadata.generation < keys.hosts[node.name]?.generation ?? 1:
          "\(node.name) is being wiped: `dcosforge up` finishes that, and "
            + "`dcosforge wipe \(node.name) --undo` undoes it"
        case .ours: nil
        }
      }
  }

  // MARK: adopting

  /// Adopts what is prepared, all nodes at once within the file's limits, and closes the
  /// connections.
  ///
  /// What fails on a node is in the report. `show` gets the plan before its first step runs.
  package func run(
    _ prepared: Prepared, show: @Sendable (Plan) -> Void = { _ in }
  ) async throws(ForgeError) -> RunReport {
    show(prepared.plan)
    let connections = NodeConnections(spec, keys: prepared.plannedKeys, shell: context.shell)
    let machines = Dictionary(prepared.machines.map { ($0.node.name, $0) }) { first, _ in first }
    let report = await connections.closing {
      await Engine.run(
        prepared.plan, of: spec.name, within: spec.parallel, as: "adopt", context
      ) {
        (step, _) async throws(ForgeError) in
        if let node = step.id.node.flatMap(spec.node), node.existing != nil {
          return try await claim(node, prepared.userLine, connections)
        }
        if let node = step.id.node, let generation = prepared.kept[node] {
          if let key = stateDirectory.hostKey(of: node, generation: generation) {
            try stateDirectory.adopt(key, of: node, generation: generation)
          } else {
            try stateDirectory.retire([node: generation - 1])
          }
          return .changed("generation \(generation): `dcosforge up` will return it to its disks")
        }
        guard let machine = step.id.node.flatMap({ machines[$0] }) else {
          throw ForgeError(
            .internalFault, "the step has no matching VM", on: step.id.description,
            disposition: .final)
        }
        return try await adopt(machine, prepared.userLine, connections)
      }
    }
    _ = try stateDirectory.keys(for: spec)  // known_hosts follows
    return report
  }

  /// Takes an existing machine into the cluster, unless it is in another one.
  private func claim(
    _ node: NodeSpec, _ userLine: String, _ connections: NodeConnections
  ) async throws(ForgeError) -> StepOutcome {
    let account = spec.ssh.login(of: node).user
    let result = try await connections.run(
      .authorize(key: userLine, account: account, claim: spec.claim(of: node.name)), on: node,
      timeout: Self.taskTimeout)
    let report = try AuthorizeReport(result, on: node.name)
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
    if machine.isTorn {
      // The names of kept data disks hold the generation.
      try stateDirectory.retire([
        name: machine.metadata.generation - (machine.metadata.isReimaging ? 1 : 0)
      ])
      return .changed("VM creation was interrupted: `dcosforge up` will recreate it")
    }
    guard machine.record.state == .running else { throw off(machine) }
    guard machine.hostKey != nil else {
      throw ForgeError(
        .refused, "the VM's metadata has no host key", on: name.description,
        next: [.external(.provideFile, "restore the cluster's state directory"), .wipe("\(name)")],
        disposition: .final)
    }
    do throws(ForgeError) {
      var done = ["generation \(machine.metadata.generation), host key \(machine.fingerprint)"]
      if !machine.isHere {
        let key = try await hostKey(of: machine, connections)
        try stateDirectory.adopt(key, of: name, generation: machine.metadata.generation)
      }
      if !machine.knowsUser {
        done.append(try await authorize(userLine, on: machine, connections))
      }
      return .changed(done.joined(separator: ", "))
    } catch {
      throw error.category == .unreachable ? advised(error, machine) : error
    }
  }

  /// The machine's host key: from the folder where it is there already, else from the node.
  private func hostKey(
    of machine: Machine, _ connections: NodeConnections
  ) async throws(ForgeError) -> KeyPair {
    let name = machine.node.name
    if let kept = stateDirectory.hostKey(of: name, generation: machine.metadata.generation),
      kept.publicKey == machine.hostKey
    {
      return kept
    }
    let bytes = try await connections.with(machine.node) { (node) async throws(ForgeError) in
      try await node.download(
        HostKey.privatePath, limit: Self.keySizeLimit, timeout: Self.taskTimeout)
    }
    let text = String(decoding: bytes, as: UTF8.self)
    guard let key = try? KeyPair(privateKeyFile: text), key.publicKey == machine.hostKey else {
      throw ForgeError(
        .refused, "the host key file does not match the VM's metadata", on: name.description,
        observed: "\(HostKey.privatePath), expected \(machine.fingerprint)",
        next: [.external(.fixNode, "find out who changed it, and restore it"), .wipe("\(name)")],
        disposition: .final)
    }
    return key
  }

  /// Lets the folder's user key in, and then says so in the mark.
  private func authorize(
    _ line: String, on machine: Machine, _ connections: NodeConnections
  ) async throws(ForgeError) -> String {
    let result = try await connections.run(
      .authorize(key: line, account: spec.ssh.login(of: machine.node).user), on: machine.node,
      timeout: Self.taskTimeout)
    let report = try AuthorizeReport(result, on: machine.node.name)
    var metadata = machine.metadata
    metadata.parts[.userKey] = Blueprint.userKeyPart(line)
    try await context.hypervisors.named(machine.record.hypervisor).setMetadata(
      metadata, uuid: machine.record.uuid)
    return report.isNew ? "user key authorized" : "user key already authorized"
  }

  // MARK: what stands in the way

  private func off(_ machine: Machine) -> ForgeError {
    let uri = spec.hypervisors.first { $0.name == machine.record.hypervisor }?.uri ?? ""
    return ForgeError(
      .unreachable, "the VM is not running", on: machine.node.name.description,
      observed: "domain \(machine.record.name) is \(machine.record.state.rawValue)",
      next: [
        .external(.fixNode, "start it", command: "virsh -c '\(uri)' start \(machine.record.name)")
      ], advice: "then adopt again", disposition: .final)
  }

  private func advised(_ error: ForgeError, _ machine: Machine) -> ForgeError {
    guard error.disposition == .retry else { return error }
    var error = error
    let check =
      "check that the node is running and accepts "
      + (hasIdentity ? "the --identity key" : "the state directory's user key (or pass --identity)")
      + " for \(spec.ssh.user), then adopt again"
    error.advice = ""
    error.next = [.external(.fixNode, check), .wipe("\(machine.node.name)")]
    return error
  }
}

extension Adopt.Prepared {
  /// The host keys that the machines must show: those of their marks.
  fileprivate var plannedKeys: ClusterKeys {
    var keys = ClusterKeys(userPublicLine: userLine, hosts: [:])
    for machine in machines {
      guard let key = machine.hostKey else { continue }
      keys.hosts[machine.node.name] = ClusterKeys.Host(
        key: .init(privateText: "", publicLine: HostKey.line(of: key), publicBytes: key),
        generation: machine.metadata.generation)
    }
    return keys
  }
}
