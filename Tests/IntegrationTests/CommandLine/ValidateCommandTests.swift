import Foundation
import Testing

@testable import ForgeKeys
@testable import ForgeModel
@testable import ForgeTestBasics
@testable import ForgeTestHosts
@testable import ForgeTestSamples
@testable import ForgeTestSandboxes

/// Tests of `plan` on a valid configuration, without network access.
@Suite(.limited(.io)) struct ValidateCommandTests {
  /// The exit code must show that the plan lacks the steps that an unreachable node needs.
  @Test(.needs(.namespaces)) func planListsUnreachableNodesAndExitsWith5() async throws {
    try await Executable.withGenconf(SampleFiles.shortConfig) { tool in
      try tool.writeArtifacts()
      let key = HostKey.line(of: try KeyPair.generate(comment: "").publicKey)
      let nodes = [("boot", "bootstrap", 8), ("one", "master", 49), ("two", "agent", 13)].map {
        "  - {names: \($0), role: \($1), address: 10.1.1.\($2), existing: {host_key: \(key)}}\n"
      }
      try tool.write(
        """
        version: 1
        cluster: north
        hypervisor: {uri: "test:///default"}
        network: {name: br0, mode: bridge, cidr: 10.1.1.0/24}
        image: {source: image}
        dcos: {genconf: g, installer: {source: installer}}
        nodes:

        """ + nodes.joined(), to: "dcosforge.yaml")
      let result = try await tool.runWithoutNetwork("plan", "--state-dir", "state")
      #expect(result.status == .exited(ExitStatus.unreachable.rawValue), "\(result)")
      #expect(result.standardOutput.contains("Unreachable: boot, one, two."), "\(result)")
    }
  }
}
