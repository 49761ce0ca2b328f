import ForgeDCOS
package import ForgeModel

/// An operation that ``NodeTask/repairMesos(_:)`` performs, which prints a ``MaintenanceReport``
/// unless noted otherwise.
package enum MesosRepair: Hashable, Sendable {
  /// Prints the word `tasks` if the agent has tasks, and `reservations` if it has reserved
  /// resources, without changing anything.
  case inspectAgent
  /// Lets an agent without tasks register with a new ID.
  case resetAgent(NodeRole)
  /// Archives a master's replica of Mesos's replicated log at ``archivePath``, while its Mesos
  /// master is stopped.
  case packLog
  /// Replaces a master's empty replica of Mesos's replicated log with the archived copy at
  /// ``archivePath``.
  case installLog
  /// Deletes the archive of Mesos's replicated log from the node.
  case discardLog
  /// Lists the persistent volumes on an agent's system disk, without changing anything. `mounts`
  /// contains the data disks' mount points. The output is parsed as ``SystemVolumes``.
  case listVolumes(mounts: [String])
  /// Stops an agent, keeps it stopped across reboots, and archives its checkpoint at
  /// ``checkpointPath``.
  case saveAgent(NodeRole)
  /// Undoes `saveAgent`, so that the agent runs again on the same system disk.
  case resumeAgent(NodeRole)
  /// Prepares an agent's new system disk for use with its old data disks, restoring the agent's
  /// checkpoint from ``checkpointPath`` if that archive exists.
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
