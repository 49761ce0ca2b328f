import Foundation
import Testing

@testable import ForgeModel
@testable import ForgeState
@testable import ForgeSupport
@testable import ForgeTestBasics
@testable import ForgeTestHosts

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
}
