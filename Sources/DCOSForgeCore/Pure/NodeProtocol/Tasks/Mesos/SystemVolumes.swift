package import ForgeModel
import ForgeSupport

/// A read-only listing of an agent's persistent volumes.
package enum VolumesRequest: NodeTask {
  /// Those on the system disk, which are outside the data disks' mount points.
  case onSystemDisk(mounts: [String])
  /// Those that the agent offers, on all of its disks.
  case checkpointed

  package typealias Report = SystemVolumes
  package static let name = MesosRepair.name
  package var action: String { "listing persistent volumes" }

  package var variables: ScriptVariables {
    switch self {
    case .onSystemDisk(let mounts): ["part": "list_volumes", "mounts": mounts]
    case .checkpointed:
      ["part": "list_checkpointed_volumes", "program": NodeScript.file("offer_disks.py")]
    }
  }
}

/// A read-only listing of the volumes whose IDs are in no znode that a master's ZooKeeper would
/// load.
package struct UnknownVolumesRequest: NodeTask {
  package typealias Report = SystemVolumes
  package static let name = ZooKeeperRepair.name
  package var action: String { "listing persistent volumes" }

  package let ids: [String]

  package init(among ids: [String]) { self.ids = ids }

  package var variables: ScriptVariables {
    ["part": "list_unknown", "volumes": ids, "program": NodeScript.file("detach_zookeeper.py")]
  }
}

/// The IDs of the persistent volumes that a node script lists.
package struct SystemVolumes: Hashable, TaskReport {
  private struct Record: Codable { var id: String }

  package var ids: [String]

  package init(ids: [String]) { self.ids = ids }

  package init(_ report: NodeReport, on node: NodeName) throws(ForgeError) {
    ids = report.records("volume", as: Record.self).map { $0.id.shortened(to: 255).escaped }
  }

  package var text: String {
    ids.map { NodeReport.line("volume", Record(id: $0)) }.joined() + NodeReport.end
  }
}
