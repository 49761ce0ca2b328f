import ForgeDCOS
package import ForgeModel
import ForgeSupport

/// The formatting and mounting of a VM's blank data disks, and the growth of every file system.
package struct DiskSetup: Hashable, Sendable {
  package var disks: [DataDisk]
  package var role: NodeRole
  /// The serial numbers of kept disks, which may contain data and must not be formatted.
  package var kept: [String] = []
  /// Whether to add the disks to the resources that an agent offers to Mesos. It is false before
  /// DC/OS is installed, even though the agent's `mesos-resources` file may already exist.
  package var updatesAgent = true
  /// Whether a blank disk that is not in ``kept`` may be formatted in place of a lost one.
  package var replacesLost = false

  package init(_ disks: [DataDisk], role: NodeRole) {
    self.disks = disks
    self.role = role
  }
}

/// An inspection or repair of a master's ZooKeeper files.
package enum ZooKeeperRepair: String, Sendable {
  /// A read-only listing of the corrupt epoch files. It is empty if the master has snapshots and
  /// all of them are damaged too.
  case inspectEpochs = "inspect_epochs"
  case repairEpochs = "repair_epochs"
  /// A move of all ZooKeeper data out of the way, so that ZooKeeper starts without any.
  case reset
}

/// The result of a task that sets up disks, steps a clock, or repairs ZooKeeper or Mesos.
package struct MaintenanceReport: Hashable, SingleRecordReport {
  package static let kind = "done"

  package var detail: String

  package init(detail: String) { self.detail = detail }

  package init(_ report: NodeReport, on node: NodeName) throws(ForgeError) {
    self = try report.record(Self.kind)
    detail = detail.shortened(to: 600)
  }
}

extension DiskSetup: NodeTask {
  package typealias Report = MaintenanceReport
  package static let name = "set-up-disks"
  package var action: String { "setting up the disks" }

  package var variables: ScriptVariables {
    // Sorting ensures that a parent directory is mounted before any mount point below it.
    let disks = disks.sorted { $0.mount < $1.mount }
    let agent = role.isAgent ? HealthComponent.mesosAgent.units(for: role).first : nil
    return [
      "serials": disks.map(\.serial), "mounts": disks.map(\.mount),
      "types": disks.map(\.fileSystem.rawValue), "agent_unit": agent, "updates_agent": updatesAgent,
      "replaces": replacesLost, "program": NodeScript.file("offer_disks.py"),
      "kept": disks.filter { kept.contains($0.serial) }.map(\.mount),
    ]
  }
}

extension ZooKeeperRepair: NodeTask {
  package typealias Report = MaintenanceReport
  package static let name = "repair-zookeeper"
  package var action: String { "repairing ZooKeeper" }

  package var variables: ScriptVariables { ["part": rawValue] }
}

/// A step of the clock to its source or, without one, to the given seconds since 1970.
package struct StepClockRequest: NodeTask {
  package typealias Report = MaintenanceReport
  package static let name = "step-clock"
  package var action: String { "stepping the clock" }

  package let time: Int64?

  package init(to time: Int64?) { self.time = time }

  package var variables: ScriptVariables { ["time": time] }
}

/// A start of the given services, without waiting for them.
package struct RerunUnitsRequest: NodeTask {
  package typealias Report = MaintenanceReport
  package static let name = "rerun-units"
  package var action: String { "starting services" }

  package let units: [String]

  package init(_ units: [String]) { self.units = units }

  package var variables: ScriptVariables { ["units": units] }
}

package struct RestartUnitsRequest: NodeTask {
  package typealias Report = MaintenanceReport
  package static let name = "restart-units"
  package var action: String { "restarting services" }

  package let units: [String]

  package init(_ units: [String]) { self.units = units }

  package var variables: ScriptVariables { ["units": units] }
}
