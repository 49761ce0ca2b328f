package import ForgeModel

/// The domains and qcow2 overlays that depend on each file of one hypervisor.
package struct DiskUsage: Sendable {
  private struct Use {
    let domain: DomainRecord
    let path: String
    /// The file directly above `path` in the backing chain, or nil if `path` is the top.
    let overlay: String?
  }

  private let identity: ClusterIdentity
  private let uri: String
  private let pools: [PoolRecord]
  private let files: [String: VolumeRecord]
  /// The uses of each disk file, by file name.
  private var uses: [String: [Use]] = [:]
  /// The paths of the overlays, by the name of their backing file.
  private var overlays: [String: [String]] = [:]

  package init(
    _ identity: ClusterIdentity, on hypervisor: String, domains: [DomainRecord],
    pools: [PoolRecord],
    files: [String: VolumeRecord]
  ) {
    self.identity = identity
    uri = identity.spec.uri(of: hypervisor)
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

  /// Returns the path that a volume has or would have, or just its name if its pool is undefined.
  package func path(of volume: VolumeID) -> String {
    (pools.first { $0.name == volume.pool }?.path).map { "\($0)/\(volume.name)" } ?? volume.name
  }

  /// Returns the overlays of a file, attached or not. The file itself need not exist.
  package func overlays(of path: String) -> [String] {
    // The cluster's own volumes can also match by name alone, because a pool may have moved behind
    // a symbolic link, which libvirt does not resolve.
    func matches(_ backing: String, below overlay: String) -> Bool {
      backing.isSamePath(as: path)
        || files[backing] == nil
          && [backing, overlay].contains { identity.owner(of: $0.fileName) != nil }
    }
    let attached = uses[path.fileName, default: []].compactMap { use in
      use.overlay.flatMap { matches(use.path, below: $0) ? $0 : nil }
    }
    let listed = overlays[path.fileName, default: []].filter {
      matches(files[$0]?.backing ?? "", below: $0)
    }
    return Set(attached + listed).sorted()
  }

  /// Returns an overlay and all files above it, from the bottom up.
  private func stack(from overlay: String) -> [String] {
    var stack = [overlay]
    var next = 0
    while next < stack.count {
      stack += overlays(of: stack[next]).filter { !stack.contains($0) }
      next += 1
    }
    return stack
  }

  /// Returns whether an overlay and all files above it are older than the overlay's backing file.
  private func isOutdated(_ overlay: String) -> Bool {
    guard let below = files[overlay]?.backing.flatMap({ files[$0]?.modified }) else { return false }
    return stack(from: overlay).allSatisfy { files[$0]?.modified ?? .max <= below }
  }

  /// Returns whether an overlay is an unused leftover. `virsh blockcommit` leaves the overlay
  /// behind, while the guest goes on to write to its backing file.
  private func isObsolete(_ overlay: String) -> Bool {
    user(of: overlay) == nil && files[overlay]?.backing.flatMap(user) != nil && isOutdated(overlay)
  }

  private func user(of path: String) -> DomainRecord? {
    uses[path.fileName]?.first { $0.path.isSamePath(as: path) }?.domain
  }

  package func refusal(writing path: String, by uuid: String, of node: NodeName?) -> ForgeError? {
    let subject = node?.description ?? ""
    if let overlay = overlays(of: path).first(where: { !isObsolete($0) }) {
      return ForgeError(
        .refused, "would write to the backing file of another disk", on: subject,
        observed: "\(path) backs \(overlay), which may hold newer data",
        next: [remedy(toFree: path, from: overlay, own: uuid)], disposition: .final)
    }
    let writer = uses[path.fileName]?.first { use in
      use.domain.uuid != uuid && use.domain.state.hasLiveMemoryState
        && use.path.isSamePath(as: path)
    }
    guard let writer, identity.owner(of: path.fileName) != nil else { return nil }
    return ForgeError(
      .refused, "its disk is in use by another domain", on: subject,
      observed: "\(writer.domain.location) has \(path)",
      next: [.external(.stopDomain, "shut that domain down")],
      disposition: .final)
  }

  private func remedy(toFree path: String, from overlay: String, own uuid: String) -> Remedy {
    guard let user = user(of: overlay) else {
      let stack = stack(from: overlay)
      let removal = "move \(stack.map(\.fileName).joined(separator: ", ")) out of the pool"
      // Committing an overlay into a backing file that has changed since would corrupt that file.
      if isOutdated(overlay) {
        return .external(.removeCopy, "the backing file is newer: " + removal)
      }
      let top = stack.max { files[$0]?.modified ?? 0 <= files[$1]?.modified ?? 0 } ?? overlay
      return .external(
        .mergeOverlay,
        "merge the overlay if it holds the node's data, which erases the disk's earlier state, then "
          + removal,
        command: .onHypervisor(["qemu-img", "commit", "-b", path, top], uri: uri))
    }
    let target = user.disks.first { $0.chain.contains(overlay) }?.target ?? overlay
    // Without --base, libvirt would commit into the image that all nodes share.
    return user.uuid == uuid
      ? .external(
        .mergeOverlay,
        "merge the snapshot while the VM runs, which erases the state that it saved, then delete "
          + "its overlay",
        command: .virsh(["blockcommit", user.name, target, "--base", path, "--pivot"], uri: uri))
      : .external(
        .mergeOverlay, "make \(user.location) independent while it runs",
        command: .virsh(["blockpull", user.name, target, "--wait"], uri: uri))
  }

  /// Returns a refusal if a domain or a qcow2 overlay needs the volume. The domain UUIDs in `own`
  /// and the file names in `going` are exempt, because they are removed too. A volume with the
  /// cluster's digest in its name is recognized under any path.
  package func refusal(
    erasing volume: VolumeID, besides own: Set<String>, with going: Set<String>
  ) -> ForgeError? {
    let path = path(of: volume)
    let use = uses[volume.name]?.first {
      !own.contains($0.domain.uuid)
        && (path == volume.name || $0.path.isSamePath(as: path)
          || identity.owner(of: volume.name) != nil)
    }
    if let use, use.domain.hypervisor != volume.hypervisor {
      return ForgeError(
        .refused, "uses a volume that would be erased", on: "domain \(use.domain.name)",
        observed: "\(use.domain.location) has \(use.path), and hosts may share a pool",
        next: [
          .external(
            .removeCopy,
            "if \(volume.hypervisor) has only the copy that a migration left, delete it",
            command: .virsh(["vol-delete", "--pool", volume.pool, volume.name], uri: uri),
            erasing: "that file")
        ], disposition: .final)
    }
    if let use {
      return ForgeError(
        .refused, "uses a volume that would be erased", on: "domain \(use.domain.name)",
        observed: "\(use.path) is one of its disks, or backs one",
        next: [.external(.detachDevice, "detach the disk from that domain, or undefine it")],
        note: "if a newer dcosforge created it, use that version", disposition: .final)
    }
    let overlay = overlays(of: path).first {
      !going.contains($0.fileName) && !isObsolete($0) && !own.contains(user(of: $0)?.uuid ?? "")
    }
    return overlay.map {
      ForgeError(
        .refused, "is backed by a volume that would be erased", on: $0, observed: path,
        next: [
          .external(
            .mergeOverlay, "delete it, or make it independent",
            command: .onHypervisor(["qemu-img", "rebase", "-b", "", $0], uri: uri))
        ],
        disposition: .final)
    }
  }
}
