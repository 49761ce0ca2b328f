import Testing

@testable import ForgeModel
@testable import ForgeNodeProtocol
@testable import ForgePlanning
@testable import ForgeReporting

/// Tests which backups `--keep` deletes, and how they are listed.
@Suite struct BackupRetentionTests {
  private func backup(
    day: Int64, _ kind: StoredBackup.Kind = .scheduled, of cluster: String = "a",
    missing: String = "", isVerified: Bool = true
  ) -> StoredBackup {
    var archive = BackupArchive(
      path: "", file: LocalArtifact(bytes: []), clusterID: cluster, release: "2.2.1")
    archive.missing = missing
    archive.unverified = isVerified ? [] : [.zooKeeper]
    return StoredBackup(
      path: "\(day)", kind: kind, time: day * 86_400_000, bytes: 3 << 20, contents: .init(archive))
  }

  /// Returns the days that are deleted once the last of `all` has been taken.
  private func deleted(_ all: StoredBackup..., keeping count: Int = 1) -> [String] {
    all[all.count - 1].superseded(among: all, keeping: count).map(\.path).sorted()
  }

  @Test func oldestArchivesBeyondTheLimitAreDeleted() {
    let days = (backup(day: 2), backup(day: 1), backup(day: 3), backup(day: 4))
    #expect(deleted(days.0, days.1, days.2, days.3, keeping: 2) == ["1", "2"])
    #expect(deleted(days.0, days.1, days.2, days.3, keeping: 4) == [])
  }

  @Test func archivesFromTheFutureNeitherCountNorAreDeletedAndAreNamed() {
    let future = backup(day: 9)
    #expect(
      deleted(backup(day: 8), future, backup(day: 1), backup(day: 2), backup(day: 3), keeping: 2)
        == ["1"])
    #expect(future.futureWarning(at: 0) != nil && future.futureWarning(at: future.time) == nil)
    #expect(BackupResult(cluster: "c", [future], at: 0).lines.last?.hasPrefix("future") == true)
  }

  @Test func unverifiedArchiveSupersedesNothing() {
    #expect(deleted(backup(day: 1), backup(day: 2), backup(day: 3, isVerified: false)) == [])
  }

  @Test func namedAutomaticForeignAndUnreadableBackupsStay() {
    let unreadable = StoredBackup(path: "4", kind: .scheduled, time: 0, bytes: 1)
    #expect(
      deleted(
        backup(day: 1, .named), backup(day: 2, .automatic), backup(day: 3, of: "b"), unreadable,
        backup(day: 5), backup(day: 6)) == ["5"])
  }

  @Test func lastCompleteArchiveAndLastWithEveryDatabaseOutliveNewerPartialOnes() {
    #expect(
      deleted(
        backup(day: 1), backup(day: 2), backup(day: 3, missing: "jobs.json"),
        backup(day: 4, missing: "jobs.json"), backup(day: 5, isVerified: false),
        backup(day: 6, missing: "etcd.db"), backup(day: 7, missing: "iam.sql, jobs.json"))
        == ["1", "3", "5", "6"])
  }

  @Test func listShowsAgeSizePartsAndFlaws() {
    let all = [
      StoredBackup(path: "0", kind: .automatic, time: 0, bytes: 1 << 20),
      backup(day: 2, .named, missing: "etcd.db", isVerified: false), backup(day: 3),
    ]
    let lines = BackupResult(cluster: "c", all, at: 3 * 86_400_000 + 90_000).lines
    #expect(
      lines.map { $0.split(separator: " ").joined(separator: " ") } == [
        "AGE SIZE KIND DC/OS PARTS PATH", "3d 1.0 MiB automatic unreadable 0",
        "24h01m 3.0 MiB named 2.2.1 zookeeper (lacks etcd, unverified) 2",
        "1m30s 3.0 MiB scheduled 2.2.1 zookeeper 3",
      ])
  }
}
