import Foundation
import Testing

@testable import ForgeDCOS
@testable import ForgeModel
@testable import ForgeTestBasics
@testable import ForgeTestHosts
@testable import ForgeTestSamples
@testable import ForgeTestSandboxes

/// Tests of `logs` and diagnostic bundles, without network access.
@Suite(.limited(.io)) struct LogsCommandTests {
  @Test(.needs(.isolatedState))
  func logsReportsUnreachableNodesAndExitsWith5() async throws {
    try await Executable.withUnreachableCluster { tool in
      // Running `destroy` creates the cluster's keys as a side effect.
      _ = try await tool.run(
        "destroy", "--state-dir", "s", "-c", "-",
        input: "{version: 1, cluster: north, hypervisor: {uri: 'test:///default'}}")
      let result = try await tool.runWithoutNetwork("logs", "--state-dir", "s", "lxzk0[1-2]")
      #expect(result.status == .exited(5))
      #expect(result.standardError.hasPrefix("error: lxzk0[1-2]: cannot connect to ADDRESS:22\n"))
    }
  }

  private func archive(_ path: String, in tool: Executable) async throws -> String {
    let words = ["/usr/bin/tar", "-xzOf", tool.directory.appending(path: path).path()]
    return try await LocalProgram.run(words).standardOutput
  }

  @Test(.needs(.isolatedState))
  func diagnosticBundleIsCreatedAndRedactedEvenIfNothingIsReachable() async throws {
    try await Executable.withUnreachableCluster { tool in
      try tool.write(
        SampleFiles.unreachableCluster + "# password: hunter2\n# http://h/i?sig=hunter3\n",
        to: "dcosforge.yaml")
      let result = try await tool.runWithoutNetwork(
        "logs", "--state-dir", "s", "--bundle", "e.tar.gz")
      #expect(result.succeeded, "\(result.standardError)")
      #expect(
        result.standardOutput.hasPrefix("e.tar.gz: 2 files, 9 items missing or incomplete"))
      let text = try await archive("e.tar.gz", in: tool)
      #expect(text.contains("nodes/lxzk01/") && text.contains("hypervisor/"))
      #expect(text.contains("cluster: north") && !text.contains("hunter"))
    }
  }

  @Test(.needs(.namespaces))
  func creatingDiagnosticBundleFailsCleanlyWhenTMPDIRIsNotADirectory() async throws {
    try await Executable.withUnreachableCluster { tool in
      let words = ["/usr/bin/env", "TMPDIR=\(tool.directory.path)/dcosforge.yaml", Executable.path]
      let result = try await LocalProgram.run(
        LocalScript.root + ["/usr/bin/unshare", "--net"] + words
          + ["logs", "--state-dir", "s", "--bundle", "e.tar.gz"], directory: tool.directory.path)
      #expect(result.status == .exited(3))
      #expect(result.standardError.contains("\n  Not a directory\n"), "\(result.standardError)")
      #expect(!result.standardError.contains("NSCocoa"))
      let names = try FileManager.default.contentsOfDirectory(atPath: tool.directory.path).sorted()
      #expect(names == ["dcosforge.yaml"])
    }
  }

  @Test(.needs(.isolatedState))
  func upSavesDiagnosticBundleAfterHypervisorErrorButNotAfterInputError() async throws {
    try await Executable.withUnreachableCluster { tool in
      try FileManager.default.createDirectory(
        at: tool.directory.appending(path: "g"), withIntermediateDirectories: true)
      try tool.write(
        "resolvers: [10.1.1.1]\noauth_enabled: 'false'\ntelemetry_enabled: 'false'\n",
        to: "g/config.yaml")
      try tool.write("#!/bin/sh\necho 10.1.1.49\n", to: "g/ip-detect")
      try tool.write(
        SampleFiles.unreachableCluster.replacingOccurrences(of: "nowhere/at/all", with: "default"),
        to: "here.yaml")
      let unfinished = try await tool.runWithoutNetwork("up", "-c", "here.yaml", "--state-dir", "s")
      #expect(unfinished.status == .exited(3))
      #expect(!unfinished.standardError.contains("Evidence"))
      try tool.writeArtifacts()
      let result = try await tool.runWithoutNetwork("up", "--state-dir", "s")
      #expect(result.status == .exited(4), "\(result.standardError)")
      let names = try FileManager.default.contentsOfDirectory(
        atPath: tool.directory.appending(path: "s/north/evidence").path())
      #expect(names.count == 1)
      let name = try #require(names.first)
      #expect(result.standardError.contains("Evidence: s/north/evidence/\(name)\n"))
      let text = try await archive("s/north/evidence/\(name)", in: tool)
      #expect(text.contains("Reason: dcosforge up exited with code 4"))
    }
  }
}
