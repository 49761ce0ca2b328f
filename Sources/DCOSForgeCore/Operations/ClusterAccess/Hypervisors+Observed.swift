import ForgeLibvirtXML
package import ForgeModel
import ForgeNodeProtocol
package import ForgePlanning
package import ForgePorts

extension Hypervisors {
  /// Reads every hypervisor's networks, pools and domains. `seed` sets the jitter of retries.
  package func observed(
    for identity: ClusterIdentity, clock: any ForgeClock, seed: UInt64, forRemoval: Bool = false
  ) async -> [String: Result<ObservedHypervisor, ForgeError>] {
    let all = await onEach { (name, hypervisor) async throws(ForgeError) in
      try await hypervisor.observed(
        as: name, for: identity, clock: clock, seed: seed, forRemoval: forRemoval)
    }
    return await markingStaleCopies(in: all, of: identity)
  }
}

extension Hypervisor {
  fileprivate func observed(
    as name: String, for identity: ClusterIdentity, clock: any ForgeClock, seed: UInt64,
    forRemoval: Bool
  ) async throws(ForgeError) -> ObservedHypervisor {
    let policy = RetryPolicy.hypervisor
    var attempt = 0
    while true {
      attempt += 1
      do throws(ForgeError) {
        var storage = try await storage(as: name, of: identity, forRemoval: forRemoval)
        let isRemovingVMs = identity.owned(among: storage.domains).contains {
          $0.metadata.isPendingReplacement || $0.metadata.isWipingSystemDisk
            || identity.spec.node($0.metadata.node) == nil
        }
        if isRemovingVMs, !forRemoval {
          storage = try await self.storage(as: name, of: identity, forRemoval: true)
        }
        let networks = try await networks()
        // Read the hypervisor's free memory after the domains, so that the memory of a VM that
        // powers off in between counts as free.
        var found = ObservedHypervisor(
          host: try await host(), networks: networks, pools: storage.pools,
          poolContents: storage.contents,
          domains: storage.domains)
        found.isPoolUndefined = storage.directory != nil
        found.foreignFiles = storage.foreignFiles
        found.dataPools = storage.dataPools
        found.files = storage.files
        found.keptDisks = try await keptDisks(as: name, of: identity, found, storage.directory)
        if isRemovingVMs || forRemoval { found.snapshots = try await snapshots() }
        return found
      } catch {
        guard error.disposition == .retry, attempt < policy.attempts else { throw error }
      }
      let delay = policy.delay(after: attempt, of: StepID(.network), seed: seed)
      do { try await clock.sleep(for: delay) } catch { throw .stopped }
    }
  }

  /// Reads the cluster's pools, and all domains with their backing chains. The chains of the
  /// cluster's own disks cost one call per disk and contain only its base images and layers, so
  /// they are read only `forRemoval`.
  func storage(
    as name: String, of identity: ClusterIdentity, forRemoval: Bool
  ) async throws(ForgeError) -> HypervisorStorage {
    // Scan before listing the pools, because the scan makes libvirt stop a pool whose directory is
    // missing.
    let contents = try await poolContents(uuid: identity.poolUUID)
    var found = HypervisorStorage(
      contents: contents, pools: try await pools(),
      domains: try await domains(as: name, withDefinitions: forRemoval))
    if contents == nil { try await addUndefinedPool(to: &found, as: name, of: identity) }
    var scanned = contents.map { [$0] } ?? []
    let named = identity.dataPools(among: found.domains, volumes: found.contents?.all ?? [])
    for (index, pool) in found.pools.enumerated() where named.contains(pool.name) {
      guard let contents = try await poolContents(uuid: pool.uuid) else {
        // libvirt stops a pool whose scan fails, so the pool may be inactive although it was listed
        // as active before the scan.
        found.pools[index].isActive = false
        continue
      }
      found.dataPools[pool.name] = Set(contents.volumes)
      scanned.append(contents)
    }
    let listed = scanned.flatMap { pool in pool.volumes.map { "\(pool.path)/\($0)" } }
    let paths = Set(listed + found.domains.flatMap(\.disks).compactMap(\.chain.last)).filter {
      path in
      !["-seed.iso", "-console.log", ".xml"].contains { path.hasSuffix($0) }
        && (forRemoval || !identity.isManagedVolumeName(path.fileName)
          || Blueprint.isBaseImage(path.fileName))
    }
    if !paths.isEmpty { found.add(try await files(at: paths)) }
    return found
  }

