package import ForgeModel

/// The DC/OS versions in which a parameter or rule applies. DC/OS maintained several branches at
/// once, so a change could be in 1.11.9 and 1.12.2 but not in 1.12.0. A span thus has one first
/// version per branch, and includes all branches after the last one listed.
package struct GenconfSpan: Hashable, Sendable, CustomStringConvertible {
  /// The first version on each branch, ascending. Empty means the oldest supported version.
  package let firsts: [DCOSVersion]
  /// The first version past the span on each branch, ascending. Empty means that it has no end.
  package let ends: [DCOSVersion]

  package init(from firsts: [DCOSVersion] = [], to ends: [DCOSVersion] = []) {
    self.firsts = firsts
    self.ends = ends
  }

  package static let all = GenconfSpan()

  package func contains(_ version: DCOSVersion) -> Bool {
    Self.isReached(firsts, by: version, whenEmpty: true)
      && !Self.isReached(ends, by: version, whenEmpty: false)
  }

  package var description: String {
    let first = firsts.map(\.description).joined(separator: ", ")
    let end = ends.map(\.description).joined(separator: ", ")
    return switch (firsts.isEmpty, ends.isEmpty) {
    case (true, true): "all"
    case (false, true): "\(first) and later"
    case (true, false): "before \(end)"
    case (false, false): "\(first) and later, before \(end)"
    }
  }

  private static func isReached(
    _ releases: [DCOSVersion], by version: DCOSVersion, whenEmpty: Bool
  ) -> Bool {
    guard let last = releases.last else { return whenEmpty }
    if let same = releases.first(where: { $0.major == version.major && $0.minor == version.minor })
    {
      return version >= same
    }
    return version > last
  }
}

extension GenconfSpan {
  static func before(_ ends: GenconfSpan) -> GenconfSpan { GenconfSpan(to: ends.firsts) }

  /// Returns the span up to, but not including, the start of `other`.
  func until(_ other: GenconfSpan) -> GenconfSpan { GenconfSpan(from: firsts, to: other.firsts) }

  static let v1_11_2 = GenconfSpan(from: [DCOSVersion(1, 11, 2)])
  static let v1_11_3 = GenconfSpan(from: [DCOSVersion(1, 11, 3)])
  static let v1_11_4 = GenconfSpan(from: [DCOSVersion(1, 11, 4)])
  static let v1_11_9 = GenconfSpan(from: [DCOSVersion(1, 11, 9)])
  static let v1_11_13 = GenconfSpan(from: [DCOSVersion(1, 11, 13)])
  static let v1_12 = GenconfSpan(from: [DCOSVersion(1, 12, 0)])
  static let v1_12_1 = GenconfSpan(from: [DCOSVersion(1, 12, 1)])
  static let v1_12_2 = GenconfSpan(from: [DCOSVersion(1, 12, 2)])
  static let v1_12_4 = GenconfSpan(from: [DCOSVersion(1, 12, 4)])
  static let v1_13 = GenconfSpan(from: [DCOSVersion(1, 13, 0)])
  static let v2_0 = GenconfSpan(from: [DCOSVersion(2, 0, 0)])
  static let v2_1 = GenconfSpan(from: [DCOSVersion(2, 1, 0)])
  /// The versions with `calico_enabled`.
  static let calicoSwitch = GenconfSpan(from: [DCOSVersion(2, 1, 2)])
  static let v2_2 = GenconfSpan(from: [DCOSVersion(2, 2, 0)])
  /// The versions with `dcos_overlay_network_json` and the parameters for the Mesos log files.
  static let backported9 = GenconfSpan(from: [DCOSVersion(1, 11, 9), DCOSVersion(1, 12, 2)])
  /// The versions in which the AWS and Azure secret keys default to empty.
  static let backported11 = GenconfSpan(from: [DCOSVersion(1, 11, 11), DCOSVersion(1, 12, 4)])
  /// The versions whose SSH installer has a default user.
  static let defaultUser = GenconfSpan(from: [DCOSVersion(1, 11, 11), DCOSVersion(1, 12, 3)])
  /// The versions whose SSH installer does not validate its key file.
  static let uncheckedKey = GenconfSpan(
    from: [DCOSVersion(1, 11, 11), DCOSVersion(1, 12, 4), DCOSVersion(1, 13, 1)])
}
