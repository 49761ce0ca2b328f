import ForgeSupport

package struct PersistentVolume: Hashable, Sendable {
  /// The address of the volume's agent.
  package var agent: String
  /// The Mesos persistence ID, which is unique only on its agent.
  package var id: String

  /// The Mesos role that the volume is reserved for.
  package var role = ""
  /// The size in MiB.
  package var size: Double?
  /// Whether the volume is in the work directory, rather than on a MOUNT or PATH disk.
  package var isInWorkDirectory = true

  package init(agent: String, id: String) {
    self.agent = agent
    self.id = id
  }

  /// The Marathon app that owns the volume, or nil if another framework does. Marathon's volume IDs
  /// are `APP#CONTAINER-PATH#UUID`, with `_` for each `/` of the app's path, which itself cannot
  /// contain `_` (`LocalVolumeId.scala`, `PathId.scala`).
  package var app: String? {
    let parts = id.split(separator: "#")
    return parts.count == 3 ? "/" + parts[0].replacing("_", with: "/") : nil
  }

  /// Returns the UUID that ends an ID of Marathon, or that is the whole ID of dcos-commons.
  package static func uuid(in id: String) -> String? {
    ArraySlice(id.utf8.suffix(36)).uuids.first
  }

  /// Compares only the agent and the ID, so that a master's and an agent's reports of it are equal.
  package static func == (one: Self, other: Self) -> Bool {
    one.agent == other.agent && one.id == other.id
  }

  package func hash(into hasher: inout Hasher) {
    hasher.combine(agent)
    hasher.combine(id)
  }
}

/// An entry of `reserved_resources_full` or `used_resources_full`. The master reports the former in
/// `/slaves` and an agent in `/state`, but the master's `/state` lacks it.
struct ReservedResource: Decodable {
  struct Scalar: Decodable { var value: Double }
  struct Reservation: Decodable {
    struct Label: Decodable { var key: String? }
    struct Labels: Decodable { var labels: [Label]? }
    var type: String?
    var role: String?
    var labels: Labels?
  }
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

extension Set<PersistentVolume> {
  /// The volumes' apps, or the IDs of other frameworks' volumes, as a VM's metadata records them.
  package var owners: [String] {
    let names = map { ($0.app ?? $0.id).shortened(to: 120).escaped.replacing(" ", with: "_") }
    return Array(Set<String>(names).sorted().prefix(50))
  }
}
