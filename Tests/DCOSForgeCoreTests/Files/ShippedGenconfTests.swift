import Foundation
import Testing

@testable import ForgeFiles
@testable import ForgeGenconf
@testable import ForgeModel
@testable import ForgeTestBasics
@testable import ForgeTestSamples

/// Tests of the `genconf` directory that ships with dcosforge.
@Suite(.limited(.cpu)) struct ShippedGenconfTests {
  static let directory = URL(fileURLWithPath: ProjectTree.root + "/genconf")

  @Test func shippedConfigIsASCIIAndMatchesTheSampleCluster() throws {
    let bytes = Array(try Data(contentsOf: Self.directory.appendingPathComponent("cluster.yaml")))
    // The installer's Docker image has no locale, so any non-ASCII byte crashes it, even in a
    // comment.
    #expect(bytes.allSatisfy { $0 < 0x80 })
    let text = String(decoding: bytes, as: UTF8.self)
    for node in Samples.spec.nodes(.master) { #expect(text.contains("- \(node.address)\n")) }
    #expect(text.contains("bootstrap_url: \(Samples.spec.bootstrapURL)\n"))
    #expect(text.contains("resolvers:\n  - \(Samples.spec.network.gateway)\n"))
  }

  @Test func everySupportedDCOSVersionAcceptsTheShippedConfigWithoutFindings() throws {
    let contents = try GenconfDirectory(path: Self.directory.path).contents()
    for version in Self.releases {
      let evaluated = EvaluatedGenconf(
        config: contents.config, file: contents.configPath, contents: contents.asInstallerSees,
        version: version)
      #expect(evaluated.evaluation.verdict == .accepted, "\(version)")
      #expect(evaluated.evaluation.findings.isEmpty, "\(version): \(evaluated.evaluation.findings)")
    }
  }

  private static let releases: [DCOSVersion] =
    (0...13).map { DCOSVersion(1, 11, $0) } + (0...5).map { DCOSVersion(1, 12, $0) }
    + (0...9).map { DCOSVersion(1, 13, $0) } + (0...6).map { DCOSVersion(2, 0, $0) }
    + (0...2).map { DCOSVersion(2, 1, $0) } + (0...1).map { DCOSVersion(2, 2, $0) }

  @Test func shippedIPDetectUsesTheRouteToTheFirstMaster() throws {
    let text = try String(
      contentsOf: Self.directory.appendingPathComponent("ip-detect"), encoding: .utf8)
    let first = try #require(Samples.spec.nodes(.master).first)
    #expect(text.contains("\npeer=\(first.address)\n"))
  }
}
