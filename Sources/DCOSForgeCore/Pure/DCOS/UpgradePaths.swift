package import ForgeModel

/// The upgrade paths that DC/OS's documentation supports. The installer and its upgrade script do
/// not enforce them, but only compare the installed version with the one they were generated for.
package enum UpgradePaths {
  /// A documented table that maps each old patch number to the allowed ones of the new version.
  private struct Table: Sendable {
    let from: DCOSVersion
    let to: DCOSVersion
    let cells: [Int: ClosedRange<Int>]

    /// Creates the table between two minor versions, each given as its `.0` release.
    init(_ from: DCOSVersion, _ to: DCOSVersion, _ cells: [Int: ClosedRange<Int>]) {
      self.from = from
      self.to = to
      self.cells = cells
    }

    func allowsUpgrade(_ old: DCOSVersion, _ new: DCOSVersion) -> Bool {
      old.hasSameMinorVersion(from) && new.hasSameMinorVersion(to)
        && cells[old.patch]?.contains(new.patch) == true
    }
  }

  private static let v1_11 = DCOSVersion(1, 11, 0)
  private static let v1_12 = DCOSVersion(1, 12, 0)
  private static let v1_13 = DCOSVersion(1, 13, 0)
  private static let v2_0 = DCOSVersion(2, 0, 0)
  private static let v2_1 = DCOSVersion(2, 1, 0)
  private static let v2_2 = DCOSVersion(2, 2, 0)

  /// The version that the documented tables omit, which is no valid target even within a range.
  private static let omittedRelease = DCOSVersion(1, 13, 8)

  /// The tables from "Upgrading" and "Patching" in each minor version's newest documentation
  /// (`mesosphere/dcos-docs-site`, `installing/production`). Where "Patching" is incomplete
  /// (1.13.8, 2.1.1 and later, and 2.2, which has no table), its first sentence applies: "from any
  /// current release to the next".
  private static let tables = [
    Table(
      v1_11, v1_11,
      [
        0: 1...9, 1: 2...10, 2: 3...10, 3: 4...10, 4: 5...13, 5: 6...10, 6: 7...13, 7: 8...13,
        8: 9...13, 9: 10...13, 10: 11...13, 11: 12...13, 12: 13...13,
      ]),
    Table(
      v1_11, v1_12,
      [
        4: 0...0, 5: 0...0, 6: 0...1, 7: 0...2, 8: 0...3, 9: 0...4, 10: 0...3, 11: 1...5,
        12: 1...5, 13: 2...5,
      ]),
    Table(
      v1_11, v1_13, [8: 0...1, 9: 0...5, 10: 0...6, 11: 0...7, 12: 0...7, 13: 3...7]),
    Table(v1_12, v1_12, [0: 1...5, 1: 2...5, 2: 3...5, 3: 4...5, 4: 5...5]),
    Table(v1_12, v1_13, [1: 0...1, 2: 0...7, 3: 0...9, 4: 0...9, 5: 5...9]),
    Table(
      v1_13, v1_13,
      [
        0: 1...10, 1: 2...10, 2: 3...10, 3: 4...10, 4: 5...10, 5: 6...10, 6: 7...10, 7: 9...10,
        8: 9...9, 9: 10...10,
      ]),
    Table(
      v1_13, v2_0,
      [
        0: 0...1, 1: 0...1, 2: 0...1, 3: 0...1, 4: 0...1, 5: 0...4, 6: 0...6, 7: 0...6, 9: 4...6,
        10: 4...6,
      ]),
    Table(v1_13, v2_1, [6: 0...1, 7: 0...1, 9: 0...1, 10: 0...1]),
    Table(v2_0, v2_0, [0: 1...6, 1: 2...6, 2: 3...6, 3: 4...6, 4: 5...6, 5: 6...6]),
    Table(v2_0, v2_1, [0: 0...0, 1: 0...0, 2: 0...0, 3: 0...0, 4: 0...1, 5: 0...1, 6: 0...1]),
    Table(v2_0, v2_2, [0: 1...1, 1: 1...1, 2: 1...1, 3: 1...1, 4: 1...1, 5: 1...1, 6: 1...1]),
    Table(v2_1, v2_1, [0: 1...1, 1: 2...2, 2: 3...3]),
    Table(v2_1, v2_2, [0: 1...1, 1: 1...1]),
    Table(v2_2, v2_2, [0: 1...1]),
  ]

  /// Returns whether DC/OS documents a direct upgrade. Keeping the version is a configuration
  /// change, which is always documented. A downgrade never is.
  package static func isDocumented(from: DCOSVersion, to: DCOSVersion) -> Bool {
    from == to || to != omittedRelease && tables.contains { $0.allowsUpgrade(from, to) }
  }

  /// Every release, in order of preference as an intermediate step. Older minor versions come
  /// first, because they change less in a cluster that only passes through them.
  static let releases = DCOSVersion.newest.flatMap { newest in
    (0...newest.patch).reversed().map { DCOSVersion(newest.major, newest.minor, $0) }
  }

  /// Returns the versions in between to skip, as their own or the next version's release notes say.
  package static func avoided(from: DCOSVersion, to: DCOSVersion) -> [DCOSVersion] {
    [
      DCOSVersion(1, 13, 0), omittedRelease, DCOSVersion(2, 0, 0), DCOSVersion(2, 0, 3),
      DCOSVersion(2, 2, 0),
    ].filter { $0 > from && $0 < to }
  }

  /// Returns the shortest documented path, including both ends, without the versions to avoid.
  package static func path(from: DCOSVersion, to: DCOSVersion) -> [DCOSVersion]? {
    let avoided = avoided(from: from, to: to)
    var paths = [[from]]
    var seen: Set = [from]
    while !paths.isEmpty {
      if let path = paths.first(where: { $0.last == to }) { return path }
      paths = paths.flatMap { path in
        let last = path[path.count - 1]
        return releases.filter {
          isDocumented(from: last, to: $0) && refusal(from: last, to: $0) == nil
            && !avoided.contains($0) && seen.insert($0).inserted
        }.map { path + [$0] }
      }
    }
    return nil
  }

  /// Returns why an upgrade is always refused, from the warnings at the top of the release notes of
  /// 1.13.8, 2.0.3 and 2.1.0 to 2.1.3.
  package static func refusal(from: DCOSVersion, to: DCOSVersion) -> String? {
    guard from != to else { return nil }
    switch (to.major, to.minor, to.patch) {
    case (1, 13, 8): return "networking is broken in this version; use 1.13.9 or later"
    case (2, 0, 3): return "Metronome loses existing jobs; use 2.0.5 or later"
    case (2, 2, 0) where from.hasSameMinorVersion(v2_1):
      return "the upgrade restarts Docker and all containers on the agents; use 2.2.1"
    default: return nil
    }
  }
}
