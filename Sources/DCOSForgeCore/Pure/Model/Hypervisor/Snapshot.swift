/// A snapshot of one domain's disks, as libvirt reports it.
package struct SnapshotRecord: Hashable, Sendable {
  /// The UUID of the domain.
  package var domain: String
  package var name: String
  /// The creation time, in seconds since 1970.
  package var made: Int64
  /// The paths of the disks that the domain had at that time.
  package var disks: [String]
  /// The metadata that the domain had at that time.
  package var metadata: VMMetadata?

  /// The name that the operator chose, without the timestamp that dcosforge appends.
  package var label: String {
    let stem = name.dropLast(name.reversed().prefix(while: \.isNumber).count)
    // dcosforge 0.1.0 used `@` as the separator.
    let isStamped = stem.hasSuffix("._.") && stem != name
    return String(isStamped ? stem.dropLast(3) : name.prefix { $0 != "@" })
  }

  /// Returns a unique libvirt name for a new snapshot, given the time in milliseconds since 1970.
  /// Names must not repeat: a detached disk keeps its internal snapshots, and qemu-img would accept
  /// a second snapshot of the same name but apply the first. libvirt 11 puts the name in a QEMU job
  /// ID, which allows only letters, digits and `-._`.
  package static func name(for label: String, at time: Int64) -> String { "\(label)._.\(time)" }

  package init(
    domain: String, name: String, made: Int64, disks: [String], metadata: VMMetadata? = nil
  ) {
    self.metadata = metadata
    self.disks = disks
    self.domain = domain
    self.name = name
    self.made = made
  }
}
