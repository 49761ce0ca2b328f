package import ForgeModel

/// The snapshots of a whole cluster: one of each VM, all made while every VM is off.
///
/// Nothing is kept outside of the hypervisors: what they list is what there is.
package struct SnapshotCatalog {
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

  /// The oldest first.
  package let snapshots: [Snapshot]
  private let spec: ClusterSpec
  private let machines: [VM]

  package init(_ spec: ClusterSpec, _ hypervisors: [String: ObservedHypervisor]) {
    let places = Dictionary(
      zip(spec.nodes.map(\.name), spec.nodes.indices), uniquingKeysWith: { first, _ in first })
    let machines = ClusterIdentity(spec).owned(among: hypervisors.values.flatMap(\.domains)).sorted
    {
      (places[$0.metadata.node] ?? .max, $0.metadata.node) < (
        places[$1.metadata.node] ?? .max, $1.metadata.node
      )
    }
    let records = hypervisors.values.flatMap(\.snapshots)
    let own = Set(machines.map(\.record.uuid))
    let made = Set(machines.map(\.metadata.node))
    let unmade = spec.nodes.map(\.name).filter { !made.contains($0) }
    let byName = Dictionary(grouping: records.filter { own.contains($0.domain) }, by: \.name)
    self.spec = spec
    self.machines = machines
    snapshots = byName.map { name, parts in
      let held = Set(parts.map(\.domain))
      return Snapshot(
        name: parts[0].label, id: name, made: parts.map(\.made).max() ?? 0,
        nodes: machines.filter { held.contains($0.record.uuid) }.map(\.metadata.node),
        missing: machines.filter { !held.contains($0.record.uuid) }.map(\.metadata.node) + unmade)
    }.sorted { ($0.made, $0.name) < ($1.made, $1.name) }
  }

  func find(_ name: String) throws(ForgeError) -> Snapshot {
    guard let snapshot = snapshots.first(where: { $0.name == name }) else {
      throw ForgeError(
        .refused, "snapshot not found", on: name,
        observed: snapshots.isEmpty ? "none" : snapshots.map(\.name).joined(separator: ", "),
        next: [.run("snapshot list")])
    }
    return snapshot
  }

  func refuseToCreate(_ name: String) throws(ForgeError) {
    let existing = spec.existingNodes.map(\.name.description)
    guard existing.isEmpty else {
      throw ForgeError(
        .refused,
        "disks are not managed by dcosforge, so a snapshot cannot cover the whole cluster",
        on: existing.joined(separator: ", "), observed: "an existing machine in the cluster file",
        next: [.run("backup", to: "back up the cluster instead")], disposition: .final)
    }
    let whole = Set(
      machines.filter {
        $0.metadata.hasAnswered && !$0.metadata.preparesLayer && !$0.metadata.isReimaging
      }.map(
        \.metadata.node))
    if let node = spec.nodes.first(where: { !whole.contains($0.name) }) {
      throw ForgeError(
        .refused, "has no VM that has completed its first boot", on: "\(node.name)",
        next: [.run("up", to: "create it")])
    }
    try refuseDuringRestore()
    guard !snapshots.contains(where: { $0.name == name }) else {
      throw ForgeError(
        .refused, "snapshot already exists", on: name,
        next: [
          .retry("choose another name"),
          .run("snapshot delete \(name)", to: "delete it", erasing: "snapshot \(name)"),
        ])
    }
  }

  private func refuseDuringRestore() throws(ForgeError) {
    guard let awaited = machines.lazy.compactMap(\.metadata.awaitedSnapshot).first else { return }
    throw ForgeError(
      .refused, "a restore was interrupted", on: spec.name,
      observed: "some VMs are not yet restored to snapshot \(awaited)",
      next: [.resumeRestore(of: awaited), .abandonRestore(of: awaited)])
  }

  /// Throws unless the snapshot holds every node of the cluster file.
  func restorable(_ name: String, _ keys: ClusterKeys) throws(ForgeError) -> Snapshot {
    let snapshot = try find(name)
    for (_, metadata) in machines
    where metadata.isCondemned && metadata.generation < keys.hosts[metadata.node]?.generation ?? 1 {
      throw ForgeError(
        .refused, "is being wiped, which deletes its part of the snapshot", on: "\(metadata.node)",
        next: [.run("up", to: "finish the wipe")])
    }
    // The restored Marathon would destroy the persistent volumes of an agent that stayed.
    let retiring = machines.map(\.metadata).filter { $0.mayRetire && spec.node($0.node) == nil }
    let missing = snapshot.missing.filter { !retiring.map(\.node).contains($0) }
    guard !missing.isEmpty else { return snapshot }
    let names = missing.map(\.description).joined(separator: ", ")
    throw ForgeError(
      .refused, "the snapshot does not cover the whole cluster", on: snapshot.name,
      observed: "missing \(names)",
      next: missing.allSatisfy { spec.node($0)?.role.isAgent == true }
        ? [.edit("remove \(names) from the cluster file; the restore then keeps their disks")]
        : [.run("snapshot list", to: "choose a snapshot that has \(names)")], disposition: .final)
  }
}
