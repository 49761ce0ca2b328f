import ForgeDCOS
package import ForgeModel

/// An operation of ``NodeTask/repairMesos(_:)``. Most print a ``MaintenanceReport``.
package enum MesosRepair: Hashable, Sendable {
  /// A read-only check that prints the word `tasks`, `reservations` or both if the agent has any.
  case inspectAgent
  /// A reset that lets an agent without tasks register with a new ID.
  case resetAgent(NodeRole)
  /// The archiving of a stopped master's replica of the replicated log at ``archivePath``.
  case packLog
  /// The replacement of a master's empty replica with the copy at ``archivePath``.
  case installLog
  case discardLog
  /// A read-only listing of the ``SystemVolumes``. `mounts` has the data disks' mount points.
  case listVolumes(mounts: [String])
  /// A read-only listing of the persistent volumes that the agent offers, on all of its disks.
  case listCheckpointedVolumes
  /// A stop of the agent that lasts across reboots, and archives its checkpoint (its ID and
  /// reservations) at ``checkpointPath``.
  case saveAgent(NodeRole)
  /// The reversal of `saveAgent`, so that the agent runs again on the same system disk.
  case resumeAgent(NodeRole)
  /// A stop of the Mesos agent that lasts across reboots, and leaves its tasks running.
  case holdAgent(NodeRole)
  case releaseAgent(NodeRole)
  /// The setup of a new system disk for an agent's old data disks. It restores the checkpoint from
  /// ``checkpointPath`` if that exists.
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
      case .listCheckpointedVolumes: ("list_checkpointed_volumes", [])
      case .saveAgent(let role): ("save_agent", HealthComponent.mesosAgent.units(for: role))
      case .resumeAgent(let role): ("resume_agent", HealthComponent.mesosAgent.units(for: role))
      case .holdAgent(let role): ("hold_agent", HealthComponent.mesosAgent.units(for: role))
      case .releaseAgent(let role): ("release_agent", HealthComponent.mesosAgent.units(for: role))
      case .restoreAgent: ("restore_agent", [])
      }
    let mounts: [String] =
      switch repair {
      case .listVolumes(let mounts), .restoreAgent(let mounts): mounts
      default: []
      }
    let program = repair == .listCheckpointedVolumes ? PackageResources.offer_disks_py : []
    return NodeScript(
      [
        ("part", .text(part)), ("unit", .text(units.first ?? "")),
        ("archive", .text(MesosRepair.archivePath)),
        ("checkpoint", .text(MesosRepair.checkpointPath)), ("mounts", .list(mounts)),
        ("program", .text(String(decoding: program, as: UTF8.self))),
      ],
      files: [
        PackageResources.mesos_sh, PackageResources.checkpoint_sh, PackageResources.stores_sh,
        PackageResources.repair_mesos_sh,
      ])
  }
}
