/// A persistent volume of Mesos.
package struct PersistentVolume: Hashable, Sendable {
  /// The address of its agent.
  package var agent: String
  /// Its persistence ID, which is unique on that agent.
  package var id: String

  /// The role for which it is reserved.
  package var role = ""
  /// In MiB, as Mesos counts disk space.
  package var size: Double?
  /// Whether it is in the agent's work directory, and not on a MOUNT or PATH disk.
  package var isInWorkDirectory = true

  package init(agent: String, id: String) {
    self.agent = agent
    self.id = id
  }

  /// The Marathon app that owns it; nil for the volume of another framework.
  ///
  /// Marathon's IDs are `APP#CONTAINER-PATH#UUID`, with `_` for each `/` of the app's path, which
  /// may itself contain no `_` (`LocalVolumeId.scala`, `PathId.scala`).
  package var app: String? {
    let parts = id.split(separator: "#")
    return parts.count == 3 ? "/" + parts[0].replacing("_", with: "/") : nil
  }

  /// A volume is the same whichever server has described it.
  package static func == (one: Self, other: Self) -> Bool {
    one.agent == other.agent && one.id == other.id
  }

  package func hash(into hasher: inout Hasher) {
    hasher.combine(agent)
    hasher.combine(id)
  }
}

/// An entry of `reserved_resources_full`.
///
/// The master has that in `/slaves` and an agent in `/state`; the master's `/state` does not.
struct ReservedResource: Decodable {
  struct Scalar: Decodable { var value: Double }
  struct Reservation: Decodable { var type: String? }
  struct Disk: Decodable {
    struct Persistence: Decodable { var id: String }
    struct Source: Decodable {}
    var persistence: Persistence?
    var source: Source?
  }

  var name: String
  var scalar: Scalar?
  var reservations: [Reservation]?
  var disk: Disk?
}

extension [String: [ReservedResource]] {
  func volumes(on agent: String) -> Set<PersistentVolume> {
    var volumes: Set<PersistentVolume> = []
    for (role, resources) in self {
      for resource in resources {
        guard let id = resource.disk?.persistence?.id else { continue }
        var volume = PersistentVolume(agent: agent, id: id)
        volume.role = role
        volume.size = resource.scalar?.value
        volume.isInWorkDirectory = resource.disk?.source == nil
        volumes.insert(volume)
      }
    }
    return volumes
  }
}
