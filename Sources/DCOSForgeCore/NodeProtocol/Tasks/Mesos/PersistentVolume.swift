/// A persistent volume of Mesos.
package struct PersistentVolume: Hashable, Sendable {
  /// The address of its agent.
  package var agent: String
  /// Its persistence ID, which is unique on that agent.
  package var id: String

  package init(agent: String, id: String) {
    self.agent = agent
    self.id = id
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
    var persistence: Persistence?
  }

  var name: String
  var scalar: Scalar?
  var reservations: [Reservation]?
  var disk: Disk?
}

extension [String: [ReservedResource]] {
  func volumes(on agent: String) -> Set<PersistentVolume> {
    Set(values.joined().compactMap(\.disk?.persistence).map { .init(agent: agent, id: $0.id) })
  }
}
