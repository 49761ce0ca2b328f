import ForgeModel
import ForgePlanning

/// The invariants that a run loses nothing that the operator did not see and agree to. The actual
/// losses are derived from the simulated world, never from a plan.
extension InvariantState {
  /// Records a booted VM's disks and hand-attached devices, so that their loss can be detected.
  mutating func recordDisksAndDevices(of domain: SimulatedWorld.Domain, in world: SimulatedWorld) {
    guard domain.record.metadata?.hasCompletedFirstBoot == true, let definition = domain.definition
    else { return }
    let host = domain.record.hypervisor
    devices[domain.record.name] = domain.record.extraDevices
    let data = definition.dataVolumes.map { VolumeID($0.volume.name, in: $0.pool, on: host) }
    // A run that was killed may have erased the disks of a VM that is still defined.
    for id in [VolumeID(definition.diskVolume, in: definition.pool, on: host)] + data
    where world.pools.values.contains(where: { $0.hypervisor == host && $0.volumes[id.name] != nil }
    ) {
      dataVolumes[SimulatedWorld.volume(id.name, in: id.pool, on: host)] = id
    }
  }

  /// Returns a violation if an empty disk replaces a lost one without the operator's agreement.
  mutating func replacement(of volume: String) -> String? {
    guard lostVolumes.remove(volume) != nil else { return nil }
    bootedDisks.remove(volume)
    guard let id = dataVolumes.removeValue(forKey: volume), let node = identity.owner(of: id.name),
      !agreed.contains(Loss.Key(.erase, .disk(id), of: node))
    else { return nil }
    return checkLossAgreed(.detach, .data, of: node)
  }

  mutating func loss(_ verb: String, _ object: String, _ world: SimulatedWorld) -> String? {
    let volume = SimulatedWorld.key(object, on: hypervisor)
    switch verb {
    case "create-volume":
      return dataVolumes[volume].map { "loss: a blank volume takes the place of \($0.name)" }
    case "delete-volume":
      return dataVolumes.removeValue(forKey: volume).flatMap {
        erasure(of: $0, world) ?? checkLastReplica(object, world)
      }
    case "remove-pool":
      let left = dataVolumes.values.filter { $0.hypervisor == hypervisor && $0.pool == object }
      return left.map(\.name).min().map { "loss: \($0) vanishes with its pool" }
    case "destroy-domain", "shut-down-domain":
      guard let domain = world.domains.named(object),
        domain.disk.flatMap({ dataVolumes[$0] }) != nil
      else { return nil }
      return checkLossAgreed(.powerOff, .vm, of: domain.record.metadata?.node)
    case "define-domain", "undefine-domain":
      let now = world.domains.named(object)?.record.extraDevices ?? []
      let detached = devices.removeValue(forKey: object)?.filter { !now.contains($0) } ?? []
      return detached.lazy.compactMap { [self] in
        checkLossAgreed(.detach, .device($0), of: node(of: object))
      }.first
    default: return nil
    }
  }

  private func erasure(of volume: VolumeID, _ world: SimulatedWorld) -> String? {
    let user = world.domains.values.first { domain in
      domain.record.extraDevices.contains { $0.fileName == volume.name }
    }
    if let user { return "loss: \(volume.name) is erased although \(user.record.name) uses it" }
    let owner = identity.owner(of: volume.name)
    let keepsDataDisks =
      owner.map(keepingDataDisks.contains) == true && !volume.name.contains(".data-")
    guard act == .destroy || keepsDataDisks || owner.map(replacedNodes.contains) == true else {
      return "loss: \(volume.name) is erased, but this run does not wipe its node"
    }
    return checkLossAgreed(.erase, .disk(volume), of: owner)
  }

  func checkLossAgreed(_ kind: Loss.Kind, _ object: Loss.Object, of node: NodeName?) -> String? {
    guard !agreed.contains(Loss.Key(kind, object, of: node)) else { return nil }
    return
      "loss: \(kind.rawValue) \(object.name) of \(node?.description ?? spec.name) was not shown"
  }
}
