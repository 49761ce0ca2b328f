package import ForgeModel
package import ForgePlanning
package import ForgePorts

/// Recovery of a pool whose directory has outlived its definition, as after reinstalling the host.
extension Hypervisor {
  /// Searches for the directory with the cluster's files while its pool is not defined. If there is
  /// none, `foreignFiles` lists the unrelated files in the directory that a new pool would use.
  func undefinedPool(
    as name: String, of identity: ClusterIdentity, pools: [PoolRecord], domains: [DomainRecord]
  ) async throws(ForgeError) -> (directory: PoolDirectory?, foreignFiles: [String]) {
    guard let host = identity.spec.hypervisors.first(where: { $0.name == name }),
      !pools.contains(where: { $0.uuid == identity.poolUUID && $0.isActive })
    else { return (nil, []) }
    var imagesOnly: PoolDirectory?
    var listings: [String: [String]] = [:]
    for path in identity.poolDirectories(on: host, pools: pools, domains: domains)
    where identity.conflictingPool(among: pools, at: [path]) == nil {
      let pool = PoolDefinition(name: identity.poolName, uuid: identity.poolUUID, path: path)
      let directory = try await scanDirectory(of: pool) { identity.metadataVolumes(among: $0) }
      guard let files = directory?.contents.all, !files.isEmpty else { continue }
      if identity.hasNodeVolumes(among: files, domains: domains) { return (directory, []) }
      listings[path] = Array(files)
      if files.allSatisfy(identity.isManagedVolumeName) { imagesOnly = imagesOnly ?? directory }
    }
    let path = identity.pool(on: host, pools: pools, domains: domains).path
    return (imagesOnly, imagesOnly == nil ? listings[path] ?? [] : [])
  }

  /// Defines the cluster's pool again if only its directory is left.
  package func redefinePool(as name: String, of identity: ClusterIdentity) async throws(ForgeError)
  {
    let (directory, _) = try await undefinedPool(
      as: name, of: identity, pools: try await pools(), domains: try await domains())
    guard let path = directory?.contents.path else { return }
    try await ensurePool(
      PoolDefinition(name: identity.poolName, uuid: identity.poolUUID, path: path),
      adoptingFiles: true)
  }
}
