import Foundation
import Testing

@testable import ForgeModel
@testable import ForgeNodeProtocol
@testable import ForgeTestBasics
@testable import ForgeTestHosts
@testable import ForgeTestSamples
@testable import ForgeWorkflows

@Suite(.limited(.cpu)) struct ExportDirectoryTests {
  private let scratch: Scratch
  private var path: String { scratch.file("export") }

  init() throws { scratch = try Scratch() }

  private func export(_ definitions: Definitions, force: Bool = false) throws {
    try ExportDirectory(path, force: force).write(definitions)
  }

  private func entries() throws -> [String] {
    try FileManager.default.subpathsOfDirectory(atPath: path).sorted()
  }

  @Test func exportRefusesADirectoryThatWasFilledWhileTheClusterWasRead() throws {
    let first = try ExportDirectory(path, force: false)
    try export(DefinitionSamples.definitions())
    expectError(.refused, "not empty") { try first.write(DefinitionSamples.definitions()) }
  }

  @Test func exportWritesEachDefinitionToAFileOnlyItsOwnerCanRead() throws {
    try export(DefinitionSamples.definitions())
    let names = try entries()
    #expect(
      names == [
        "apps", "apps/kafka.json", "apps/prod_web.json", "groups", "groups/prod.json",
        "groups/prod_empty.json", "jobs", "jobs/nightly.json", "jobs/once.json", "pods",
        "pods/prod_pair.json",
      ])
    for name in names + ["."] {
      let attributes = try FileManager.default.attributesOfItem(atPath: "\(path)/\(name)")
      let mode = attributes[.posixPermissions] as? Int
      let expected: Int = name.hasSuffix(".json") ? 0o600 : 0o700
      #expect(mode == expected, "\(name)")
    }
    let web = try String(contentsOfFile: path + "/apps/prod_web.json", encoding: .utf8)
    #expect(web.contains("Grüße 日本語 😀"))
  }

  @Test(arguments: [31, 32, 33, 70]) func exportWritesEveryFileOfEveryBatch(count: Int) throws {
    let apps = (0..<count).map { #"{"id":"/a\#($0)"}"# }.joined(separator: ",")
    try export(DefinitionSamples.definitions(apps: #"{"apps":[\#(apps)]}"#))
    let expected = (0..<count).map { "apps/a\($0).json" }.sorted()
    #expect(try entries().filter { $0.hasPrefix("apps/") } == expected)
  }

  @Test func failedExportLeavesNoTemporaryFile() throws {
    try FileManager.default.createDirectory(
      atPath: path + "/apps/kafka.json", withIntermediateDirectories: true)
    let error = #expect(throws: ForgeError.self) {
      try export(DefinitionSamples.definitions(), force: true)
    }
    #expect(error?.subject == path + "/apps/kafka.json")
    #expect(try entries() == ["apps", "apps/kafka.json"])
  }

  @Test func existingExportIsReplacedOnlyWithForce() throws {
    try export(DefinitionSamples.definitions())
    try Data().write(to: URL(filePath: path + "/apps/notes.txt"))
    let later = DefinitionSamples.definitions(apps: #"{"apps":[{"id":"/new"}]}"#, jobs: nil)
    let error = #expect(throws: ForgeError.self) { try export(later) }
    #expect(error?.category == .refused)
    try export(later, force: true)
    let names = try entries()
    #expect(
      names.filter { $0.hasPrefix("apps/") } == [
        "apps/kafka.json.~1~", "apps/new.json", "apps/notes.txt", "apps/prod_web.json.~1~",
      ])
    // The second export could not list the jobs, so their existing files may be the only copy and
    // must stay.
    #expect(names.contains("jobs/nightly.json"))
  }

  @Test func exportRefusesToFollowASymlinkOutOfItsDirectory() throws {
    let files = FileManager.default
    let other = scratch.file("other")
    for directory in [path, other] {
      try files.createDirectory(atPath: directory, withIntermediateDirectories: true)
    }
    try Data().write(to: URL(filePath: other + "/mine.json"))
    try files.createSymbolicLink(atPath: path + "/apps", withDestinationPath: other)
    let error = #expect(throws: ForgeError.self) {
      try export(DefinitionSamples.definitions(), force: true)
    }
    #expect(error?.category == .configuration)
    #expect(try files.contentsOfDirectory(atPath: other) == ["mine.json"])
  }
}
