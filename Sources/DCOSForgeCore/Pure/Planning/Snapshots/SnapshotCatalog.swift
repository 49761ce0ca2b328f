package import ForgeModel

/// The cluster's snapshots, each made of one libvirt snapshot per VM while all VMs were off. The
/// hypervisors are the only source; dcosforge keeps no record of its own.
package struct SnapshotCatalog {
  package struct Snapshot: Hashable, Sendable {
    package var name: String
    /// The name in libvirt.
    let id: String
    /// The time at which the last VM's snapshot was created, in seconds since 1970.
    package var made: Int64
    /// The nodes in the snapshot, in the order of the cluster file.
    package var nodes: [NodeName]
    /// The nodes left out because their VMs are newer or absent, or the snapshot was interrupted.
    package var missing: [NodeName]
  }

  /// The snapshots, oldest first.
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
    let nodesWithoutVM = spec.nodes.map(\.name).filter { !made.contains($0) }
    let byName = Dictionary(grouping: records.filter { own.contains($0.domain) }, by: \.name)
    self.spec = spec
    self.machines = machines
    snapshots = byName.map { name, parts in
      let held = Set(parts.map(\.domain))
      return Snapshot(
        name: parts[0].label, id: name, made: parts.map(\.made).max() ?? 0,
        nodes: machines.filter { held.contains($0.record.uuid) }.map(\.metadata.node),
        missing: machines.filter { !held.contains($0.record.uuid) }.map(\.metadata.node)
          + nodesWithoutVM)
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

  func validateCreation(_ name: String, _ keys: ClusterKeys) throws(ForgeError) {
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
        $0.metadata.hasCompletedFirstBoot && !$0.metadata.isWipingSystemDisk
      }.map(
        \.metadata.node))
    if let node = spec.nodes.first(where: { !whole.contains($0.name) }) {
      throw ForgeError(
        .refused, "has no VM that has completed its first boot", on: "\(node.name)",
        next: [.run("up", to: "create it")])
    }
    try requireNoPendingRestore()
    try requireNoWipedVM(keys)
    guard !snapshots.contains(where: { $0.name == name }) else {
      throw ForgeError(
        .refused, "snapshot already exists", on: name,
        next: [
          .retry("choose another name"),
          .run(["snapshot", "delete", name], to: "delete it", erasing: "snapshot \(name)"),
        ])
    }
  }

  /// Throws if an unfinished wipe has left a node's old VM, which must not run again.
  private func requireNoWipedVM(_ keys: ClusterKeys) throws(ForgeError) {
    for (_, metadata) in machines
    where metadata.isPendingReplacement
      && metadata.generation < keys.hosts[metadata.node]?.generation ?? 1
    {
      throw ForgeError(
        .refused, "is being wiped, which deletes its part of a snapshot", on: "\(metadata.node)",
        next: [.run("status", to: "see how to undo the wipe"), .run("up", to: "finish it")])
    }
  }

  private func requireNoPendingRestore() throws(ForgeError) {
    guard let awaited = machines.lazy.compactMap(\.metadata.pendingSnapshotRestore).first else {
      return
    }
    throw ForgeError(
      .refused, "a restore was interrupted", on: spec.name,
      observed: "some VMs are not yet restored to snapshot \(awaited)",
      next: [.resumeRestore(of: awaited), .abandonRestore(of: awaited)])
  }

  func restorableSnapshot(_ name: String, _ keys: ClusterKeys) throws(ForgeError) -> Snapshot {
    let snapshot = try find(name)
    try requireNoWipedVM(keys)
    // Restoring a snapshot removes the agents that are no longer in the cluster file. Any other
    // agent must be in the snapshot, or the restored Marathon would destroy its persistent volumes.
    let retiring = machines.map(\.metadata).filter { $0.mayRetire && spec.node($0.node) == nil }
    let missing = snapshot.missing.filter { !retiring.map(\.node).contains($0) }
    guard !missing.isEmpty else { return snapshot }
    let names = missing.map(\.description).joined(separator: ", ")
    throw ForgeError(
      .refused, "the snapshot does not cover the whole cluster", on: snapshot.name,
      observed: "missing \(names)",
      next: missing.allSatisfy { spec.node($0)?.role.isAgent == true }
        ? [.edit("copy what you need from \(names), and remove them from the cluster file")]
        : [.run("snapshot list", to: "choose a snapshot that has \(names)")], disposition: .final)
  }
}
