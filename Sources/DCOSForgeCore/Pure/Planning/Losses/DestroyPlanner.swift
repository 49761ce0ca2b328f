import ForgeModel
import ForgeSupport

/// The planner for `destroy` and `disks delete`.
struct DestroyPlanner {
  let inventory: ClusterInventory
  let assessor: LossAssessor
  let step: StepFactory
  private var blueprint: Blueprint { inventory.blueprint }
  private var conflicts: UsageRefusals { UsageRefusals(inventory: inventory) }

  func destroyPlan(keepingImage: Bool) -> Plan {
    var steps: [PlannedStep] = []
    var refusals: [ForgeError] = []
    for name in inventory.spec.hypervisors.map(\.name) {
      guard let found = inventory.hypervisors[name] else { continue }
      var step = step(
        .destroy(on: name, keepsImage: keepingImage), reason: "remove everything of the cluster")
      step.losses =
        inventory.owned.filter { $0.record.hypervisor == name }.flatMap {
          assessor.removal(of: $0, erases: true)
        }
        + assessor.erasure(of: found.keptDisks) + sharedLosses(on: name, found, keepingImage)
      if !step.losses.isEmpty { steps.append(step) }
      refusals += destroyRefusals(on: name, found, keepingImage, erasing: step.erasedDisks)
    }
    refusals += conflicts.erasureRefusals(steps, besides: Set(inventory.owned.map(\.record.uuid)))
    return Plan(ordering: steps, refusals: refusals)
  }

  private func sharedLosses(
    on name: String, _ found: ObservedHypervisor, _ keepingImage: Bool
  ) -> [Loss] {
    let networks = found.networks.filter { $0.uuid == blueprint.identity.networkUUID }
    let pool = blueprint.identity.poolLossDescription(found, keepingImage: keepingImage)
    let objects =
      (pool.map { [("pool", $0)] } ?? []) + networks.map { ("network", "network \($0.name)") }
    return objects.map { object, detail in
      Loss(
        .erase, .shared(object, hypervisor: name), of: nil,
        detail + (name.isEmpty ? "" : " on \(name)"))
    }
  }

  private func destroyRefusals(
    on name: String, _ found: ObservedHypervisor, _ keepingImage: Bool, erasing disks: [VolumeID]
  ) -> [ForgeError] {
    let identity = blueprint.identity
    let all = found.poolContents?.all ?? []
    let own = Set(inventory.owned.map(\.record.uuid))
    let going = identity.volumesToDestroy(found, keepingImage: keepingImage)
    let erased = Set(going + disks.map(\.name))
    var refusals =
      identity.inactivePools(found).map {
        ForgeError.inactivePool($0, at: identity.spec.uri(of: name))
      }
      + going.compactMap {
        inventory.diskUsage[name]?.refusal(
          erasing: VolumeID($0, in: identity.poolName, on: name), besides: own, with: erased)
      }
    if let contents = found.poolContents,
      let refusal = blueprint.emptyPoolRefusal(contents, found.domains)
    {
      refusals.append(refusal)
    }
    let foreign = Set(all).subtracting(erased).sorted()
    if !keepingImage, !foreign.isEmpty {
      refusals.append(
        ForgeError(
          .refused, "contains volumes not managed by this cluster", on: "pool \(identity.poolName)",
          observed: foreign.joined(separator: ", "),
          next: [
            .retry("keep the pool", with: "--keep-image"),
            .external(.moveForeignObject, "move them out of the pool directory"),
          ],
          disposition: .final))
    }
    return refusals
  }

  func plan(deleting ids: [VolumeID], unreachable: [String: ForgeError]) -> Plan {
    let byID = Dictionary(grouping: inventory.keptDisks, by: \.id)
    let disks = ids.compactMap { byID[$0]?.first }
    var agents = inventory.lastDisksOfAgents(among: disks)
    var warnings = agents.filter { $0.metadata?.agentID == nil }
      .flatMap { StepOutcome.notMarkedGone($0.node).warnings }
    if !unreachable.isEmpty {
      let reason = "an unreachable hypervisor may have a copy of it"
      warnings = agents.flatMap { StepOutcome.notMarkedGone($0.node, reason).warnings }
      agents = []
    }
    let steps = inventory.spec.hypervisors.compactMap { hypervisor -> PlannedStep? in
      let vmMetadata = agents.filter { $0.id.hypervisor == hypervisor.name }.compactMap(\.metadata)
        .filter { $0.agentID != nil }
      var step = step(
        .deleteDisks(on: hypervisor.name, keptAgents: vmMetadata), reason: "selected for deletion")
      step.losses = assessor.erasure(of: disks.filter { $0.id.hypervisor == hypervisor.name })
      step.losses += ids.filter { $0.hypervisor == hypervisor.name && PreparedLayer.owns($0.name) }
        .map { Loss(.erase, .disk($0), of: nil, "prepared layer \($0.name)") }
      step.losses += Set(vmMetadata.map(\.node)).sorted().map(Loss.markGone)
      return step.losses.isEmpty ? nil : step
    }
    let parts = inventory.snapshots.values.joined().sorted { $0.name < $1.name }
    let needed = disks.filter { $0.supersededOn == nil }.compactMap { disk in
      parts.first { $0.disks.contains { $0.fileName == disk.id.name } }.map {
        ForgeError(
          .refused, "is part of snapshot \($0.label)", on: disk.id.name,
          next: [
            .run(
              ["snapshot", "delete", $0.label], to: "delete that first", erasing: "the snapshot")
          ])
      }
    }
    var plan = Plan(
      ordering: steps, refusals: conflicts.erasureRefusals(steps, besides: []) + needed,
      warnings: warnings)
    plan.unreachable = unreachable
    return plan
  }
}

extension ClusterIdentity {
  /// Returns the pools that may contain disks of the cluster, but cannot be listed.
  package func inactivePools(_ found: ObservedHypervisor) -> [String] {
    let named = dataPools(among: found.domains, volumes: found.poolContents?.all ?? [])
    return found.pools.filter {
      $0.uuid == poolUUID
        ? found.poolContents == nil : named.contains($0.name) && found.dataPools[$0.name] == nil
    }.map(\.name)
  }

  /// Returns the cluster pool's volumes that `destroy` deletes, those named without a digest first.
  func volumesToDestroy(_ found: ObservedHypervisor, keepingImage: Bool) -> [String] {
    let all = found.poolContents?.all ?? []
    return plainVolumes(among: all, domains: found.domains)
      + all.filter { isManagedVolumeName($0) && !(keepingImage && Self.isImage($0, among: all)) }
  }

  package static func isImage(_ volume: String, among volumes: [String]) -> Bool {
    Blueprint.isBaseImage(volume) || PreparedLayer.isSealed(volume, among: volumes)
  }

  package func poolLossDescription(_ found: ObservedHypervisor, keepingImage: Bool) -> String? {
    guard found.pools.contains(where: { $0.uuid == poolUUID }) else { return nil }
    guard found.poolContents != nil else {
      return "this cluster's volumes in pool \(poolName) (inactive)"
    }
    let count = volumesToDestroy(found, keepingImage: keepingImage).count
    guard keepingImage else { return "pool \(poolName) with \(count.of("volume"))" }
    return count == 0 ? nil : "\(count.of("volume")) of pool \(poolName)"
  }
}
