import ForgeDCOS
package import ForgeModel

/// Describes a cluster in which so many masters have an empty Mesos replicated log that the rest
/// cannot form a quorum. Mesos never recovers from this by itself. An empty replica catches up only
/// from a quorum, and a new log starts only if all replicas are empty (`src/log/recover.cpp` of
/// Apache Mesos).
package struct LostReplicas: Hashable, Sendable {
  package var lost: [NodeName]
  package var survivors: [NodeName]
  /// This is the number of masters for which it is unknown whether they still have the Mesos
  /// replicated log.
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

  /// Returns the masters that must receive a copy of a surviving replica of the Mesos log. They are
  /// just enough to form a quorum together with the surviving replicas. That quorum has to include
  /// every survivor, so Mesos recovers the latest entry that any of them has. The remaining masters
  /// catch up from that quorum.
  package var recipients: [NodeName] { Array(lost.prefix(quorum - survivors.count)) }

  package var description: String {
    func list(_ names: [NodeName]) -> String { names.map(\.description).joined(separator: ", ") }
    return "the replicated log is lost on \(list(lost)), and survives only on \(list(survivors))"
  }

  /// Marks the masters that lost their log as the cause of the outage, and the other masters as
  /// waiting for a quorum.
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