  /// Adds the cluster's pool to `found` as inactive, if it has a directory but no definition.
  private func addUndefinedPool(
    to found: inout HypervisorStorage, as name: String, of identity: ClusterIdentity
  ) async throws(ForgeError) {
    (found.directory, found.foreignFiles) = try await undefinedPool(
      as: name, of: identity, pools: found.pools, domains: found.domains)
    // List the pools again, because the scan stops any transient pool that a killed run left
    // behind.
    if found.pools.contains(where: { $0.uuid == identity.poolUUID }) {
      found.pools = try await pools()
    }
    guard let directory = found.directory else { return }
    let path = directory.contents.path
    found.contents = directory.contents
    found.pools.append(
      PoolRecord(name: identity.poolName, uuid: identity.poolUUID, isActive: false, path: path))
    found.add(Dictionary(uniqueKeysWithValues: directory.records.map { ("\(path)/\($0)", $1) }))
  }

  private func keptDisks(
    as name: String, of identity: ClusterIdentity, _ found: ObservedHypervisor,
    _ directory: PoolDirectory?
  ) async throws(ForgeError) -> [KeptDisk] {
    var kept: [KeptDisk] = []
    let names = Set(found.poolContents?.volumes ?? [])
    func content(of volume: String) async throws(ForgeError) -> [UInt8]? {
      guard names.contains(volume) else { return nil }
      if let directory { return directory.downloads[volume] }
      do throws(ForgeError) {
        return try await downloadVolume(
          volume, in: identity.poolName, limit: PoolDirectory.downloadLimit)
      } catch {
        guard error.disposition != .retry else { throw error }
        return nil
      }
    }
    let pools = Dictionary(grouping: identity.keptDisks(on: name, found), by: \.id.pool)
    for (pool, disks) in pools.sorted(by: { $0.key < $1.key }) {
      var byName = directory?.records ?? [:]
      if directory == nil || pool != identity.poolName {
        let records = try await volumes(disks.map(\.id.name), in: pool)
        byName = Dictionary(records.map { ($0.name, $0) }) { first, _ in first }
      }
      for var disk in disks {
        guard let record = byName[disk.id.name] else { continue }
        disk.volume = record
        let formats = MachineVolumes.Format.allCases.map {
          identity.volumes(of: disk.node, generation: disk.generation, format: $0)
        }
        let metadata = try await content(of: formats[0].metadataVolume)
          .flatMap { DomainXML.metadata(in: String(decoding: $0, as: UTF8.self)) }
        if metadata?.node == disk.node, metadata?.generation == disk.generation {
          disk.metadata = metadata
        } else if let own = formats.first(where: { $0.disk == disk.id.name }) {
          disk.seed = try await content(of: own.seed).flatMap(SeedIdentity.init)
        }
        if names.contains(formats[0].keptVolumes) {
          disk.volumes = KeptVolumes(file: try await content(of: formats[0].keptVolumes))
        }
        kept.append(disk)
      }
    }
    return kept
  }
}

/// One hypervisor's pools, domains and files, which show which domain uses which file.
struct HypervisorStorage {
  var contents: PoolContents?
  var pools: [PoolRecord]
  var domains: [DomainRecord]
  var dataPools: [String: Set<String>] = [:]
  var files: [String: VolumeRecord] = [:]
  /// The directory of the cluster's pool, set only if the pool has no definition.
  var directory: PoolDirectory?
  var foreignFiles: [String] = []

  /// Adds file records and fills in the backing chains, which libvirt lists only for running VMs.
  fileprivate mutating func add(_ more: [String: VolumeRecord]) {
    files.merge(more) { $1 }
    let files = files
    for index in domains.indices {
      domains[index].disks = domains[index].disks.map { disk in
        var disk = disk
        while let next = files[disk.backing.last ?? disk.path]?.backing, !disk.chain.contains(next)
        {
          disk.backing.append(next)
        }
        return disk
      }
    }
  }
}
