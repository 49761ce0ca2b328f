import Testing

@testable import ForgeDCOS
@testable import ForgeHealth
@testable import ForgeModel
@testable import ForgeNodeProtocol
@testable import ForgePlanning
@testable import ForgeReporting
@testable import ForgeSupport
@testable import ForgeTestBasics
@testable import ForgeTestHosts
@testable import ForgeTestPlans
@testable import ForgeTestSamples
@testable import ForgeTestSandboxes

/// Tests of the scripts that query a master, with responses that exceed the size limit.
@Suite(.limited(.io), .needs(.sandbox)) struct ReadScriptTests {
  private let sandbox: InstallSandbox
  private let master = Samples.spec.nodes(.master)[0]

  init() throws {
    sandbox = try InstallSandbox()
    try sandbox.node.write("var/stub/server.py", InstallSandbox.server)
  }

  @Test(.enabled(if: TestSize.isLarge, "64 MB of input: make test-long"))
  func appsAreStillExportedWhenJobDefinitionsExceedResponseSizeLimit() async throws {
    let result = try await sandbox.readWorkloads(
      apps: DefinitionSamples.apps + String(repeating: " ", count: Definitions.byteLimit - 10_000),
      jobs: DefinitionSamples.jobs + String(repeating: " ", count: 10_000))
    let size = result.standardOutput.utf8.count
    #expect(size < QueryRequest<Definitions>(at: master.address).outputLimit)
    let definitions = try Definitions(result, on: master)
    #expect(definitions.all == DefinitionSamples.definitions(jobs: nil).all)
    #expect(definitions.failures[.job]?.contains("exceed the limit of 64 MB") == true)
    #expect(
      !ExportResult(Samples.spec, definitions, directory: "").lines.contains {
        $0.hasPrefix("No exported")
      })
  }
}
