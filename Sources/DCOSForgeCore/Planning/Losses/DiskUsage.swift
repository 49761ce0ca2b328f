package import ForgeModel

/// What depends on each file of one hypervisor: the rules for writing and erasing a disk.
///
/// The planner and the gate both ask it.
package struct DiskUsage: Sendable {
  private struct Use {
    let domain: DomainRecord
    let path: String
    /// The file above it in the domain's backing chain.
    let overlay: String?
  }

  private let identity: ClusterIdentity
  private let pools: [PoolRecord]
  private let files: [String: VolumeRecord]
  /// By file name.
  private var uses: [String: [Use]] = [:]
  /// The paths of overlays, by the name of their backing file.
  private var overlays: [String: [String]] = [:]

  package init(
    _ identity: ClusterIdentity, domains: [DomainRecord], pools: [PoolRecord],
    files: [String: VolumeRecord]
  ) {
    self.identity = identity
    self.pools = pools
    self.files = files
    for domain in domains {
      for disk in domain.disks {
        var above: String?
        for path in disk.chain {
          uses[path.fileName, default: []].append(Use(domain: domain, path: path, overlay: above))
          above = path
        }
      }
    }
    for (path, file) in files.sorted(by: { $0.key < $1.key }) {
      if let backing = file.backing { overlays[backing.fileName, default: []].append(path) }
    }
  }

  /// Where a volume is, or would be; only its name if its pool is not defined.
  package func path(of volume: VolumeID) -> String {
    (pools.first { $0.name == volume.pool }?.path).map { "\($0)/\(volume.name)" } ?? volume.name
  }

  /// The overlays of a file, attached or not; the file itself need not exist.
  package func overlays(of path: String) -> [String] {
    let attached = uses[path.fileName, default: []].filter { $0.path.isSamePath(as: path) }
    let listed = overlays[path.fileName, default: []].filter {
      files[$0]?.backing?.isSamePath(as: path) == true
    }
    return Set(attached.compactMap(\.overlay) + listed).sorted()
  }

  /// `virsh blockcommit` leaves the overlay behind, and the guest then writes to its backing file.
  private func isObsolete(_ overlay: String) -> Bool {
    guard user(of: overlay) == nil, let file = files[overlay], let written = file.modified,
      let backing = file.backing, user(of: backing) != nil, let below = files[backing]?.modified
    else { return false }
    return below >= written && overlays(of: overlay).isEmpty
  }

  private func user(of path: String) -> DomainRecord? {
    uses[path.fileName]?.first { $0.path.isSamePath(as: path) }?.domain
  }

  /// Why the domain with this UUID must not write to a file.
  package func refusal(writing path: String, by uuid: String, of node: NodeName?) -> ForgeError? {
    let subject = node?.description ?? ""
    if let overlay = overlays(of: path).first(where: { !isObsolete($0) }) {
      return ForgeError(
        .refused, "would write to the backing file of another disk", on: subject,
        observed: "\(path) backs \(overlay), which may hold newer data",
        advice: advice(toFree: path, from: overlay, own: uuid), disposition: .final)
    }
    let writer = uses[path.fileName]?.first { use in
      use.domain.uuid != uuid && use.domain.state.hasMemory && use.path.isSamePath(as: path)
    }
    guard let writer, identity.owner(of: path.fileName) != nil else { return nil }
    return ForgeError(
      .refused, "its disk is in use by another domain", on: subject,
      observed: "\(writer.domain.location) has \(path)", advice: "shut that domain down",
      disposition: .final)
  }

  private func advice(toFree path: String, from overlay: String, own uuid: String) -> String {
    guard let user = user(of: overlay) else {
      return
        "on the hypervisor, merge the overlay if it holds the node's data (`qemu-img commit \(overlay)`), "
        + "then move it out of the pool"
    }
    let target = user.disks.first { $0.chain.contains(overlay) }?.target ?? overlay
    // Without --base, libvirt would commit into the image that all nodes share.
    return user.uuid == uuid
      ? "merge the snapshot while the VM runs: `virsh blockcommit \(user.name) \(target) --base \(path) --pivot`"
      : "make \(user.location) independent while it runs: `virsh blockpull \(user.name) \(target) --wait`"
  }

  /// Why a volume must not be erased, together with these domains and the volumes of these names.
  ///
  /// A digest in the name identifies the file under any path.
  package func refusal(
    erasing volume: VolumeID, besides own: Set<String>, with going: Set<String>
  ) -> ForgeError? {
    let path = path(of: volume)
    let use = uses[volume.name]?.first {
      !own.contains($0.domain.uuid)
        && (path == volume.name || $0.path.isSamePath(as: path)
          || identity.owner(of: volume.name) != nil)
    }
    if let use {
      return ForgeError(
        .refused, "uses a volume that would be erased", on: "domain \(use.domain.name)",
        observed: "\(use.path) is one of its disks, or backs one",
        advice: "detach the disk from that domain, or undefine it; if a newer dcosforge created "
          + "it, use that version", disposition: .final)
    }
    let overlay = overlays(of: path).first {
      !going.contains($0.fileName) && !isObsolete($0) && !own.contains(user(of: $0)?.uuid ?? "")
    }
    return overlay.map {
      ForgeError(
        .refused, "is backed by a volume that would be erased", on: $0, observed: path,
        advice:
          "on the hypervisor, make it independent (`qemu-img rebase -b '' \($0)`), or delete it",
        disposition: .final)
    }
  }
}
