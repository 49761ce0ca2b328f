import Foundation
import Testing

@testable import DCOSForge
@testable import ForgeConfiguration
@testable import ForgeGenconf
@testable import ForgeModel
@testable import ForgeNodeProtocol
@testable import ForgeTestBasics
@testable import ForgeTestHosts
@testable import ForgeWorkflows

/// Tests of the files that `import` writes.
@Suite(.limited(.cpu)) struct ImportedFilesTests {
  private func cluster(hasCheckDirectory: Bool) throws -> ImportedCluster {
    var active = ActiveConfiguration()
    active.files = ["config": Array("cluster_name: x\n".utf8), "detect_ip": [0x0A]]
    active.hasCheckDirectory = hasCheckDirectory
    let file = ImportedClusterFile(
      title: "x", ImportedSpec(clusterID: "a", bootstrapURL: nil), version: .default, docker: "",
      nodes: [])
    return ImportedCluster(
      file: file, genconf: try RecoveredGenconf(active.files, of: ""), active: active,
      unreachable: [:], warnings: [])
  }

  @Test func importCreatesAndRemovesEmptyCheckBinsDirectoryWithoutRewritingOtherFiles() throws {
    let scratch = try Scratch()
    let files = ImportedFiles(config: scratch.file("dcosforge.yaml"))
    for exists in [true, false] {
      let result = try files.write(cluster(hasCheckDirectory: exists), update: nil, earlier: nil)
      #expect(FileManager.default.fileExists(atPath: scratch.file("genconf/check_bins")) == exists)
      #expect(result.paths.count == 3 && result.changed == (exists ? result.paths : []))
    }
  }
}
