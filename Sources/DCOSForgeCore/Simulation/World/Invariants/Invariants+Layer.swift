import ForgeModel

extension InvariantState {
  /// Returns a violation if a disk is created on a prepared layer that is unfinished or still
  /// attached to the VM that builds it, or if a backing volume in use is deleted or booted.
  mutating func layer(_ verb: String, _ object: String, _ world: SimulatedWorld) -> String? {
    switch verb {
    case "create-volume":
      guard let made = volume(object, world), let backing = made.backing,
        let machine = world.machines[disk(backing)],
        !machine.isSealed || machine.isUp || machine.exists
      else { return nil }
      return "layer: \(object) is created on top of \(backing), which is not a sealed layer"
    case "delete-volume":
      let over = disks(over: object, world).first { disk in
        world.domains.values.contains { $0.disk == self.disk(disk) }
      }
      return over.map { "layer: \(object) is deleted while it backs \($0)" }
    case "start-domain":
      let domain = world.domains.named(object)
      guard let disk = domain?.disk, disk.fileName == domain?.record.diskName else { return nil }
      return disks(over: splittingOffHypervisor(disk), world).first.map {
        "layer: \(object) boots from the backing volume of \($0)"
      }
    default: return nil
    }
  }

  private func volume(_ object: String, _ world: SimulatedWorld) -> VolumeDefinition? {
    guard object.hasPrefix(poolName + "/") else { return nil }
    return volumes(world)[String(object.dropFirst(poolName.count + 1))]?.definition
  }

  private func disk(_ volume: String) -> String {
    SimulatedWorld.volume(volume, in: poolName, on: hypervisor)
  }

  private func disks(over object: String, _ world: SimulatedWorld) -> [String] {
    let name = String(object.dropFirst(poolName.count + 1))
    return volumes(world).values.filter { $0.definition.backing == name }.map(\.definition.name)
      .sorted()
  }
}
