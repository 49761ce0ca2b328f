import ForgeModel
import FoundationEssentials
import Testing

@testable import ForgeConfiguration
@testable import ForgeSupport
@testable import ForgeTestBasics
@testable import ForgeTestHosts
@testable import ForgeTestSamples
@testable import ForgeTestSandboxes

/// Tests of the cluster file's JSON Schema with an independent validator.
@Suite(.limited(.cpu)) struct ClusterFileSchemaTests {
  @Test(.needs(.pythonJSONSchema))
  func pythonValidatorAcceptsValidAndRejectsInvalidClusterFiles() async throws {
    let schema = try ClusterFileSchema.value.prettyJSON()
    let everything = try #require(readClusterFile(SampleFiles.fullCluster).settings)
      .prettyJSON()
    let verdicts = try await PythonValidator.evaluate(
      SampleFiles.schemaCases.map(\.text) + [everything], by: schema)
    #expect(verdicts == SampleFiles.schemaCases.map(\.isGood) + [true])
  }
}
