import Foundation
import Testing

@testable import ForgeFiles
@testable import ForgeModel
@testable import ForgeSupport
@testable import ForgeTestBasics
@testable import ForgeTestHosts
@testable import ForgeTestSamples

@Suite struct LocalFileTests {
  private func warnings(_ body: () throws -> Void) rethrows -> [String] {
    let all = Locked<[String]>([])
    let warn = LocalFile.Receiver { text in all.withLock { $0.append(text) } }
    try LocalFile.$warn.withValue(warn, operation: body)
    return all.withLock { $0 }
  }

  @Test func modeOtherThanTheWantedOneIsReportedAsItIs() throws {
    let scratch = try Scratch()
    let path = scratch.file("archive")
    #expect(try warnings { try AtomicFile(at: path).finish(mode: 0o600) } == [])
    #expect(LocalFile.mode(of: path) == "0600")
    try FileManager.default.setAttributes([.posixPermissions: 0o755], ofItemAtPath: path)
    #expect(warnings { LocalFile.check(path, hasMode: 0o600) }.first?.contains("mode 0755") == true)
  }

  /// Like some shares, `/proc` refuses to flush.
  @Test func fileSystemThatCannotFlushIsAWarning() throws {
    let said = try warnings { try LocalFile.flushEntry(of: "/proc/version") }
    #expect(said.first?.contains("/proc cannot be flushed") == true)
  }

  @Test func newFileDoesNotReplaceOneThatHasAppearedMeanwhile() throws {
    let scratch = try Scratch()
    let path = scratch.file("archive")
    let file = try AtomicFile(at: path, replacing: false)
    try Data("other".utf8).write(to: URL(filePath: path))
    expectError(.refused, "already exists") { try file.finish(mode: 0o600) }
    #expect(FileManager.default.contents(atPath: path) == Data("other".utf8))
  }

  @Test func onlyTemporaryFilesThatNobodyWritesAreRemoved() throws {
    let scratch = try Scratch()
    let file = try AtomicFile(at: scratch.file("new"), replacing: false)
    for name in [".old.dcosforge-0A1B2C3D", ".old.dcosforge-my-notes", "a.dcosforge-0A1B2C3D"] {
      try Data().write(to: URL(filePath: scratch.file(name)))
    }
    AtomicFile.removeLeftovers(in: scratch.path)
    try file.finish(mode: 0o600)
    #expect(
      try FileManager.default.contentsOfDirectory(atPath: scratch.path).sorted() == [
        ".old.dcosforge-my-notes", "a.dcosforge-0A1B2C3D", "new",
      ])
  }

  @Test func backupsMayBeALinkToAnotherDisk() throws {
    let scratch = try Scratch()
    let state = try StateDirectory(root: scratch.file("state"), cluster: "c")
    for path in [state.path, scratch.file("disk")] {
      try FileManager.default.createDirectory(
        atPath: path, withIntermediateDirectories: true, attributes: [.posixPermissions: 0o700])
    }
    try FileManager.default.createSymbolicLink(
      atPath: state.path + "/backups", withDestinationPath: scratch.file("disk"))
    #expect(try BackupCatalog(state).newPath(at: 0).hasSuffix("/disk/1970-01-01T000000Z.tar.gz"))
  }
}
