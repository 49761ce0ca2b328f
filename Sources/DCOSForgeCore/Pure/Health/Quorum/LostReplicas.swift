import ForgeDCOS
package import ForgeModel

/// Mesos's replicated log is empty on so many masters that the others cannot form a quorum.
///
/// An empty replica catches up only from a quorum, and a new log begins only if all are empty
/// (`src/log/recover.cpp` of Apache Mesos), so this never ends by itself.
package struct LostReplicas: Hashable, Sendable {
  package var lost: [NodeName]
  package var survivors: [NodeName]
  /// How many masters have not answered.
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

  /// The masters that need a copy.
  ///
  /// Just enough for a quorum, which then includes every survivor, so that Mesos itself recovers
  /// the latest entry among them. The others catch up from it.
  package var recipients: [NodeName] { Array(lost.prefix(quorum - survivors.count)) }

  package var description: String {
    func list(_ names: [NodeName]) -> String { names.map(\.description).joined(separator: ", ") }
    return "the replicated log is lost on \(list(lost)), and survives only on \(list(survivors))"
  }

  /// Makes the masters that lost it the cause; the survivors wait for them.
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
