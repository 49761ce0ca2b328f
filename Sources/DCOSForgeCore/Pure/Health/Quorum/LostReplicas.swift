import ForgeDCOS
package import ForgeModel

/// A loss of so many replicas of Mesos's log that the rest cannot form a quorum. Mesos never
/// recovers from this by itself: an empty replica catches up only from a quorum, and a new log
/// starts only if all replicas are empty (`src/log/recover.cpp` of Apache Mesos).
package struct LostReplicas: Hashable, Sendable {
  package var lost: [NodeName]
  package var survivors: [NodeName]
  /// The number of masters that may or may not still have the log.
  package var unknown: Int
  private var quorum: Int

  package init?(_ nodes: [NodeHealth]) {
    let masters = nodes.filter { $0.role == .master }
    lost = masters.filter { $0.hasEmptyReplica == true }.map(\.node)
    survivors = masters.filter { $0.hasEmptyReplica == false }.map(\.node)
    unknown = masters.count - lost.count - survivors.count
    quorum = masters.count / 2 + 1
    guard masters.count - lost.count < quorum, !survivors.isEmpty else { return nil }
  }

  /// The masters that must receive a copy of a surviving replica. They are just enough to form a
  /// quorum with the survivors. That quorum has to include every survivor, so Mesos recovers the
  /// latest entry that any of them has. The remaining masters catch up from it.
  package var recipients: [NodeName] { Array(lost.prefix(quorum - survivors.count)) }

  package var description: String {
    func list(_ names: [NodeName]) -> String { names.map(\.description).joined(separator: ", ") }
    return "the replicated log is lost on \(list(lost)), and survives only on \(list(survivors))"
  }

  func annotate(_ nodes: inout [NodeHealth]) {
    for index in nodes.indices where nodes[index].role == .master {
      guard lost.contains(nodes[index].node) else {
        nodes[index].waitsForQuorum.insert(.mesosMaster)
        continue
      }
      nodes[index].waitsForQuorum.remove(.mesosMaster)
      nodes[index].components = nodes[index].components.map {
        $0.component == .mesosMaster
          ? ComponentHealth(.mesosMaster, .fail(description, .replicatedLogLost)) : $0
      }
    }
  }
}
