import ForgeDCOS
package import ForgeModel

/// An inspection or repair of the state that Mesos stores on a node's disk.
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

extension MesosRepair: NodeTask {
  package typealias Report = MaintenanceReport
  package static let name = "repair-mesos"

  package var action: String {
    switch self {
    case .inspectAgent, .resetAgent, .packLog, .installLog, .discardLog: "repairing Mesos"
    case .saveAgent: "saving the checkpoint"
    case .restoreAgent: "restoring the checkpoint"
    case .resumeAgent, .releaseAgent: "starting the Mesos agent"
    case .holdAgent: "stopping the Mesos agent"
    }
  }

  package var variables: ScriptVariables {
    let master = HealthComponent.mesosMaster.units(for: .master)
    let (part, units): (String, [String]) =
      switch self {
      case .inspectAgent: ("inspect_agent", [])
      case .resetAgent(let role): ("reset_agent", HealthComponent.mesosAgent.units(for: role))
      case .packLog: ("pack_log", master)
      case .installLog: ("install_log", master)
      case .discardLog: ("discard_log", [])
      case .saveAgent(let role): ("save_agent", HealthComponent.mesosAgent.units(for: role))
      case .resumeAgent(let role): ("resume_agent", HealthComponent.mesosAgent.units(for: role))
      case .holdAgent(let role): ("hold_agent", HealthComponent.mesosAgent.units(for: role))
      case .releaseAgent(let role): ("release_agent", HealthComponent.mesosAgent.units(for: role))
      case .restoreAgent: ("restore_agent", [])
      }
    let mounts: [String] = if case .restoreAgent(let mounts) = self { mounts } else { [] }
    return [
      "part": part, "unit": units.first, "archive": Self.archivePath,
      "checkpoint": Self.checkpointPath, "mounts": mounts,
    ]
  }
}
