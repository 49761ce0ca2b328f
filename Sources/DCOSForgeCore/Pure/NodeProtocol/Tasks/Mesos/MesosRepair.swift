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
  /// Prints ``SystemVolumes``, given the data disks' mount points; changes nothing.
  case listVolumes(mounts: [String])
  /// Stops an agent, also for later boots, and archives its checkpoint in ``checkpointPath``.
  case saveAgent(NodeRole)
  /// Lets an agent that was saved run again on the same system disk.
  case resumeAgent(NodeRole)
  /// Prepares a new system disk for kept data disks, with that archive if there is one.
  case restoreAgent(mounts: [String])

  package static let checkpointPath = "/var/lib/dcosforge/checkpoint.tar"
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
      case .listVolumes: ("list_volumes", [])
      case .saveAgent(let role): ("save_agent", HealthComponent.mesosAgent.units(for: role))
      case .resumeAgent(let role): ("resume_agent", HealthComponent.mesosAgent.units(for: role))
      case .restoreAgent: ("restore_agent", [])
      }
    let mounts: [String] =
      switch repair {
      case .listVolumes(let mounts), .restoreAgent(let mounts): mounts
      default: []
      }
    return NodeScript(
      [
        ("part", .text(part)), ("unit", .text(units.first ?? "")),
        ("archive", .text(MesosRepair.archivePath)),
        ("checkpoint", .text(MesosRepair.checkpointPath)), ("mounts", .list(mounts)),
      ],
      files: [
        PackageResources.mesos_sh, PackageResources.checkpoint_sh, PackageResources.stores_sh,
        PackageResources.repair_mesos_sh,
      ])
  }
}
