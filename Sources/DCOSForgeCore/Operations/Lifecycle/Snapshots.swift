import ForgeClusterAccess
package import ForgeEngine
import ForgePorts
import ForgePlanning
import ForgeSupport
package import ForgeModel

/// Snapshots of a whole cluster: one of each machine, all made while every machine is off.
///
/// Nothing is kept outside of the hypervisors: what they list is what there is.
package struct Snapshots: Sendable {
  /// One snapshot of the cluster.
  package struct Snapshot: Hashable, Sendable {
    package var name: String
    /// When the last machine's part was made, in seconds since 1970-01-01 00:00 UTC.
    package var made: Int64
    /// The nodes whose machines it holds, in file order.
    package var nodes: [NodeName]
    /// The nodes that it does not hold: they were made or added later, it was interrupted, or the
    /// cluster file names a node without a machine.
    package var missing: [NodeName]
  }

  private typealias Machine = (record: DomainRecord, mark: OwnershipMark)

  private let spec: ClusterSpec
  private let context: ForgeContext
  private let report: @Sendable (String) -> Void

  /// The most calls under way: the wait for its turn counts towards the limit of each.
  private static let atOnce = 16

  /// Makes the operation; `report` gets what is done, while it happens.
  package init(
    _ spec: ClusterSpec, context: ForgeContext,
    report: @escaping @Sendable (String) -> Void = { _ in }
  ) {
    self.spec = spec
    self.context = context
    self.report = report
  }

  // MARK: reading

  /// The cluster's snapshots, the oldest first.
  package func list() async throws(ForgeError) -> [Snapshot] {
    try await snapshots(of: try await machines())
  }

  private func machines() async throws(ForgeError) -> [Machine] {
    let places = Dictionary(
      zip(spec.nodes.map(\.name), spec.nodes.indices), uniquingKeysWith: { first, _ in first })
    return ClusterIdentity(spec).owned(among: try await context.hypervisors.domains())
      .sorted {
        (places[$0.mark.node] ?? .max, $0.mark.node) < (places[$1.mark.node] ?? .max, $1.mark.node)
      }
  }

  private func snapshots(of machines: [Machine]) async throws(ForgeError) -> [Snapshot] {
    let answers = await context.hypervisors.onEach { (_, hypervisor) async throws(ForgeError) in
      try await hypervisor.snapshots()
    }
    var records: [SnapshotRecord] = []
    for name in context.hypervisors.names { records += try answers[name]?.get() ?? [] }
    let own = Set(machines.map(\.record.uuid))
    let made = Set(machines.map(\.mark.node))
    let unmade = spec.nodes.map(\.name).filter { !made.contains($0) }
    let byName = Dictionary(grouping: records.filter { own.contains($0.domain) }, by: \.name)
    return byName.map { name, parts in
      let held = Set(parts.map(\.domain))
      return Snapshot(
        name: name, made: parts.map(\.made).max() ?? 0,
        nodes: machines.filter { held.contains($0.record.uuid) }.map(\.mark.node),
        missing: machines.filter { !held.contains($0.record.uuid) }.map(\.mark.node) + unmade)
    }.sorted { ($0.made, $0.name) < ($1.made, $1.name) }
  }

  private func find(
    _ name: String, among snapshots: [Snapshot]
  ) throws(ForgeError) -> Snapshot {
    guard let snapshot = snapshots.first(where: { $0.name == name }) else {
      throw ForgeError(
        .refused, "snapshot not found", on: name,
        observed: snapshots.isEmpty ? "none" : snapshots.map(\.name).joined(separator: ", "),
        advice: "dcosforge snapshot list")
    }
    return snapshot
  }

  // MARK: making one

  /// Shuts the cluster down, makes a snapshot of every machine, and starts the cluster again.
  ///
  /// Throws category `refused`, before anything is touched, when the name is taken or a machine is
  /// not dcosforge's. Whatever fails later, the machines are started again, and what was made of
  /// the snapshot is deleted.
  package func create(_ name: String) async throws(ForgeError) {
    let machines = try await machines()
    try refuseToCreate(name, among: try await snapshots(of: machines), machines)
    do throws(ForgeError) {
      try await shutDown(machines)
      if context.stop.isRaised { throw .stopped }
      report("creating snapshot \(name)")
      try await onEach(machines) { (hypervisor, machine) async throws(ForgeError) in
        try await hypervisor.createSnapshot(name, uuid: machine.uuid)
      }
      if context.stop.isRaised { throw .stopped }
    } catch {
      try? await delete(name, of: machines)
      do throws(ForgeError) { try await start(machines) } catch {
        report("some VMs may be off: run `dcosforge start`")
      }
      throw error
    }
    report("created snapshot \(name)")
    try await start(machines)
  }

  private func refuseToCreate(
    _ name: String, among snapshots: [Snapshot], _ machines: [Machine]
  ) throws(ForgeError) {
    let existing = spec.existingNodes.map(\.name.description)
    guard existing.isEmpty else {
      throw ForgeError(
        .refused,
        "disks are not managed by dcosforge, so a snapshot cannot cover the whole cluster",
        on: existing.joined(separator: ", "), observed: "an existing machine in the cluster file",
        advice: "back up the cluster with `dcosforge backup`", disposition: .final)
    }
    let whole = Set(
      machines.filter { $0.mark.hasAnswered && !$0.mark.preparesLayer }.map(\.mark.node))
    if let node = spec.nodes.first(where: { !whole.contains($0.name) }) {
      throw ForgeError(
        .refused, "has no VM that has completed its first boot", on: "\(node.name)",
        advice: "run `dcosforge up` to create it")
    }
    try refuseDuringRestore(machines)
    guard !snapshots.contains(where: { $0.name == name }) else {
      throw ForgeError(
        .refused, "snapshot already exists", on: name,
        advice: "choose another name, or delete it: dcosforge snapshot delete \(name)")
    }
  }

  private func refuseDuringRestore(_ machines: [Machine]) throws(ForgeError) {
    guard let awaited = machines.lazy.compactMap(\.mark.awaitedSnapshot).first else { return }
    throw ForgeError(
      .refused, "a restore was interrupted", on: spec.name,
      observed: "some VMs are not yet restored to snapshot \(awaited)",
      advice: "resume it: dcosforge snapshot restore \(awaited)")
  }

  /// Shuts down the agents first, then the masters, then the bootstrap node: ZooKeeper serves as
  /// long as somebody may write.
  private func shutDown(_ machines: [Machine]) async throws(ForgeError) {
    let roles: [(String, (NodeRole) -> Bool)] = [
      ("agents", \.isAgent), ("masters", { $0 == .master }),
      ("bootstrap node", { $0 == .bootstrap }),
    ]
    for (text, belongs) in roles {
      let group = machines.filter { belongs($0.mark.role) && $0.record.state.isOn }
      guard !group.isEmpty else { continue }
      // Not while a group powers off: it could not be started again yet.
      if context.stop.isRaised { throw .stopped }
      report("shutting down the \(text)")
      let stillOn = try await context.shutDown(group.map(\.record)) { () async throws(ForgeError) in
        try await context.hypervisors.domains()
      }
      let names = stillOn.compactMap(\.mark?.node.description)
      guard let first = names.first else { continue }
      throw ForgeError(
        .timeout, "did not power off within \(LimitSpec.powerOff.brief)",
        on: names.joined(separator: ", "),
        advice: "`dcosforge console \(first)` shows what blocks the shutdown; "
          + "once the VM is off, run `dcosforge start`", disposition: .final)
    }
  }

  // MARK: going back

  /// Throws category `refused` when there is no such snapshot, or when a wipe has begun: the next
  /// run would erase that machine.
  package func checkRestore(_ name: String, with keys: ClusterKeys) async throws(ForgeError) {
    let machines = try await machines()
    _ = try find(name, among: try await snapshots(of: machines))
    for (_, mark) in machines where mark.generation < keys.hosts[mark.node]?.generation ?? 1 {
      throw ForgeError(
        .refused, "is being wiped, which deletes its part of the snapshot", on: "\(mark.node)",
        advice: "run `dcosforge up` to finish the wipe")
    }
  }

  /// Throws category `refused` when the machines do not know the user key: the snapshot that they
  /// came from is older than the state folder.
  package func checkLogin(with keys: ClusterKeys) async throws(ForgeError) {
    let key = Blueprint.userKeyPart(keys.userPublicLine)
    guard try await machines().contains(where: { $0.mark.parts[.userKey] != key }) else { return }
    throw ForgeError(
      .refused, "was restored, but with the user key of an earlier state directory", on: spec.name,
      advice: "once the VMs have booted: dcosforge adopt --identity FILE")
  }

  /// Gives every machine back what the snapshot holds, and starts the cluster.
  ///
  /// Throws category `refused`, before anything is touched, when the snapshot does not hold every
  /// machine. It is decided in the machines' marks first: until each has its part, nothing but
  /// another restore starts them.
  package func restore(_ name: String) async throws(ForgeError) {
    let machines = try await machines()
    let snapshot = try find(name, among: try await snapshots(of: machines))
    guard snapshot.missing.isEmpty else {
      throw ForgeError(
        .refused, "the snapshot does not cover the whole cluster", on: name,
        observed: "missing " + snapshot.missing.map(\.description).joined(separator: ", "),
        advice:
          "remove nodes added since the snapshot from the cluster file; if a VM was created "
          + "since, the snapshot can only be deleted",
        disposition: .final)
    }
    do throws(ForgeError) { try await mark(machines) { _ in name } } catch {
      // No disk has changed yet. What an earlier restore left to be awaited still is.
      try? await mark(machines, awaiting: \.awaitedSnapshot)
      throw error
    }
    report("stopping all VMs")
    try await onEach(machines) { (hypervisor, machine) async throws(ForgeError) in
      try await hypervisor.destroyDomain(uuid: machine.uuid)
    }
    report("restoring snapshot \(name)")
    try await onEach(machines) { (hypervisor, machine) async throws(ForgeError) in
      try await hypervisor.revertDomain(uuid: machine.uuid, to: name)
    }
    try await start(machines)
  }

  /// Notes in the machines' marks which snapshot they await.
  private func mark(
    _ machines: [Machine], awaiting snapshot: @escaping @Sendable (OwnershipMark) -> String?
  ) async throws(ForgeError) {
    try await onEach(machines) { (hypervisor, machine) async throws(ForgeError) in
      guard var mark = machine.mark else { return }
      mark.awaitedSnapshot = snapshot(mark)
      try await hypervisor.setMark(mark, uuid: machine.uuid)
    }
  }

  /// Starts the bootstrap node, then the masters, then the agents, and waits for none of them.
  ///
  /// Where one cannot be started the others are; then the first failure is thrown.
  private func start(_ machines: [Machine]) async throws(ForgeError) {
    report("starting the VMs")
    var failure: ForgeError?
    for belongs in [{ $0 == .bootstrap }, { $0 == .master }, \.isAgent] as [(NodeRole) -> Bool] {
      do throws(ForgeError) {
        try await onEach(machines.filter { belongs($0.mark.role) }) {
          (hypervisor, machine) async throws(ForgeError) in
          try await hypervisor.startDomain(uuid: machine.uuid)
        }
      } catch { failure = failure ?? error }
    }
    if let failure { throw failure }
  }

  // MARK: deleting

  /// Deletes the snapshot; throws category `refused` when there is none of that name, or an
  /// interrupted restore has yet to go on.
  package func delete(_ name: String) async throws(ForgeError) {
    let machines = try await machines()
    let snapshot = try find(name, among: try await snapshots(of: machines))
    // An agent without a machine can be taken out of the file.
    let isLost = snapshot.missing.contains { spec.node($0)?.role.isAgent != true }
    if isLost, machines.contains(where: { $0.mark.awaitedSnapshot == name }) {
      report("abandoning the restore, which cannot be resumed: some VMs may already be reverted")
      try await mark(machines) { _ in nil }
    } else {
      try refuseDuringRestore(machines)
    }
    try await delete(name, of: machines)
  }

  private func delete(_ name: String, of machines: [Machine]) async throws(ForgeError) {
    try await onEach(machines) { (hypervisor, machine) async throws(ForgeError) in
      try await hypervisor.deleteSnapshot(name, uuid: machine.uuid)
    }
  }

  /// Does the same to all machines, some at once; throws the first failure once all have ended.
  private func onEach(
    _ machines: [Machine],
    _ body: @escaping @Sendable (any Hypervisor, DomainRecord) async throws(ForgeError) -> Void
  ) async throws(ForgeError) {
    let records = machines.map(\.record)
    let failures = await withTaskGroup(of: ForgeError?.self) { group in
      var failures: [ForgeError] = []
      for (index, record) in records.enumerated() {
        if index >= Self.atOnce, case let failure?? = await group.next() {
          failures.append(failure)
        }
        group.addTask {
          do throws(ForgeError) {
            try await body(try context.hypervisors.named(record.hypervisor), record)
            return nil
          } catch {
            return error
          }
        }
      }
      return await group.reduce(into: failures) { if let failure = $1 { $0.append(failure) } }
    }
    if let failure = failures.first { throw failure }
  }
}
