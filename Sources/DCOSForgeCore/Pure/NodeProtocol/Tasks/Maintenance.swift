import ForgeDCOS
package import ForgeModel
import ForgeSupport

/// The parameters of ``NodeTask/setUpDisks(_:)``, which formats, mounts and grows a VM's disks.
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

/// An operation that ``NodeTask/repairZooKeeper(_:)`` performs on a master.
package enum ZooKeeperRepair: Hashable, Sendable {
  /// A read-only listing of the corrupt epoch files. It is empty if the master has snapshots and
  /// all of them are damaged too.
  case inspectEpochs
  case repairEpochs
  /// A move of all ZooKeeper data out of the way, so that ZooKeeper starts without any.
  case reset
  /// A read-only listing of those persistent volumes whose IDs are in no znode that would load.
  case listUnknown(volumes: [String])
}

/// The result of a task that sets up disks, steps a clock, or repairs ZooKeeper or Mesos.
package struct MaintenanceReport: Codable, Hashable, Sendable {
  package var detail: String

  package init(detail: String) { self.detail = detail }

  package init(_ result: CommandResult, of action: String, on node: NodeName) throws(ForgeError) {
    let name = node.description
    self = try NodeReport(result, of: action, on: name).record("done", of: action, on: name)
    detail = detail.shortened(to: 600)
  }

  package var text: String { NodeReport.line("done", self) + NodeReport.end }
}

extension NodeScript {
  static func setUpDisks(_ setup: DiskSetup) -> NodeScript {
    // Sorting ensures that a parent directory is mounted before any mount point below it.
    let disks = setup.disks.sorted { $0.mount < $1.mount }
    let agent =
      setup.role.isAgent
      ? HealthComponent.mesosAgent.units(for: setup.role).first : nil
    return NodeScript(
      [
        ("serials", .list(disks.map(\.serial))), ("mounts", .list(disks.map(\.mount))),
        ("types", .list(disks.map(\.fileSystem.rawValue))), ("agent_unit", .text(agent ?? "")),
        ("updates_agent", .text(setup.updatesAgent ? "1" : "0")),
        ("replaces", .text(setup.replacesLost ? "1" : "0")),
        ("program", .text(String(decoding: PackageResources.offer_disks_py, as: UTF8.self))),
        ("kept", .list(disks.filter { setup.kept.contains($0.serial) }.map(\.mount))),
      ], files: [PackageResources.dcos_sh, PackageResources.set_up_disks_sh])
  }

  static func stepClock(to time: Int64?) -> NodeScript {
    NodeScript(
      [("time", .text(time.map(String.init) ?? ""))], files: [PackageResources.step_clock_sh])
  }

  static func rerunUnits(_ units: [String]) -> NodeScript {
    NodeScript([("units", .list(units))], files: [PackageResources.rerun_units_sh])
  }

  static func restartUnits(_ units: [String]) -> NodeScript {
    NodeScript([("units", .list(units))], files: [PackageResources.restart_units_sh])
  }

  static func repairZooKeeper(_ repair: ZooKeeperRepair) -> NodeScript {
    let (part, volumes): (String, [String]) =
      switch repair {
      case .inspectEpochs: ("inspect_epochs", [])
      case .repairEpochs: ("repair_epochs", [])
      case .reset: ("reset", [])
      case .listUnknown(let volumes): ("list_unknown", volumes)
      }
    let program = volumes.isEmpty ? [] : PackageResources.detach_zookeeper_py
    return NodeScript(
      [
        ("part", .text(part)), ("volumes", .list(volumes)),
        ("program", .text(String(decoding: program, as: UTF8.self))),
      ],
      files: [PackageResources.repair_zookeeper_sh])
  }
}
