package import ForgeModel
import ForgeSupport

/// An operation on the lease that a master of an imported cluster stores. Another run's lease is
/// never replaced or removed.
package enum LeaseRequest: Hashable, Sendable {
  case read
  case write(Lease)
  case remove(uuid: String)
}

extension LeaseRequest: NodeTask {
  package typealias Report = MaintenanceReport
  package static let name = "lease"
  package var action: String { "keeping the lease" }

  package var variables: ScriptVariables {
    let (part, uuid, line) =
      switch self {
      case .read: ("read", "", "")
      case .write(let lease): ("write", lease.uuid, lease.line)
      case .remove(let uuid): ("remove", uuid, "")
      }
    return ["part": part, "uuid": uuid, "lease": line, "claim_file": AuthorizeReport.claimPath]
  }
}

extension Lease {
  /// The lease as the line that a master stores. ``origin`` is last because it may contain spaces.
  package var line: String {
    let names = [holder.user, holder.host, holder.command].map { name in
      name.isEmpty ? "-" : String(name.prefix(64).map { $0.isWhitespace ? "_" : $0 })
    }
    let numbers = ["\(renewalCount)", "\(renewed)", "\(holder.since)", "\(holder.pid)"]
    return ([uuid] + numbers + names + [origin]).joined(separator: " ")
  }

  /// Parses ``line``. An empty line yields nil, and a damaged one a lease that is never renewed.
  package init?(line: String, of cluster: String) {
    let words = line.split(separator: " ", maxSplits: 8).map(String.init)
    guard let uuid = words.first else { return nil }
    func word(_ index: Int) -> String { index < words.count ? words[index].printable : "" }
    func time(_ index: Int) -> Int64 { Int64(word(index)).map { min(max($0, 0), 1 << 46) } ?? 0 }
    let holder = LockHolder(
      user: word(5), host: word(6), pid: Int32(word(4)) ?? 0, command: word(7), since: time(3))
    self.init(
      cluster: cluster, uuid: uuid, holder: holder, origin: word(8),
      renewalCount: Int(word(1)) ?? 0,
      renewed: time(2))
  }
}
