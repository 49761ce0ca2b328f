import Foundation
import Testing

@testable import ForgeKeys
@testable import ForgeModel
@testable import ForgeTestBasics
@testable import ForgeTestHosts
@testable import ForgeTestSamples

@Suite(.limited(.io)) struct PrivateFileTests {
  @Test func writeUsesMode600AndReadRejectsLooserPermissions() throws {
    let scratch = try Scratch()
    try PrivateFile.write("secret".utf8, to: scratch.file("key"))
    let mode = try FileManager.default.attributesOfItem(atPath: scratch.file("key"))
    #expect(mode[.posixPermissions] as? Int == 0o600)
    #expect(try PrivateFile.read(scratch.file("key")) == Array("secret".utf8))
    #expect(try FileManager.default.contentsOfDirectory(atPath: scratch.path) == ["key"])
    try FileManager.default.setAttributes(
      [.posixPermissions: 0o640], ofItemAtPath: scratch.file("key"))
    let error = #expect(throws: ForgeError.self) { try PrivateFile.read(scratch.file("key")) }
    #expect(error?.advice.contains("chmod 600") == true)
  }

  @Test func failedWriteLeavesNoTemporaryFile() throws {
    let scratch = try Scratch()
    try FileManager.default.createDirectory(
      atPath: scratch.file("key/inside"), withIntermediateDirectories: true)
    expectError(.configuration, "a private file cannot be written") {
      try PrivateFile.write([1], to: scratch.file("key"))
    }
    expectError(.configuration, "a private file cannot be written") {
      try PrivateFile.write([1], to: scratch.file("no/key"))
    }
    #expect(try FileManager.default.contentsOfDirectory(atPath: scratch.path) == ["key"])
  }

  @Test func storedKeyPairIsGeneratedOnceAndThenReused() throws {
    let scratch = try Scratch()
    #expect(try PrivateFile.read(scratch.file("key")) == nil)
    let one = try KeyPair.stored(at: scratch.file("key"), comment: "c")
    let two = try KeyPair.stored(at: scratch.file("key"), comment: "other")
    #expect(one.publicLine == two.publicLine)
  }

  /// Two simultaneous first runs both try to create the cluster's key pair.
  @Test func concurrentCreatorsOfAStoredKeyPairAllGetTheSameKey() async throws {
    let scratch = try Scratch()
    let path = scratch.file("key")
    try PrivateFile.write("first".utf8, to: path, replacing: false)
    try PrivateFile.write("second".utf8, to: path, replacing: false)
    #expect(try PrivateFile.read(path) == Array("first".utf8))
    let other = scratch.file("other")
    let lines = try await withThrowingTaskGroup(of: String.self) { group in
      for number in 0..<40 {
        group.addTask { try KeyPair.stored(at: other, comment: "\(number)").publicLine }
      }
      return try await group.reduce(into: Set()) { $0.insert($1) }
    }
    #expect(lines.count == 1)
    #expect(
      try FileManager.default.contentsOfDirectory(atPath: scratch.path).sorted() == [
        "key", "other",
      ])
  }
}
