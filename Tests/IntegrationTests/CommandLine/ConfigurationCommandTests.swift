import Foundation
import Testing

@testable import DCOSForge
@testable import ForgeConfiguration
@testable import ForgeModel
@testable import ForgeTestBasics
@testable import ForgeTestHosts
@testable import ForgeTestSamples
@testable import ForgeTestSandboxes

/// Tests of the files that `init` writes, without network access.
@Suite(.limited(.io)) struct ConfigurationCommandTests {
  /// `plan` may complain only about what the user must supply: hypervisor, image and installer.
  @Test(.needs(.isolatedState, .curl))
  func initWritesValidFilesAndPlanReportsOnlyMissingHypervisorAndDownloads() async throws {
    try await Executable.inDirectory { tool in
      #expect(try await tool.run("init", "-c", "dcosforge.yaml").succeeded)
      let program = tool.directory.appending(path: "genconf/ip-detect").path(percentEncoded: false)
      #expect(FileManager.default.isExecutableFile(atPath: program))
      #expect(try await tool.run("validate", "--strict").succeeded)
      let offline = try await tool.runWithoutNetwork("plan", "--state-dir", "state")
      #expect(offline.status == .exited(4))
      #expect(!offline.standardError.contains("download"), "\(offline.standardError)")
      let file = try String(
        contentsOf: tool.directory.appending(path: "dcosforge.yaml"), encoding: .utf8)
      try tool.write(
        file.replacing("qemu:///system", with: "test:///default"), to: "dcosforge.yaml")
      let plan = try await tool.runWithoutNetwork("plan", "--state-dir", "state")
      #expect(plan.status == .exited(3))
      #expect(plan.standardError.contains("CentOS-7-x86_64-GenericCloud"))
      #expect(plan.standardError.contains("down downloads.dcos.io; put a copy at /"))
      #expect(plan.standardError.contains("images/node.qcow2"), "\(plan.standardError)")
      #expect(plan.standardError.contains("dcos_generate_config.sh"))
      #expect(!plan.standardError.contains("genconf"))
    }
  }
}
