import Testing

@testable import ForgeDCOS
@testable import ForgeModel

/// Tests of the supported upgrades against the tables in DC/OS's documentation.
@Suite struct UpgradePathTests {
  /// The upgrade tables in DC/OS's documentation, without their empty rows. Upstream, the last row
  /// of the "Patching" table for 1.13 is labeled 1.13.7 a second time. It appears here as 1.13.9.
  private static let upstreamTables = """
    to 1.11 0 1 2 3 4 5 6 7 8 9 10 11 12 13
    1.11.0  - x x x x x x x x x -  -  -  -
    1.11.1  - - x x x x x x x x x  -  -  -
    1.11.2  - - - x x x x x x x x  -  -  -
    1.11.3  - - - - x x x x x x x  -  -  -
    1.11.4  - - - - - x x x x x x  x  x  x
    1.11.5  - - - - - - x x x x x  -  -  -
    1.11.6  - - - - - - - x x x x  x  x  x
    1.11.7  - - - - - - - - x x x  x  x  x
    1.11.8  - - - - - - - - - x x  x  x  x
    1.11.9  - - - - - - - - - - x  x  x  x
    1.11.10 - - - - - - - - - - -  x  x  x
    1.11.11 - - - - - - - - - - -  -  x  x
    1.11.12 - - - - - - - - - - -  -  -  x

    to 1.12 0 1 2 3 4 5
    1.12.0  - x x x x x
    1.12.1  - - x x x x
    1.12.2  - - - x x x
    1.12.3  - - - - x x
    1.12.4  - - - - - x

    to 1.12 0 1 2 3 4 5
    1.11.4  x - - - - -
    1.11.5  x - - - - -
    1.11.6  x x - - - -
    1.11.7  x x x - - -
    1.11.8  x x x x - -
    1.11.9  x x x x x -
    1.11.10 x x x x - -
    1.11.11 - x x x x x
    1.11.12 - x x x x x
    1.11.13 - - x x x x

    to 1.13 1 2 3 4 5 6 7 9 10
    1.13.0  x x x x x x x x x
    1.13.1  - x x x x x x x x
    1.13.2  - - x x x x x x x
    1.13.3  - - - x x x x x x
    1.13.4  - - - - x x x x x
    1.13.5  - - - - - x x x x
    1.13.6  - - - - - - x x x
    1.13.7  - - - - - - - x x
    1.13.9  - - - - - - - - x

    to 1.13 0 1 2 3 4 5 6 7
    1.11.8  x x - - - - - -
    1.11.9  x x x x x x - -
    1.11.10 x x x x x x x -
    1.11.11 x x x x x x x x
    1.11.12 x x x x x x x x
    1.11.13 - - - x x x x x

    to 1.13 0 1 2 3 4 5 6 7 9
    1.12.1  x x - - - - - - -
    1.12.2  x x x x x x x x -
    1.12.3  x x x x x x x x x
    1.12.4  x x x x x x x x x
    1.12.5  - - - - - x x x x

    to 2.0  1 2 3 4 5 6
    2.0.0   x x x x x x
    2.0.1   - x x x x x
    2.0.2   - - x x x x
    2.0.3   - - - x x x
    2.0.4   - - - - x x
    2.0.5   - - - - - x

    to 2.0  0 1 2 3 4 5 6
    1.13.0  x x - - - - -
    1.13.1  x x - - - - -
    1.13.2  x x - - - - -
    1.13.3  x x - - - - -
    1.13.4  x x - - - - -
    1.13.5  x x x x x - -
    1.13.6  x x x x x x x
    1.13.7  x x x x x x x
    1.13.9  - - - - x x x
    1.13.10 - - - - x x x

    to 2.1  1
    2.1.0   x

    to 2.1  0 1
    1.13.6  x x
    1.13.7  x x
    1.13.9  x x
    1.13.10 x x

    to 2.1  0 1
    2.0.0   x -
    2.0.1   x -
    2.0.2   x -
    2.0.3   x -
    2.0.4   x x
    2.0.5   x x
    2.0.6   x x

    to 2.2  1
    2.0.0   x
    2.0.1   x
    2.0.2   x
    2.0.3   x
    2.0.4   x
    2.0.5   x
    2.0.6   x

    to 2.2  1
    2.1.0   x
    2.1.1   x
    """

