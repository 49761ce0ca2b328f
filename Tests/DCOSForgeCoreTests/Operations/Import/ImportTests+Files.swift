import ForgeDCOS
import ForgeEvents
import ForgeGenconf
import Foundation
import Testing

@testable import DCOSForge
@testable import ForgeClusterAccess
@testable import ForgeConfiguration
@testable import ForgeEngine
@testable import ForgeFiles
@testable import ForgeHealth
@testable import ForgeModel
@testable import ForgeNodeProtocol
@testable import ForgePlanning
@testable import ForgePorts
@testable import ForgeRedaction
@testable import ForgeReporting
@testable import ForgeSupport
@testable import ForgeTestBasics
@testable import ForgeTestHosts
@testable import ForgeTestPlans
@testable import ForgeTestSamples
@testable import ForgeTestSimulated
@testable import ForgeWorkflows
@testable import ForgeWorld

extension ImportTests {
  private func reimport(
    _ found: ImportedCluster, into first: ImportedCluster, base: String,
    options: OperatorLogin = OperatorLogin(), canEdit: Bool = true
  ) throws -> Reimport {
    Reimport(
      found, into: try #require(readClusterFile(first.file.text).cluster),
      file: Array(first.file.text.utf8), genconf: GenconfFiles(first.genconf), base: base,
      options: options
    ) { canEdit ? readClusterFile(String(decoding: $0, as: UTF8.self)).cluster : nil }
  }

  @Test func changesThatAnImportCouldNotWriteAreAppliedByTheNextImport() throws {
    let first = try imported()
    var active = first.active
    active.checkPrograms["disk"] = Samples.sum
    func found() -> ImportedCluster {
      ImportedCluster(
        file: first.file, genconf: first.genconf, active: active, unreachable: [:], warnings: [])
    }
    #expect(try found().base() == first.base())
    active.record.release = "1.11.9"
    let failed = try reimport(found(), into: first, base: first.base(), canEdit: false)
    #expect(failed.changes.count == 2 && failed.files.isEmpty)
    let next = try reimport(found(), into: first, base: failed.base(after: found()))
    #expect(next.changes == failed.changes && next.kept.isEmpty)
  }

  @Test func secondImportStoresNewSSHLoginOptions() throws {
    let first = try imported()
    #expect(try reimport(first, into: first, base: first.base()).changes.isEmpty)
    var options = OperatorLogin()
    options.identityFile = "/keys/new"
    options.jumpHost = "jo@bastion.example"
    let update = try reimport(first, into: first, base: first.base(), options: options)
    #expect(update.changes.count == 1 && update.warnings.isEmpty)
    let spec = readClusterFile(String(decoding: update.clusterFile, as: UTF8.self)).cluster
    #expect(spec?.imported?.login == options)
  }

  @Test func adoptRefusesClusterThatChangedSinceTheImport() throws {
    let old = try wanted()
    let base = try imported().base()
    introduceDrift()
    let error = #expect(throws: ForgeError.self) {
      try Simulation.run(on: cluster) { cluster in
        var adopt = AdoptImported(
          old.spec, keys: keys, genconf: old.genconf, context: cluster.context(of: old.spec))
        adopt.base = base
        return try await adopt.prepare().nodes
      }.value
    }
    #expect(error?.summary == "has changed since the import" && error?.observed == Self.drift)
  }

  private func writeImport(to scratch: Scratch) throws -> ClusterSpec {
    let files = ImportedFiles(config: scratch.file("dcosforge.yaml"))
    _ = try files.write(try imported(), update: nil, earlier: nil)
    return try #require(files.earlier()).spec
  }

  /// Replaces a file with a directory, which not even root can read as a file.
  private func makeUnreadable(_ path: String) throws {
    try FileManager.default.removeItem(atPath: path)
    try FileManager.default.createDirectory(atPath: path, withIntermediateDirectories: false)
  }

  private func nodesToAdopt(readingFilesOf spec: ClusterSpec) throws -> [NodeName] {
    try Simulation.run(on: cluster) { cluster in
      try await AdoptImported(readingFilesOf: spec, keys: keys, context: cluster.context(of: spec))
        .prepare().nodes
    }.value
  }

  @Test(arguments: ["cluster.yaml", ".imported"])
  func firstAdoptIsRefusedIfItCannotCompareTheClusterWithTheImport(file: String) throws {
    let scratch = try Scratch()
    let spec = try writeImport(to: scratch)
    introduceDrift()
    try makeUnreadable(scratch.file("genconf/\(file)"))
    let error = #expect(throws: ForgeError.self) { try nodesToAdopt(readingFilesOf: spec) }
    #expect(error?.category == .refused)
    #expect(error?.observed.contains("genconf/\(file)") == true)
    try FileManager.default.removeItem(atPath: scratch.file("genconf/.imported"))
    #expect(try !nodesToAdopt(readingFilesOf: spec).isEmpty)
  }

  @Test func laterAdoptNeedsNoReadableGenconf() throws {
    let scratch = try Scratch()
    let spec = try writeImport(to: scratch)
    try adopt(spec)
    try makeUnreadable(scratch.file("genconf/cluster.yaml"))
    #expect(try nodesToAdopt(readingFilesOf: spec).isEmpty)
  }

  @Test func secondImportIsRefusedIfItCannotTellTheOperatorsEditsFromTheFirstImport() throws {
    let scratch = try Scratch()
    _ = try writeImport(to: scratch)
    try makeUnreadable(scratch.file("genconf/.imported"))
    let files = ImportedFiles(config: scratch.file("dcosforge.yaml"))
    let (found, earlier) = (try imported(), try #require(files.earlier()))
    let error = #expect(throws: ForgeError.self) {
      _ = try files.merging(found, into: earlier, options: OperatorLogin())
    }
    #expect(error?.category == .refused)
  }
}
