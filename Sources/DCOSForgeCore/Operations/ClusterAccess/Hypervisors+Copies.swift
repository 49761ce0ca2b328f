import ForgeModel
import ForgePlanning
import ForgePorts

extension Hypervisors {
  /// Tells the copies that a migration left from a VM's own disks, which a shared pool lists too.
  ///
  /// libvirt reports no identity of a file. So a kept disk is read before and after the VM's: if it
  /// has not changed and yet differs from that one, it looks like another file. NFS caches times,
  /// so the gate wants a ``PoolProbe`` before anything is done to it.
  func comparingCopies(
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

/// The files that the cluster's VMs write to, by name.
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
    // A newer copy is from an aborted migration while the VM runs; otherwise it may be the node.
    return copy < own || copy > own && vm.state.isOn ? vm.hypervisor : nil
  }
}