  /// Upgrades that are not in the tables, but follow from the documentation's sentence "from any
  /// current release to the next".
  private static let next = [
    "1.13.8 1.13.9", "2.1.1 2.1.2", "2.1.2 2.1.3", "2.2.0 2.2.1",
  ]

  /// Every documented upgrade, in the form `1.11.4 1.12.0`.
  private var pairs: Set<String> {
    var pairs = Set(Self.next)
    var targets: [String] = []
    for line in Self.upstreamTables.split(separator: "\n") {
      let words = line.split(separator: " ").map(String.init)
      if words[0] == "to" {
        targets = words.dropFirst(2).map { "\(words[1]).\($0)" }
      } else {
        #expect(words.count == targets.count + 1, "\(line)")
        pairs.formUnion(
          zip(targets, words.dropFirst()).filter { $1 == "x" }.map {
            "\(words[0]) \($0.0)"
          })
      }
    }
    return pairs
  }

  @Test func documentedUpgradesMatchUpstreamTablesForEveryVersionPair() {
    let pairs = pairs
    #expect(pairs.count > 200)
    #expect(UpgradePaths.releases.count == 44)
    for from in UpgradePaths.releases {
      for to in UpgradePaths.releases where to != from {
        let isDocumented = UpgradePaths.isDocumented(from: from, to: to)
        #expect(isDocumented == pairs.contains("\(from) \(to)"), "\(from) → \(to)")
        if to < from { #expect(!isDocumented) }
      }
      #expect(UpgradePaths.isDocumented(from: from, to: from))
    }
  }

  private func path(_ from: String, _ to: String) throws -> String? {
    let from = try #require(DCOSVersion(from))
    let to = try #require(DCOSVersion(to))
    return UpgradePaths.path(from: from, to: to)?.map(\.description).joined(separator: " → ")
  }

  @Test func upgradePathUsesFewestIntermediateVersions() throws {
    #expect(try path("1.11.2", "2.2.1") == "1.11.2 → 1.11.10 → 1.13.6 → 2.0.6 → 2.2.1")
    #expect(try path("1.12.5", "2.2.1") == "1.12.5 → 1.13.9 → 2.0.6 → 2.2.1")
    #expect(try path("1.11.2", "1.13.9") == "1.11.2 → 1.11.10 → 1.12.3 → 1.13.9")
    #expect(try path("2.0.6", "2.2.1") == "2.0.6 → 2.2.1")
    #expect(try path("2.1.3", "2.1.3") == "2.1.3")
  }

  @Test func noUpgradePathExistsForDowngradesOrUnsupportedVersions() throws {
    #expect(try path("1.12.0", "1.11.13") == nil, "back")
    #expect(try path("2.1.2", "2.2.1") == nil, "the tables end with 2.1.1")
    #expect(try path("1.13.7", "1.13.8") == nil, "a broken release")
    #expect(try path("2.2.1", "2.2.2") == nil, "a release that never was")
  }

  /// The path skips 1.13.0 to 1.13.8.
  @Test func longerPathThatSkipsProblematicReleasesIsDocumentedAtEveryStep() {
    let path = [
      DCOSVersion(1, 11, 2), DCOSVersion(1, 11, 4), DCOSVersion(1, 11, 13), DCOSVersion(1, 12, 5),
      DCOSVersion(1, 13, 9), DCOSVersion(2, 0, 6), DCOSVersion(2, 2, 1),
    ]
    for (from, to) in zip(path, path.dropFirst()) {
      #expect(UpgradePaths.isDocumented(from: from, to: to), "\(from) → \(to)")
      #expect(UpgradePaths.refusal(from: from, to: to) == nil)
    }
  }

  @Test func upgradePathsNeverPassThroughAReleaseToAvoid() {
    let avoided = [
      DCOSVersion(1, 13, 0), DCOSVersion(1, 13, 8), DCOSVersion(2, 0, 0), DCOSVersion(2, 0, 3),
      DCOSVersion(2, 2, 0),
    ]
    for from in UpgradePaths.releases {
      for to in UpgradePaths.releases {
        guard let path = UpgradePaths.path(from: from, to: to) else { continue }
        #expect(path.first == from && path.last == to)
        #expect(path.dropFirst().dropLast().allSatisfy { !avoided.contains($0) }, "\(path)")
      }
    }
    #expect(
      UpgradePaths.avoided(from: DCOSVersion(1, 13, 0), to: DCOSVersion(2, 0, 3))
        == [DCOSVersion(1, 13, 8), DCOSVersion(2, 0, 0)])
  }

