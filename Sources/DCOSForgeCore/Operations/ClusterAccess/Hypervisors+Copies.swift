import ForgeModel
import ForgePlanning
import ForgePorts

extension Hypervisors {
  /// Sets `supersededOn` for each kept disk that is a stale copy left by a VM migration.
  ///
  /// A shared pool also lists the VM's own disk on the other hypervisor, and libvirt does not
  /// report a file's identity. So the kept disk is read before and after the VM's disk: if it is
  /// unchanged, yet differs from that disk, it appears to be a separate file. NFS caches
  /// timestamps, so ``LossGate`` still requires a ``PoolProbe`` before it touches such a disk.
  func markingStaleCopies(
    in all: [String: Result<ObservedHypervisor, ForgeError>], of identity: ClusterIdentity
  ) async -> [String: Result<ObservedHypervisor, ForgeError>] {
    let kept = Set(all.values.flatMap { (try? $0.get())?.keptDisks.map(\.id.name) ?? [] })
    guard all.count > 1, !kept.isEmpty else { return all }
    let dated = await onEach { (name, hypervisor) async throws(ForgeError) in
      guard var found = try all[name]?.get() else { throw .stopped }
      let copied = found.domains.flatMap(\.disks).map(\.path).filter { kept.contains($0.fileName) }
      if !copied.isEmpty { found.files.merge(try await hypervisor.files(at: Set(copied))) { $1 } }
      return found
    }
    let attached = AttachedDisks(identity, on: dated.values.compactMap { try? $0.get() })
    return await onEach { (name, hypervisor) async throws(ForgeError) in
      guard var found = try dated[name]?.get() else { throw .stopped }
      for (index, disk) in found.keptDisks.enumerated() where !found.isPoolUndefined {
        guard let host = attached.hypervisor(superseding: disk) else { continue }
        let again = try await hypervisor.volumes([disk.id.name], in: disk.id.pool)
        if again == [disk.volume] { found.keptDisks[index].supersededOn = host }
      }
      return found
    }
  }
}

/// The disk files that the cluster's VMs write to, by file name.
private struct AttachedDisks {
  private var users: [String: [(vm: DomainRecord, file: VolumeRecord?)]] = [:]

  init(_ identity: ClusterIdentity, on hosts: [ObservedHypervisor]) {
    for host in hosts {
      for (vm, _) in identity.owned(among: host.domains) {
        for path in vm.disks.map(\.path) {
          users[path.fileName, default: []].append((vm, host.files[path]))
        }
      }
    }
  }

  func hypervisor(superseding disk: KeptDisk) -> String? {
    guard let users = users[disk.id.name], users.count == 1, let (vm, file) = users.first,
      vm.metadata?.node == disk.node, vm.hypervisor != disk.id.hypervisor,
      let own = file?.modified, let copy = disk.volume.modified
    else { return nil }
    // A copy that is older than the VM's own disk is stale. A newer copy is stale only if the VM is
    // running, in which case it comes from an aborted migration. If the VM is off, a newer copy may
    // contain the node's current data.
    return copy < own || copy > own && vm.state.isOn ? vm.hypervisor : nil
  }
}
