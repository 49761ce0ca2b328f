import Foundation
import Testing

@testable import ForgeConfiguration
@testable import ForgeEngine
@testable import ForgeEvents
@testable import ForgeFiles
@testable import ForgeKeys
@testable import ForgeModel
@testable import ForgeNodeProtocol
@testable import ForgePlanning
@testable import ForgeTestBasics
@testable import ForgeTestHosts
@testable import ForgeTestSimulated

/// Tests of the files that earlier releases' `import`, `adopt` and `backup` wrote for a mock DC/OS
/// 2.1.3 cluster.
@Suite(.limited(.cpu)) struct StoredImportTests {
  @Test(arguments: Release.importing)
  func stateDirectoryThatAnEarlierReleaseWroteDuringImportIsReadable(_ release: Release) throws {
    let spec = try release.importedSpec()
    let scratch = try Scratch()
    let directory = try StateDirectory(root: scratch.file("state"), cluster: spec.name)
    let keys = try JSONDecoder().decode(
      [String: [String]].self, from: Data(try release.bytes("imported/keys.json")))
    try release.fill(directory, keys: keys, journal: "imported/journal.ndjson")
    let key = try directory.readKeys(for: spec).user.privateKeyFile.split(separator: "\n")
    #expect(key.dropFirst().dropLast().map(String.init) == keys["id_ed25519"])
    let history = try directory.history()
    #expect(history.gaps == [])
    #expect(history.runs.map { $0.records.map(\.step.id.kind) } == [[.adopt, .adopt]])
  }

  @Test(arguments: Release.importing)
  func backupFromAnEarlierReleaseIsVerifiedAndRead(_ release: Release) async throws {
    let archive = try await BackupArchive.read(release.url("backup.tar.gz").path)
    #expect(archive.clusterID == (try release.importedSpec().imported?.clusterID))
    #expect(archive.release == "2.1.3" && archive.created != nil)
    #expect(archive.stores == [.zooKeeper, .users, .etcd])
    let empty = Definitions(
      apps: Array(#"{"apps":[]}"#.utf8), pods: Array("[]".utf8), groups: nil,
      jobs: Array("[]".utf8))
    #expect(
      empty.differences(from: archive.definitions) == [
        "app /web: restored", "job nightly: restored",
      ])
  }
}
