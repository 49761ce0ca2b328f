/// A snapshot of one domain's disks, as the hypervisor keeps it.
package struct SnapshotRecord: Hashable, Sendable {
  /// The domain's UUID.
  package var domain: String
  /// libvirt's name.
  package var name: String
  /// When it was made, in seconds since 1970-01-01 00:00 UTC.
  package var made: Int64
  /// The paths of the disks that the domain had then.
  package var disks: [String]

  /// The name that the operator gave it.
  package var label: String {
    let stem = name.dropLast(name.reversed().prefix(while: \.isNumber).count)
    // 0.1.0 wrote `@`.
    let isStamped = stem.hasSuffix("._.") && stem != name
    return String(isStamped ? stem.dropLast(3) : name.prefix { $0 != "@" })
  }

  /// libvirt's name for a new snapshot, at a time in milliseconds since 1970.
  ///
  /// A disk that was detached keeps its internal snapshots. qemu-img then accepts a second one of
  /// the same name, and applies the first; so no name is used twice. libvirt 11 puts the name in a
  /// QEMU job ID, which allows only letters, digits and `-._`.
  package static func name(for label: String, at time: Int64) -> String { "\(label)._.\(time)" }

  package init(domain: String, name: String, made: Int64, disks: [String]) {
    self.disks = disks
    self.domain = domain
    self.name = name
    self.made = made
  }
}
