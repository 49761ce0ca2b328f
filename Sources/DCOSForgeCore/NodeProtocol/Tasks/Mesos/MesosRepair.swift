import ForgeDCOS
package import ForgeModel

/// What ``NodeTask/repairMesos(_:)`` does; it prints a ``MaintenanceReport``.
package enum MesosRepair: Hashable, Sendable {
  /// Prints the words `tasks` and `reservations` if the agent has any; changes nothing.
  case inspectAgent
  /// Lets an agent without tasks register with a new ID.
  case resetAgent(NodeRole)
  /// Archives a master's replica of the log in ``archivePath``, while its Mesos is stopped.
  case packLog
  /// Puts that archive in the place of a replica that is empty.
  case installLog
  /// Removes the archive.
  case discardLog

  package static let archivePath = "/var/lib/dcosforge/replicated-log.tar.gz"
}

extension NodeScript {
  static func repairMesos(_ repair: MesosRepair) -> NodeScript {
    let master = HealthComponent.mesosMaster.units(for: .master)
    let (part, units): (String, [String]) =
      switch repair {
      case .inspectAgent: ("inspect_agent", [])
      case .resetAgent(let role): ("reset_agent", HealthComponent.mesosAgent.units(for: role))
      case .packLog: ("pack_log", master)
      case .installLog: ("install_log", master)
      case .discardLog: ("discard_log", [])
      }
    return NodeScript(
      [
        ("part", .text(part)), ("unit", .text(units.first ?? "")),
        ("archive", .text(MesosRepair.archivePath)),
      ], files: [PackageResources.mesos_sh, PackageResources.repair_mesos_sh])
  }
}
