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

  package init(_ disks: [DataDisk], role: NodeRole) {
    self.disks = disks
    self.role = role
  }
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
      setup.role.isAgent && setup.updatesAgent
      ? HealthComponent.mesosAgent.units(for: setup.role).first : nil
    return NodeScript(
      [
        ("serials", .list(disks.map(\.serial))), ("mounts", .list(disks.map(\.mount))),
        ("types", .list(disks.map(\.fileSystem.rawValue))), ("agent_unit", .text(agent ?? "")),
        ("kept", .list(disks.filter { setup.kept.contains($0.serial) }.map(\.mount))),
      ], files: [PackageResources.dcos_sh, PackageResources.set_up_disks_sh])
  }

  static func stepClock(to time: Int64?) -> NodeScript {
    NodeScript(
      [("time", .text(time.map(String.init) ?? ""))], files: [PackageResources.step_clock_sh])
  }

  static var resetZooKeeper: NodeScript { NodeScript(files: [PackageResources.reset_zookeeper_sh]) }
}
