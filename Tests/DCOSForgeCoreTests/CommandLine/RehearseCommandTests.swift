import Testing

@testable import ForgeModel
@testable import ForgeTestBasics
@testable import ForgeTestHosts

/// Tests of the exit codes and output of `rehearse`.
@Suite(.limited(.io)) struct RehearseCommandTests {
  @Test func rehearseFailsWhenKillPointIsBeyondTheEndOfTheRun() async throws {
    try await Executable.inDirectory { tool in
      let killed = try await tool.run("rehearse", "--kill-at", "20")
      #expect(killed.status == .exited(0), "\(killed.standardError)")
      let dropped = try await tool.run("rehearse", "--kill-at", "5000")
      #expect(dropped.status == .exited(3))
      #expect(dropped.standardError.contains("--kill-at 5000: nothing was killed"))
      #expect(dropped.standardError.contains("use a number from 1 to "))
    }
  }

  @Test func rehearseWarnsAboutInvalidGenconfAndIgnoresIt() async throws {
    try await Executable.inDirectory { tool in
      #expect(try await tool.run("init").succeeded)
      try tool.write("master_discovery: nonsense\n", to: "genconf/cluster.yaml")
      let run = try await tool.run("rehearse")
      #expect(run.succeeded && run.standardError.contains("ignores genconf/"))
    }
  }

  @Test func rehearsedUpgradeFailureNamesTheFailedMaster() async throws {
    try await Executable.inDirectory { tool in
      let run = try await tool.run(
        "rehearse", "--from", "1.11.0", "--fault", "upgrade-fails=lxzk02")
      #expect(run.standardOutput.contains("\nupgrade-masters on lxzk02: "))
    }
  }

  @Test func sameFailureOnSeveralNodesIsPrintedOnceInLiveProgressAndOnceInSummary() async throws {
    try await Executable.inDirectory { tool in
      let faults = (1...3).map { "--fault cloud-init-fails=lxzk0\($0)" }.joined(separator: " ")
      let script = "stty cols 100 rows 40; dcosforge rehearse --watch \(faults)"
      let shown = try await tool.runScriptWithToolOnPath(in: "script -qec '\(script)' /dev/null")
        .standardOutput
      #expect(shown.ranges(of: "known fault: ").count == 2, "\(shown)")
      #expect(shown.ranges(of: "] FAILED: same as on lxzk0").count == 1)
      #expect(shown.contains("reachable lxzk0[1-3]: "))
    }
  }

  @Test func rehearseReportIsLabeledAsASimulation() async throws {
    try await Executable.inDirectory { tool in
      #expect(try await tool.run("rehearse", "--report", "page.html").succeeded)
      let page = try tool.read("page.html")
      #expect(page.contains("<title>Simulation: ") && page.contains("<strong>Simulation.</strong>"))
    }
  }
}
