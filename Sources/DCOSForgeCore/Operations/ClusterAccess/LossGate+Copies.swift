import ForgeEngine
package import ForgeModel
import ForgePlanning
import ForgePorts
import ForgeSupport

extension LossGate {
  /// Returns a refusal if a VM on another hypervisor may use the volume through a shared pool.
  package func sharedPoolRefusal(_ volume: VolumeID) async throws(ForgeError) -> ForgeError? {
    guard context.hypervisors.names.count > 1 else { return nil }
    return try await probe.refusal(volume)
  }
}

/// A test of whether two hypervisors' pools are different directories: only then can the same
/// volume be created in both. NFS clients cache timestamps and listings, but the server decides an
/// exclusive create. libvirt uses `O_EXCL` in `storageBackendCreateRaw` (`storage_util.c`).
struct PoolProbe: Sendable {
  private typealias Users = [String: [(vm: DomainRecord, path: String)]]

  private struct Pool: Hashable, Sendable {
    let host: String
    let name: String
    let uuid: String
  }

  private let identity: ClusterIdentity
  private let context: ForgeContext
  /// The VMs that use each disk file, by file name.
  private let users = Locked<Users?>(nil)
  private let verifiedPairs = Locked<Set<Set<Pool>>>([])
  private let isBusy = Locked(false)

  init(_ identity: ClusterIdentity, context: ForgeContext) {
    self.identity = identity
    self.context = context
  }

  fileprivate func refusal(_ volume: VolumeID) async throws(ForgeError) -> ForgeError? {
    // Only one check for a shared pool runs at a time, because concurrent checks would delete each
    // other's temporary volume.
    while isBusy.withLock({ exchange(&$0, with: true) }) {
      do { try await context.clock.sleep(for: .milliseconds(50)) } catch { throw .stopped }
    }
    defer { isBusy.withLock { $0 = false } }
    for (vm, path) in try await readUsers()[volume.name] ?? []
    where vm.hypervisor != volume.hypervisor {
      do throws(ForgeError) {
        let own = try await pool(on: vm.hypervisor) {
          path.isSamePath(as: "\($0.path ?? "")/\(volume.name)")
        }
        let other = try await pool(on: volume.hypervisor) { $0.name == volume.pool }
        try await verifyDistinct(own, isNot: other)
      } catch {
        guard error.category == .hypervisor, error.disposition != .retry else { throw error }
        return ForgeError(
          .refused, "may be the disk of a VM, in a pool that hosts share", on: volume.name,
          observed: "\(vm.location) has \(path)\nprobe: \(error.summary)\n\(error.observed)",
          next: [
            .external(.changeArguments, "if the hosts share pool \(volume.pool), keep this disk"),
            .external(.removeCopy, "otherwise move it out of the pool on \(volume.hypervisor)"),
          ], disposition: .final)
      }
    }
    return nil
  }

  private func readUsers() async throws(ForgeError) -> Users {
    if let known = users.withLock(\.self) { return known }
    var found = Users()
    for (vm, _) in identity.owned(among: try await context.hypervisors.domains()) {
      for path in vm.disks.flatMap(\.chain) { found[path.fileName, default: []].append((vm, path)) }
    }
    users.withLock { [found] in $0 = found }
    return found
  }

  private func pool(on host: String, where matches: (PoolRecord) -> Bool)
    async throws(ForgeError) -> Pool
  {
    guard let pool = try await context.hypervisors.named(host).pools().first(where: matches) else {
      throw ForgeError(.hypervisor, "no pool on \(host) has the disk", disposition: .final)
    }
    return Pool(host: host, name: pool.name, uuid: pool.uuid)
  }

  private func verifyDistinct(_ first: Pool, isNot second: Pool) async throws(ForgeError) {
    guard !verifiedPairs.withLock({ $0.contains([first, second]) }) else { return }
    do throws(ForgeError) {
      // One of the two pools may be full. If a volume can still be created in the other one, they
      // cannot be on the same file system.
      var source = first
      var target = second
      try await remove(from: [first, second])
      if try await !create(in: source) {
        swap(&source, &target)
        try await remove(from: [first, second])
        guard try await create(in: source) else {
          throw ForgeError(.hypervisor, "both pools are full", disposition: .final)
        }
      }
      let found = try await context.hypervisors.named(target.host).poolContents(uuid: target.uuid)
      guard found?.all.contains(identity.probeVolume) != true else {
        throw ForgeError(
          .hypervisor, "\(target.host) lists a volume created on \(source.host)",
          disposition: .final)
      }
      _ = try await create(in: target)
    } catch {
      try? await remove(from: [first, second])
      throw error
    }
    try await remove(from: [first, second])
    verifiedPairs.withLock { _ = $0.insert([first, second]) }
  }

  /// Creates the probe volume. Returns false if the pool is full.
  private func create(in pool: Pool) async throws(ForgeError) -> Bool {
    let volume = VolumeDefinition(
      name: identity.probeVolume, capacity: ByteCount(bytes: 0), format: .raw)
    do throws(ForgeError) {
      try await context.hypervisors.named(pool.host).createVolume(volume, in: pool.name)
      return true
    } catch {
      guard error.next.contains(.freeHostSpace) else { throw error }
      return false
    }
  }

  private func remove(from pools: [Pool]) async throws(ForgeError) {
    for pool in pools {
      let hypervisor = try context.hypervisors.named(pool.host)
      try await hypervisor.deleteVolume(identity.probeVolume, in: pool.name)
    }
  }
}
