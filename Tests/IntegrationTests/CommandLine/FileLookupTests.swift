import Foundation
import Testing

@testable import ForgeFiles
@testable import ForgeModel
@testable import ForgePlanning
@testable import ForgeTestBasics
@testable import ForgeTestHosts
@testable import ForgeTestSandboxes

/// Tests of which files the commands read, without network access.
@Suite(.limited(.io)) struct FileLookupTests {
  @Test(.needs(.namespaces)) func execWithoutClusterFileSaysItUsesBuiltInClusterDefinition()
    async throws
  {
    try await Executable.inDirectory { tool in
      let result = try await tool.runWithoutNetwork(
        "exec", "--state-dir", "state", "--all", "--", "true")
      #expect(result.standardError.contains("using the built-in cluster dcos_gsi"))
    }
  }

  @Test(.needs(.namespaces, .xorriso)) func planRefusesPoolPathThatAnotherPoolUses() async throws {
    try await Executable.inDirectory { tool in
      #expect(try await tool.run("init").succeeded)
      try tool.writeArtifacts()
      try tool.write(
        """
        version: 1
        hypervisor: {uri: "test:///default", pool_path: /default-pool/, allow_overcommit: true}
        image: {source: image}
        dcos: {installer: {source: installer}}
        """, to: "dcosforge.yaml")
      let plan = try await tool.runWithoutNetwork("plan", "--state-dir", "state")
      #expect(plan.status == .exited(8))
      #expect(plan.standardOutput.contains("is already used by storage pool default-pool"))
      #expect(plan.standardOutput.split(separator: "\n").last?.hasPrefix("Refused") == true)
    }
  }
}
