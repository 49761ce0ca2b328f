import FoundationEssentials
import Testing

@testable import ForgeFiles
@testable import ForgeNodeProtocol
@testable import ForgeTestBasics
@testable import ForgeTestHosts

/// Tests that backup verification accepts the records and pages that real servers write. ZooKeeper
/// 3.4.14 wrote each type of transaction, failed and empty multis, null data and ACLs. etcd 3.4.23
/// wrote two levels of branches, overflow pages, free pages and inline buckets.
@Suite(.limited(.io)) struct DatabaseFormatTests {
  private let scratch: Scratch

  init() async throws {
    scratch = try Scratch()
    let recorded = ProjectTree.root + "/Tests/DCOSForgeCoreTests/NodeProtocol/Recorded/backup"
    _ = try await LocalProgram.run(
      ["/bin/tar", "-xzf", recorded + "/formats.tar.gz", "--no-same-owner"], directory: scratch.path
    )
  }

  private func pieces(of name: String, size: Int) throws -> [ArraySlice<UInt8>] {
    let bytes = [UInt8](try Data(contentsOf: URL(filePath: scratch.file(name))))
    return stride(from: 0, to: bytes.count, by: size).map { bytes[$0...].prefix(size) }
  }

  @Test(arguments: [61, 65536]) func realZooKeeperDataVerifiesAsIntactInAnyChunkSize(size: Int)
    throws
  {
    var data = ZooKeeperData()
    let files: [String: ZooKeeperData.File] = ["snapshot.c": .snapshot(12), "log.1": .log(1)]
    for (name, file) in files {
      let all = try pieces(of: name, size: size)
      for index in all.indices { data.read(all[index], of: file, isLast: index == all.count - 1) }
    }
    #expect(data.integrity == .intact)
  }

  @Test(arguments: [1000, 65536]) func realEtcdSnapshotVerifiesAsIntactInAnyChunkSize(size: Int)
    throws
  {
    let snapshot = EtcdSnapshot()
    for piece in try pieces(of: "etcd.db", size: size) { snapshot.read(piece) }
    #expect(snapshot.integrity == .intact)
  }

  /// The pages of this real snapshot are a bucket's root, an inner branch, a leaf, and a leaf below
  /// a branch that overflows.
  @Test(arguments: [167, 161, 132, 169]) func zeroedPageInEtcdSnapshotIsReportedAsInvalid(page: Int)
    throws
  {
    var all = try pieces(of: "etcd.db", size: 4096)
    all[page] = ArraySlice(repeating: 0, count: 4096)
    var pages = BoltPages()
    for piece in all { pages.read(piece) }
    #expect(pages.fault == "page \(page) is invalid")
  }
}
