package import ForgeEngine
package import ForgeModel
import ForgePlanning
import ForgePorts

/// Snapshots of a whole cluster: one of each machine, all made while every machine is off.
///
/// Nothing is kept outside of the hypervisors: what they list is what there is.
package struct Snapshots: Sendable {
  /// One snapshot of the cluster.
  package struct Snapshot: Hashable, Sendable {
    /// The name that the operator gave it.
    package var name: String
    /// libvirt's name.
    let id: String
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
  private let keys: ClusterKeys
  private let context: ForgeContext

  package init(_ spec: ClusterSpec, keys: ClusterKeys, context: ForgeContext) {
    self.spec = spec
    self.keys = keys
    self.context = context
  }

  // MARK: reading

  /// The cluster's snapshots, the oldest first.
  package func list() async throws(ForgeError) -> [Snapshot] { snapshots(in: try await holdings()) }

  private func holdings(toStop: Bool = false) async throws(ForgeError) -> Holdings {
    try await Holdings(
      of: spec, keys: keys, context: context, awaitingShutdowns: toStop, readingMasters: toStop)
  }

  private func snapshots(in holdings: Holdings) -> [Snapshot] {
    let places = Dictionary(
      zip(spec.nodes.map(\.name), spec.nodes.indices), uniquingKeysWith: { first, _ in first })
    let machines = holdings.vms.sorted {
      (places[$0.mark.node] ?? .max, $0.mark.node) < (places[$1.mark.node] ?? .max, $1.mark.node)
    }
    let records = holdings.observed.hypervisors.values.flatMap(\.snapshots)
    let own = Set(machines.map(\.record.uuid))
    let made = Set(machines.map(\.mark.node))
    let unmade = spec.nodes.map(\.name).filter { !made.contains($0) }
    let byName = Dictionary(grouping: records.filter { own.contains($0.domain) }, by: \.name)
    return byName.map { name, parts in
      let held = Set(parts.map(\.domain))
      return Snapshot(
        name: parts[0].label, id: name, made: parts.map(\.made).max() ?? 0,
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
        next: [.run("snapshot list")])
    }
    return snapshot
  }

  // MARK: making one

  /// Shuts the cluster down, makes a snapshot of every VM, and starts the VMs again.
  ///
  /// Throws category `refused`, before anything is touched, when the name is taken or a machine is
  /// not dcosforge's. Whatever fails later, the VMs are started again, and what was made of the
  /// snapshot is deleted.
  package func create(_ name: String, delegate: some RunDelegate) async throws {
    let id = SnapshotRecord.name(for: name, at: context.clock.wallMilliseconds)
    let prepare: PlanRunner.Preparation = { () async throws(ForgeError) in
      let holdings = try await holdings(toStop: true)
      try refuseToCreate(name, among: snapshots(in: holdings), holdings.vms)
      return holdings.prepare(.snapshot) { $0.plan(creatingSnapshot: id) }
    }
    let runner = PlanRunner(.snapshot, context: context, delegate: delegate)
    let (prepared, consent) = try await runner.confirm(try await prepare(), again: prepare)
    try await delegate.supervise { show in
      var report = try await runner.execute(prepared, within: consent, show: show)
      if context.stop.isRaised, let last = report.records.indices.last {
        report.records[last].outcome = .stopped
      }
      if report.status != .success {
        _ = try? await finish(delegate, show) { $0.plan(deletingSnapshot: id, labeled: name) }
      }
      let start = try await finish(delegate, show) { $0.planStartingAll() }
      return report.status == .success ? start : report
    }.check()
    try await updateKeys(delegate)
  }

  /// A VM that was off, or is reverted, may accept a key that has been revoked since.
  private func updateKeys(_ delegate: some RunDelegate) async throws {
    let prepared = try await holdings().prepare(.snapshot) { $0.keysPlan(of: spec.nodes) }
    guard !prepared.plan.steps.isEmpty else { return }
    try await PlanRunner(.snapshot, context: context, delegate: delegate)
      .run(prepared) { prepared }.check()
  }

  /// Runs a plan that puts right what this command has done, also after the first Ctrl-C.
  private func finish(
    _ delegate: some RunDelegate, _ show: @Sendable (Plan) -> Void, _ plan: (Planner) -> Plan
  ) async throws(ForgeError) -> RunReport {
    let prepared = try await holdings().prepare(.snapshot, plan)
    return try await unstoppable(delegate)
      .execute(prepared, within: Consent(to: prepared.plan.losses), show: show)
  }

  private func unstoppable(_ delegate: some RunDelegate) -> PlanRunner {
    var runner = PlanRunner(.snapshot, context: context, delegate: delegate)
    runner.context.stop = StopSignal()
    return runner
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
        next: [.run("backup", to: "back up the cluster instead")], disposition: .final)
    }
    let whole = Set(
      machines.filter { $0.mark.hasAnswered && !$0.mark.preparesLayer && !$0.mark.isReimaging }.map(
        \.mark.node))
    if let node = spec.nodes.first(where: { !whole.contains($0.name) }) {
      throw ForgeError(
        .refused, "has no VM that has completed its first boot", on: "\(node.name)",
        next: [.run("up", to: "create it")])
    }
    try refuseDuringRestore(machines)
    guard !snapshots.contains(where: { $0.name == name }) else {
      throw ForgeError(
        .refused, "snapshot already exists", on: name,
        next: [
          .retry("choose another name"),
          .run("snapshot delete \(name)", to: "delete it", erasing: "snapshot \(name)"),
        ])
    }
  }

  private func refuseDuringRestore(_ machines: [Machine]) throws(ForgeError) {
    guard let awaited = machines.lazy.compactMap(\.mark.awaitedSnapshot).first else { return }
    throw ForgeError(
      .refused, "a restore was interrupted", on: spec.name,
      observed: "some VMs are not yet restored to snapshot \(awaited)",
      next: [.resumeRestore(of: awaited), .abandonRestore(of: awaited)])
  }

  // MARK: going back

  /// Gives every VM back what the snapshot holds, and starts them.
  ///
  /// Throws category `refused`, before anything is touched, when the snapshot does not hold every
  /// node of the cluster file; other agents that it lacks are retired. It is decided in the VMs'
  /// metadata first: nothing starts them until each has its part, or the restore is abandoned.
  package func restore(_ name: String, delegate: some RunDelegate) async throws {
    let prepare: PlanRunner.Preparation = { () async throws(ForgeError) in
      let holdings = try await holdings()
      do throws(ForgeError) {
        let snapshot = try find(name, among: snapshots(in: holdings))
        try refuseToRestore(snapshot, holdings.vms)
        return holdings.prepare(.snapshot) { $0.plan(restoringSnapshot: snapshot.id) }
      } catch {
        guard holdings.vms.contains(where: { $0.mark.awaitedSnapshot == name }) else { throw error }
        // Other commands are refused until then.
        var error = error
        error.next = error.next.filter(\.command.isEmpty) + [.abandonRestore(of: name)]
        throw error
      }
    }
    let runner = unstoppable(delegate)
    let (prepared, consent) = try await runner.confirm(try await prepare(), again: prepare)
    try await delegate.supervise { show in
      let machines = try await machines()
      do throws(ForgeError) { try await mark(machines) { _ in name } } catch {
        // No disk has changed yet. What an earlier restore left to be awaited still is.
        try? await mark(machines, awaiting: \.awaitedSnapshot)
        throw error
      }
      return try await runner.execute(prepared, within: consent, show: show)
    }.check()
    let key = Blueprint.userKeyPart(keys.userPublicLine)
    guard try await machines().contains(where: { $0.mark.parts[.userKey] != key }) else {
      return try await updateKeys(delegate)
    }
    throw ForgeError(
      .refused, "was restored, but with the user key of an earlier state directory", on: spec.name,
      next: [.run("adopt --identity FILE", to: "once the VMs have booted, adopt them")],
      advice: "they accept the snapshot's ssh.authorized_keys until the next `dcosforge up`")
  }

  private func refuseToRestore(_ snapshot: Snapshot, _ machines: [Machine]) throws(ForgeError) {
    for (_, mark) in machines
    where mark.isCondemned && mark.generation < keys.hosts[mark.node]?.generation ?? 1 {
      throw ForgeError(
        .refused, "is being wiped, which deletes its part of the snapshot", on: "\(mark.node)",
        next: [.run("up", to: "finish the wipe")])
    }
    // The restored Marathon would destroy the persistent volumes of an agent that stayed.
    let retiring = machines.map(\.mark).filter { $0.mayRetire && spec.node($0.node) == nil }
    let missing = snapshot.missing.filter { !retiring.map(\.node).contains($0) }
    guard !missing.isEmpty else { return }
    let names = missing.map(\.description).joined(separator: ", ")
    throw ForgeError(
      .refused, "the snapshot does not cover the whole cluster", on: snapshot.name,
      observed: "missing \(names)",
      next: missing.allSatisfy { spec.node($0)?.role.isAgent == true }
        ? [.edit("remove \(names) from the cluster file; the restore then keeps their disks")]
        : [.run("snapshot list", to: "choose a snapshot that has \(names)")], disposition: .final)
  }

  private func machines() async throws(ForgeError) -> [Machine] {
    ClusterIdentity(spec).owned(among: try await context.hypervisors.domains())
  }

  /// Notes in the VMs' metadata which snapshot they await.
  private func mark(
    _ machines: [Machine], awaiting snapshot: (OwnershipMark) -> String?
  ) async throws(ForgeError) {
    for (record, old) in machines {
      var mark = old
      mark.awaitedSnapshot = snapshot(old)
      try await context.hypervisors.named(record.hypervisor).setMark(mark, uuid: record.uuid)
    }
  }

  // MARK: deleting

  /// Deletes the snapshot, and abandons an unfinished restore of it; throws category `refused` when
  /// there is neither.
  package func delete(_ name: String, delegate: some RunDelegate) async throws {
    let holdings = try await holdings()
    let (all, machines) = (snapshots(in: holdings), holdings.vms)
    let waiting = machines.filter { $0.mark.awaitedSnapshot == name }
    let abandons = !waiting.isEmpty
    // Its parts may have been deleted with virsh.
    let id = abandons ? all.first { $0.name == name }?.id ?? name : try find(name, among: all).id
    var planned = holdings.prepare(.snapshot) { $0.plan(deletingSnapshot: id, labeled: name) }
    if abandons {
      let names = waiting.map(\.mark.node.description).joined(separator: ", ")
      planned.plan.needsConfirmation = true
      planned.plan.warnings = [
        "abandoning the restore, which has not reverted \(names); "
          + "`dcosforge up` then starts all VMs as they are, and reverted masters destroy the "
          + "persistent volumes that are newer than the snapshot"
      ]
    }
    let runner = PlanRunner(.snapshot, context: context, delegate: delegate)
    let (prepared, consent) = try await runner.confirm(planned) { [planned] in planned }
    try await delegate.supervise { show in
      try await mark(waiting) { _ in nil }
      return try await runner.execute(prepared, within: consent, show: show)
    }.check()
  }
}