  @Test func upgradeToKnownBrokenReleaseIsRefusedWithAReason() {
    func refusal(_ from: DCOSVersion, _ to: DCOSVersion) -> String {
      UpgradePaths.refusal(from: from, to: to) ?? "none"
    }
    #expect(refusal(DCOSVersion(1, 13, 7), DCOSVersion(1, 13, 8)).contains("1.13.9"))
    #expect(refusal(DCOSVersion(1, 13, 8), DCOSVersion(1, 13, 8)) == "none", "a new configuration")
    #expect(refusal(DCOSVersion(2, 0, 2), DCOSVersion(2, 0, 3)).contains("Metronome"))
    #expect(refusal(DCOSVersion(2, 1, 0), DCOSVersion(2, 2, 0)).contains("Docker"))
    #expect(refusal(DCOSVersion(2, 1, 1), DCOSVersion(2, 2, 0)).contains("Docker"))
    #expect(refusal(DCOSVersion(2, 0, 6), DCOSVersion(2, 2, 0)) == "none")
    #expect(refusal(DCOSVersion(2, 1, 0), DCOSVersion(2, 2, 1)) == "none")
  }

  /// Each argument has a phrase from a warning, an upgrade that gets the warning, and a similar
  /// upgrade that does not.
  @Test(arguments: [
    ("1.13.0 may disrupt", "1.12.4 1.13.0", "1.12.4 1.13.1"),
    ("dcos-net", "1.13.9 2.0.2", "1.13.7 2.0.2"), ("dcos-net", "1.13.9 2.0.0", "1.13.9 2.0.4"),
    ("in progress", "1.13.7 2.0.0", "1.13.7 2.0.1"), ("SSE 4.2", "1.13.7 2.0.1", "1.13.7 2.0.2"),
    ("Telegraf's directories", "1.11.10 1.13.6", "1.13.9 1.13.10"),
    ("Telegraf's directories", "2.0.1 2.0.5", "2.0.5 2.0.6"),
    ("list of jobs", "2.0.2 2.0.4", "2.0.4 2.0.5"),
    ("advise against", "2.0.6 2.2.0", "2.0.6 2.2.1"),
    ("instead of dcos-metrics", "1.11.13 1.12.5", "1.12.4 1.12.5"),
    ("log in again", "1.11.13 1.13.7", "1.13.6 1.13.7"),
    ("does not start with removed options", "1.12.5 1.13.9", "1.13.7 1.13.9"),
    ("end in .json", "1.12.5 1.13.9", "1.13.7 1.13.9"),
    ("mesos_seccomp_enabled", "1.13.9 2.0.6", "2.0.5 2.0.6"),
    ("19.03.5", "1.13.9 2.0.6", "2.0.5 2.0.6"), ("172.29.0.0/16", "2.0.6 2.2.1", "2.1.1 2.2.1"),
    ("daemon.json", "2.0.6 2.1.1", "2.1.0 2.1.1"),
    ("enable_docker_gc", "2.0.6 2.2.1", "2.2.0 2.2.1"),
    ("may not read", "1.13.9 1.12.5", "1.12.5 1.13.9"),
  ])
  func upgradeWarningAppearsOnlyForAffectedVersionPairs(
    _ words: String, on step: String, notOn other: String
  ) throws {
    func warnings(_ step: String) throws -> [String] {
      let ends = step.split(separator: " ").compactMap { DCOSVersion($0) }
      try #require(ends.count == 2)
      return UpgradePaths.warnings(from: ends[0], to: ends[1]).filter { $0.contains(words) }
    }
    #expect(try warnings(step).count == 1)
    #expect(try warnings(other).isEmpty)
  }

  @Test func stayingOnTheSameVersionProducesNoUpgradeWarnings() {
    for release in UpgradePaths.releases {
      #expect(UpgradePaths.warnings(from: release, to: release).isEmpty)
    }
  }
}
