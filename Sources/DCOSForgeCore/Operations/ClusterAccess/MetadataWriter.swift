package import ForgeEngine
import ForgeLibvirtXML
package import ForgeModel
package import ForgePlanning
import ForgePorts

/// The only writer of an existing VM's metadata. A copy in the cluster's pool describes the VM's
/// disks once the domain is undefined, even by hand.
package struct MetadataWriter: Sendable {
  private let identity: ClusterIdentity
  private let gate: LossGate

  package init(_ identity: ClusterIdentity, gate: LossGate) {
    self.identity = identity
    self.gate = gate
  }

  /// Creates a writer for a command that has no plan, and so may lose nothing.
  package init(_ identity: ClusterIdentity, context: ForgeContext) {
    self.init(identity, gate: LossGate([], identity: identity, context: context))
  }

  /// Replaces the metadata that `domain` was read with: first the copy, then the domain's own.
  package func write(_ metadata: VMMetadata, to domain: DomainRecord) async throws(ForgeError) {
    if let refusal = domain.flawRefusal(uri: "") { throw refusal }
    if domain.metadata.map(metadata.outdatesCopy) == true {
      try await storeCopy(metadata, on: domain.hypervisor)
    }
    try await gate.context.hypervisors.named(domain.hypervisor)
      .setMetadata(metadata, uuid: domain.uuid)
  }

  package func storeCopy(_ metadata: VMMetadata, on host: String) async throws(ForgeError) {
    guard metadata.hasCompletedFirstBoot, !metadata.has(.verification) else { return }
    let hypervisor = try gate.context.hypervisors.named(host)
    // A VM may have been migrated to a hypervisor that does not have the cluster's pool.
    guard
      try await hypervisor.pools().contains(where: { $0.uuid == identity.poolUUID && $0.isActive })
    else { return }
    let name = identity.volumes(of: metadata.node, generation: metadata.generation).metadataVolume
    do throws(ForgeError) {
      try await recordDataPools(of: metadata, on: host)
      try await gate.upload(Array(DomainXML.metadataXML(metadata).utf8), as: name, on: host)
    } catch {
      // A full pool must not block removing a node's VM. If the metadata copy is missing, later
      // runs read the node's identity from its cloud-init seed image instead.
      guard error.category == .hypervisor, error.disposition != .retry else { throw error }
    }
  }

  /// Records which other pools have the VM's data disks, so that later runs can find them.
  package func recordDataPools(of metadata: VMMetadata, on host: String) async throws(ForgeError) {
    for pool in Set(metadata.dataDisks.compactMap(\.pool)).sorted() where pool != identity.poolName
    {
      try await createEmptyVolume(identity.reference(toPool: pool), on: host)
    }
  }

  /// Returns the pool's copy of the metadata, or nil if it is missing or unreadable.
  package func copy(of metadata: VMMetadata, on host: String) async throws(ForgeError)
    -> VMMetadata?
  {
    let hypervisor = try gate.context.hypervisors.named(host)
    let name = identity.volumes(of: metadata.node, generation: metadata.generation).metadataVolume
    do throws(ForgeError) {
      let bytes = try await hypervisor.downloadVolume(
        name, in: identity.poolName, limit: PoolDirectory.downloadLimit)
      return DomainXML.metadata(in: String(decoding: bytes, as: UTF8.self))
    } catch {
      guard error.disposition != .retry else { throw error }
      return nil
    }
  }

  package func createEmptyVolume(_ name: String, on host: String) async throws(ForgeError) {
    let hypervisor = try gate.context.hypervisors.named(host)
    let volume = VolumeDefinition(name: name, capacity: ByteCount(bytes: 0), format: .raw)
    do throws(ForgeError) {
      try await hypervisor.createVolume(volume, in: identity.poolName)
    } catch {
      // An earlier run or a concurrent step may have created the same volume.
      guard try await !hypervisor.volumes([name], in: identity.poolName).isEmpty else {
        throw error
      }
    }
  }
}

extension VMMetadata {
  /// Returns whether a VM that is defined from the copy of `old` would be wrong. Other changes wait
  /// until the domain is undefined, because each copy costs an upload.
  fileprivate func outdatesCopy(of old: VMMetadata) -> Bool {
    let clearedMarks = old.lifecycle.marks.subtracting(lifecycle.marks)
    return hasCompletedFirstBoot != old.hasCompletedFirstBoot
      || lifecycle.systemDiskWipe != old.lifecycle.systemDiskWipe
      || old.isPendingReplacement && !isPendingReplacement
      || old.awaitsDiskSetup && !awaitsDiskSetup
      || !clearedMarks.isDisjoint(with: [.quorum, .verification, .blank])
      || agentID != old.agentID || parts != old.parts || userKeys != old.userKeys
      || revokedKeys != old.revokedKeys || lifecycle.nextHostKey != old.lifecycle.nextHostKey
      || drain != old.drain || access != old.access
  }
}
