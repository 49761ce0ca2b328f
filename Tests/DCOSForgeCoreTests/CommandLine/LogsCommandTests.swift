import Foundation
import Testing

@testable import ForgeDCOS
@testable import ForgeModel
@testable import ForgeTestBasics
@testable import ForgeTestHosts

/// Tests of `logs` and its `--bundle` option.
@Suite(.limited(.io)) struct LogsCommandTests {
  @Test(arguments: [
    (["--component", "exhibitr"], "did you mean exhibitor?"),
    (["--since", "10 parsecs"], "not a valid time"),
    (["lxzk09"], "not in the cluster file"), (["-n", "0"], "-n must be at least 1"),
    (["--bundle", "x.tar.gz", "-f"], "cannot be combined with other options"),
    (["--app", "web", "--bundle", "x.tar.gz"], "cannot be combined with other options"),
    (["--app", "web", "-f"], "--app cannot be combined"),
    (["--app", "web", "--boot"], "--app cannot be combined"),
    (["--app", "web", "--since", "1m"], "--app cannot be combined"),
    (["--app", "web", "--component", "docker"], "--app cannot be combined"),
    (["--app", "web", "--role", "master"], "no selected node is an agent"),
    (["lxb001", "--component", "exhibitor"], "no selected node has that component"),
  ]) func logsRejectsInvalidArgumentsBeforeContactingNodes(_ words: [String], _ text: String)
    async throws
  {
    try await Executable.withUnreachableCluster { tool in
      let result = try await tool.run(["logs", "--state-dir", "s"] + words)
      #expect(result.status == .exited(3))
      #expect(result.standardError.contains(text), "\(result.standardError)")
      #expect(result.standardOutput.isEmpty)
    }
  }

  @Test func logsAsksTheBootstrapNodeForItsComponentsWithoutBeingTold() async throws {
    try await Executable.withUnreachableCluster { tool in
      let result = try await tool.run("logs", "--state-dir", "s", "--component", "generate")
      #expect(
        result.standardError.contains("lxcm02: the state directory"), "\(result.standardError)")
    }
  }

  @Test func logsListsValidComponentsWhenGivenAnUnknownOne() async throws {
    try await Executable.withUnreachableCluster { tool in
      let result = try await tool.run("logs", "--state-dir", "s", "--component", "nonsense")
      for name in LogSource.names + ["dcos-cosmos"] {
        #expect(result.standardError.contains(name))
      }
    }
  }

  /// The exact message shows the order, because a later write failure has a different one.
  @Test func logsRejectsUnwritableBundlePathBeforeContactingNodes() async throws {
    try await Executable.withUnreachableCluster { tool in
      let pipe = tool.directory.appending(path: "pipe").path(percentEncoded: false)
      try #require(unsafe mkfifo(pipe, 0o600) == 0)
      for (path, observed) in [
        ("missing/x", "No such file or directory"), ("pipe", "not a regular file"),
      ] {
        let result = try await tool.run("logs", "--state-dir", "s", "--bundle", path)
        #expect(result.status == .exited(3))
        #expect(
          result.standardError.contains("error: \(path): cannot be written\n  \(observed)\n"))
      }
      let names = try FileManager.default.contentsOfDirectory(atPath: tool.directory.path).sorted()
      #expect(names == ["dcosforge.yaml", "pipe"])
    }
  }
}
