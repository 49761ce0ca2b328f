import FoundationEssentials
import Testing

@testable import ForgeFiles
@testable import ForgeModel
@testable import ForgeNodeProtocol
@testable import ForgePlanning
@testable import ForgeTestBasics
@testable import ForgeTestHosts
@testable import ForgeTestSandboxes

/// Tests of listing and pruning real archives in a state directory.
@Suite(.limited(.io), .needs(.sandbox)) struct BackupCatalogTests {
  private static let day: Int64 = 86_400_000

  private let box: BackupSandbox
  private let original: String
  private let scratch: Scratch
  private let catalog: BackupCatalog

  init() async throws {
    box = try await BackupSandbox()
    original = try await box.archive()
    scratch = try Scratch()
    catalog = BackupCatalog(try StateDirectory(root: scratch.file("state"), cluster: "c"))
  }

  private func take(
    day: Int64, _ kind: StoredBackup.Kind = .scheduled, to path: String? = nil,
    in catalog: BackupCatalog? = nil, missing: String = ""
  ) async throws -> StoredBackup {
    let catalog = catalog ?? self.catalog
    let path = try path ?? catalog.newPath(at: day * Self.day)
    try FileManager.default.copyItem(atPath: original, toPath: path)
    var archive = try await BackupArchive.read(path)
    archive.missing = missing
    return catalog.add(archive, as: kind, at: day * Self.day)
  }

  private func inBackups(_ line: String) async throws {
    try await box.shell("cd \(scratch.path)/state/c/backups; a=\(original); \(line)")
  }

  @Test func pruningDeletesOnlyScheduledArchivesWithOrWithoutARecord() async throws {
    _ = try await take(day: 5, .named)
    _ = try await take(day: 6)
    try await inBackups(
      """
      mkdir 1970-01-01T000000Z; cp $a 1970-01-01T000000Z/m1.tar.gz; cp $a 1970-01-02T000000Z.tar.gz
      head -c 999 $a >1970-01-03T000000Z.tar.gz; ln -s $a 1970-01-04T000000Z.tar.gz
      cp $a mine.tar.gz; cp $a 1970-01-05T000000Z-mine.tar.gz
      """)
    let deleted = try await catalog.prune(after: try await take(day: 7), keeping: 1)
    #expect(deleted.map(\.fileName) == ["1970-01-07T000000Z.tar.gz", "1970-01-02T000000Z.tar.gz"])
    let left = try FileManager.default.contentsOfDirectory(atPath: scratch.file("state/c/backups"))
    #expect(left.count == 7)
    let listed = try await catalog.list()
    #expect(listed.map(\.kind) == [.automatic, .scheduled, .named, .scheduled, .named, .named])
    #expect(listed.filter { $0.contents?.parts.contains(.etcd) != true } == [listed[1]])
  }

  @Test func partialArchivesOfKilledBackupsAndUpgradesAreRemoved() async throws {
    _ = try catalog.newPath(at: 0)
    try await inBackups(
      "d=1970-01-01T000000Z; f=.a.tar.gz.dcosforge-0A1B2C3D; mkdir $d; touch $f $d/$f")
    catalog.removeLeftovers()
    let left = try FileManager.default.subpathsOfDirectory(atPath: scratch.file("state/c/backups"))
    #expect(left == ["1970-01-01T000000Z"])
  }

  @Test func archiveIsReadAgainOnlyAfterItHasChanged() async throws {
    let backup = try await take(day: 1)
    var reads = 0
    #expect(try await catalog.list { _ in reads += 1 } == [backup] && reads == 0)
    try await inBackups("flip \(backup.path) 999; flip \(backup.path) 998; touch -d @1 *")
    #expect(try await catalog.list().map(\.contents) == [nil])
  }

  @Test func pruningInACopyOfTheStateDirectoryLeavesTheOriginalAlone() async throws {
    let first = try await take(day: 1)
    try await box.shell("cp -a \(scratch.path)/state \(scratch.path)/copy")
    let copy = BackupCatalog(try StateDirectory(root: scratch.file("copy"), cluster: "c"))
    #expect(try await copy.prune(after: try await take(day: 2, in: copy), keeping: 1).count == 1)
    #expect(try await catalog.list() == [first])
  }

  @Test func lastGoodBackupIgnoresAPartialOneAndOutlastsItsArchive() async throws {
    #expect(catalog.lastGoodTime == nil)
    let named = try await take(day: 1, .named, to: scratch.file("named.tar.gz"))
    let partial = try await take(day: 2, missing: "etcd.db")
    #expect(try await catalog.list() == [named, partial])
    try FileManager.default.removeItem(atPath: named.path)
    #expect(try await catalog.list() == [partial] && catalog.lastGoodTime == Self.day)
  }
}
