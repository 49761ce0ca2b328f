import ForgeDCOS
package import ForgeModel
import ForgeSupport

/// The disks of a VM that ``NodeTask/setUpDisks(_:)`` makes usable.
package struct DiskSetup: Hashable, Sendable {
  package var disks: [DataDisk]
  package var role: NodeRole
  /// The serial numbers of the disks that must not be formatted.
  package var kept: [String] = []
  /// False while an agent may have its file of resources, but no DC/OS.
  package var updatesAgent = true
  /// Whether a blank disk that is not kept may take the place of one that was set up before.
  package var replacesLost = false

  package init(_ disks: [DataDisk], role: NodeRole) {
    self.disks = disks
    self.role = role
  }
}

/// What ``NodeTask/repairZooKeeper(_:)`` does on a master.
package enum ZooKeeperRepair: Hashable, Sendable {
  /// Names the torn epoch files, unless no snapshot is intact either; changes nothing.
  case inspectEpochs
  case repairEpochs
  /// Moves all data aside.
  case reset
  /// Prints as ``SystemVolumes`` those that the data do not mention; changes nothing.
  case listUnknown(volumes: [String])
}

/// What a task that sets up disks, steps a clock, or repairs ZooKeeper or Mesos has done.
package struct MaintenanceReport: Codable, Hashable, Sendable {
  package var detail: String

  package init(detail: String) { self.detail = detail }

  package init(_ result: CommandResult, of action: String, on node: NodeName) throws(ForgeError) {
    let name = node.description
    self = try NodeReport(result, of: action, on: name).record("done", of: action, on: name)
    detail = detail.shortened(to: 600)
  }

  /// The output of a script that did this.
  package var text: String { NodeReport.line("done", self) + NodeReport.end }
}

extension NodeScript {
  static func setUpDisks(_ setup: DiskSetup) -> NodeScript {
    // A parent directory is mounted before what lies in it.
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

  static func repairZooKeeper(_ repair: ZooKeeperRepair) -> NodeScript {
    let (part, volumes): (String, [String]) =
      switch repair {
      case .inspectEpochs: ("inspect_epochs", [])
      case .repairEpochs: ("repair_epochs", [])
      case .reset: ("reset", [])
      case .listUnknown(let volumes): ("list_unknown", volumes)
      }
    return NodeScript(
      [("part", .text(part)), ("volumes", .list(volumes))],
      files: [PackageResources.repair_zookeeper_sh])
  }
}
