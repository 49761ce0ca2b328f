import ForgeClusterAccess
package import ForgeEngine
import ForgeSupport
import ForgePorts
import ForgePlanning
import ForgeLibvirtXML
package import ForgeModel

/// Removes everything of a cluster from its hypervisors: machines, volumes, pools and networks.
package struct Destroy: Sendable {
  private let identity: ClusterIdentity
  private let hypervisors: Hypervisors
  private let keepsImage: Bool

  /// Makes the operation; with `keepsImage` the pools stay, with the base images.
  package init(_ spec: ClusterSpec, context: ForgeContext, keepingImage: Bool = false) {
    self.identity = ClusterIdentity(spec)
    self.hypervisors = context.hypervisors
    self.keepsImage = keepingImage
  }

  /// What the hypervisors hold of the cluster and would lose, in words; empty when nothing is left.
  package func inventory() async throws(ForgeError) -> [String] {
    var objects: [String] = []
    for name in hypervisors.names {
      let there = try await inventory(of: try hypervisors.named(name))
      objects += name.isEmpty ? there : there.map { "\($0) on \(name)" }
    }
    return objects
  }

  private func inventory(of hypervisor: any Hypervisor) async throws(ForgeError) -> [String] {
    let domains = try await hypervisor.domains()
    let networks = try await hypervisor.networks().filter { $0.uuid == identity.networkUUID }
    let pools = try await hypervisor.pools().filter { $0.uuid == identity.poolUUID }
    let contents = try await hypervisor.poolContents(uuid: identity.poolUUID)
    let data = try await hypervisor.dataVolumes(of: identity, domains: domains)
    let owned = identity.owned(among: domains)
    let disks = owned.flatMap { _, mark in
      mark.dataDisks.filter { $0.pool ?? identity.poolName == identity.poolName }
        .map { "data disk \($0.mount) (\($0.size)) of \(mark.node)" }
    }
    return owned.map { "domain \($0.record.name)" } + disks
      + data.map { "data disk \($0.name) in pool \($0.pool)" }
      + pools.compactMap { inventory(of: $0, contents, domains) }
      + networks.map { "network \($0.name)" }
  }

  /// What a hypervisor holds, once it has been looked at.
  private struct Found {
    let hypervisor: any Hypervisor
    let domains: [DomainRecord]
    let contents: PoolContents?
    /// The volumes of format 1, in the order in which they can be deleted.
    let plain: [String]
  }

  /// Removes everything that ``inventory()`` names, then looks again; what is gone already is no
  /// error.
  ///
  /// Throws category `refused`, before anything is removed, when a pool holds volumes that are not
  /// ours, or a domain that is not known to be ours has a disk in it.
  package func run() async throws(ForgeError) {
    var found: [Found] = []
    for name in hypervisors.names { found.append(try await look(at: name)) }
    for there in found { try await remove(there) }
    let left = try await inventory()
    guard left.isEmpty else {
      throw ForgeError(
        .hypervisor, "some resources could not be removed", on: identity.spec.name,
        observed: left.joined(separator: ", "), advice: "run `dcosforge destroy` again",
        disposition: .retry)
    }
  }

  private func look(at name: String) async throws(ForgeError) -> Found {
    let hypervisor = try hypervisors.named(name)
    try await hypervisor.startPool(uuid: identity.poolUUID)
    let contents = try await hypervisor.poolContents(uuid: identity.poolUUID)
    let domains = try await hypervisor.domains(as: name)
    let plain = identity.plainVolumes(among: contents?.all ?? [], domains: domains)
    let foreign = Set(contents?.all ?? []).subtracting(plain)
      .filter { !identity.isOursByName($0) }.sorted()
    guard keepsImage || foreign.isEmpty else {
      throw ForgeError(
        .refused, "contains volumes not managed by this cluster", on: "pool \(identity.poolName)",
        observed: foreign.joined(separator: ", "),
        advice: "move them out of the pool directory, or keep the pool with --keep-image",
        disposition: .final)
    }
    if let contents { try await refuseUse(of: contents.path, on: hypervisor, by: domains) }
    return Found(hypervisor: hypervisor, domains: domains, contents: contents, plain: plain)
  }

  private func remove(_ found: Found) async throws(ForgeError) {
    let hypervisor = found.hypervisor
    let data = try await hypervisor.dataVolumes(of: identity, domains: found.domains)
    if !data.isEmpty {
      // Before the domains, whose metadata may be all that names the pool.
      for (record, _) in identity.owned(among: found.domains) {
        try await hypervisor.destroyDomain(uuid: record.uuid)
      }
      for volume in data { try await hypervisor.deleteVolume(volume.name, in: volume.pool) }
    }
    for (record, mark) in identity.owned(among: found.domains) {
      try await hypervisor.destroyDomain(uuid: record.uuid)
      // Of a node that left the file, only the domain says that these volumes are ours.
      if identity.spec.node(mark.node) == nil {
        for volume in identity.volumes(of: mark.node, among: found.plain, domains: [record]) {
          try await hypervisor.deleteVolume(volume, in: identity.poolName)
        }
      }
      try await hypervisor.undefineDomain(uuid: record.uuid)
    }
    for volume in found.plain { try await hypervisor.deleteVolume(volume, in: identity.poolName) }
    if keepsImage {
      for volume in found.contents?.all ?? [] where goes(volume) {
        try await hypervisor.deleteVolume(volume, in: identity.poolName)
      }
    } else {
      try await hypervisor.removePool(
        uuid: identity.poolUUID, where: { [identity] in identity.isOursByName($0) })
    }
    try await hypervisor.removeNetwork(uuid: identity.networkUUID)
  }

  private func goes(_ volume: String) -> Bool {
    identity.isOursByName(volume) && !(keepsImage && Blueprint.isBase(volume))
  }

  /// A mark that cannot be read may be a newer one: the disk would go under its machine.
  private func refuseUse(
    of path: String, on hypervisor: any Hypervisor, by domains: [DomainRecord]
  ) async throws(ForgeError) {
    let own = Set(identity.owned(among: domains).map(\.record.uuid))
    for record in domains where !own.contains(record.uuid) {
      let xml: String
      do throws(ForgeError) {
        xml = try await hypervisor.domainXML(uuid: record.uuid)
      } catch {
        if error.disposition == .final { continue }  // it is gone
        throw error
      }
      guard DomainXML.hasDisk(inPool: identity.poolName, at: path, xml) else { continue }
      let uri = identity.spec.hypervisors.first { $0.name == record.hypervisor }?.uri ?? ""
      throw ForgeError(
        .refused, "has a disk in the cluster's pool but no readable ownership metadata",
        on: "domain \(record.name)", observed: "pool \(identity.poolName) at \(path)",
        advice: "destroy it with the dcosforge version that created it; or, if it is not needed: "
          + "virsh -c '\(uri)' undefine \(record.name)",
        disposition: .final)
    }
  }

  private func inventory(
    of pool: PoolRecord, _ contents: PoolContents?, _ domains: [DomainRecord]
  ) -> String? {
    guard let contents else { return "this cluster's volumes in pool \(pool.name) (inactive)" }
    let count =
      contents.all.count(where: goes)
      + identity.plainVolumes(among: contents.all, domains: domains).count
    guard keepsImage else { return "pool \(pool.name) with \(count.of("volume"))" }
    return count == 0 ? nil : "\(count.of("volume")) of pool \(pool.name)"
  }
}
