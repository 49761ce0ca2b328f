import Testing

@testable import ForgeModel
@testable import ForgeNodeProtocol
@testable import ForgeTestBasics
@testable import ForgeTestSamples
@testable import ForgeTestSandboxes

/// Tests of the script behind `restart --run` and `--check`.
@Suite(.limited(.io), .needs(.sandbox)) struct RunOnceScriptTests {
  private static let count = "echo ran >>/var/stub/runs\n"
  private let agent = Samples.spec.nodes[4]
  private let sandbox: InstallSandbox

  init() throws { sandbox = try InstallSandbox() }

  private func run(_ task: any NodeTask, before: String = "") async throws -> ScriptReport {
    try ScriptReport(await sandbox.node.run(task.script, before: before), on: agent.name)
  }

  /// Returns shell code that leaves a command running, which does not end by itself.
  private func hanging() throws -> String {
    try sandbox.node.write(
      "var/stub/first", Samples.command(Self.count + "exec sleep 9999", patience: 1).script)
    return """
      bash /var/stub/first </dev/null >/var/stub/said 2>&1
      for i in {1..3000}; do [ -s /var/stub/runs ] && break; sleep 0.1; done
      """
  }

  @Test func commandRunsAsItWasTypedAndStaysOutOfTheJournal() async throws {
    let line = #"echo "$DCOSFORGE_NODE" 'a  $b' | tee -a /var/stub/runs # a comment"#
    let report = try await run(Samples.command(line))
    #expect(report.state == .succeeded && !report.hasBooted && sandbox.runs == ["lxb001 a  $b"])
    #expect(sandbox.node.read("var/stub/journal") == "")
    #expect(sandbox.node.read("var/lib/dcosforge/dcosforge-command.sh") == nil)
  }

  /// systemd-run 219 returns before the unit is active. Here it starts at the third look.
  @Test func commandWhoseStartIsQueuedIsWaitedFor() async throws {
    let node = sandbox.node
    for name in ["systemd-run", "systemctl"] {
      try node.program("var/stub/" + name, try #require(node.read("usr/local/sbin/" + name)))
    }
    try node.program("usr/local/sbin/systemd-run", #"printf '%s\0' "$@" >/var/stub/job"#)
    try node.program(
      "usr/local/sbin/systemctl",
      """
      if [ $1 = is-active ] && [ -e /var/stub/job ]; then
        [ -e /var/stub/second ] && xargs -0 /var/stub/systemd-run </var/stub/job && rm /var/stub/job
        [ -e /var/stub/first ] && : >/var/stub/second
        : >/var/stub/first
      fi
      exec /var/stub/systemctl "$@"
      """)
    #expect(try await run(Samples.command(Self.count)).state == .succeeded)
    #expect(sandbox.runs.count == 1)
  }

  @Test func dockerIsLockedBeforeTheCommandRuns() async throws {
    try sandbox.node.program("usr/local/sbin/rpm", "[ $2 = docker-ce ]")
    try sandbox.node.write("etc/yum.conf", "[main]\n")
    let report = try await run(Samples.command("cat /etc/yum.conf"))
    #expect(report.output.contains("exclude=docker-ce*"))
  }

  @Test func commandThatHasSucceededRunsAgainOnlyUnderAnotherID() async throws {
    for (id, run, state) in [
      ("a", 1, ScriptReport.State.succeeded), ("a", 1, .succeeded), ("a", 2, .current),
      ("b", 2, .succeeded),
    ] {
      #expect(
        try await self.run(Samples.command(Self.count, id: id, run: Int64(run))).state == state)
    }
    #expect(sandbox.runs.count == 2)
  }

  @Test func commandThatHasFailedRunsAgainOnlyInAnotherRun() async throws {
    for number: Int64 in [1, 1, 2] {
      let task = Samples.command(Self.count + "echo no space left >&2; exit 3", run: number)
      let error = try #require(try await run(task).failure(of: .command, on: agent.name))
      #expect(error.summary.hasSuffix("status 3") && error.observed == "no space left")
      #expect(sandbox.runs.count == Int(number))
    }
  }

  @Test func commandThatStillRunsIsReportedAndKeepsAnotherFromStarting() async throws {
    let other = try await run(Samples.command(Self.count, id: "b", run: 2), before: hanging())
    #expect(other.state == .busy && sandbox.runs.count == 1)
    #expect(sandbox.node.read("var/stub/said")?.contains(#""state":"running""#) == true)
  }

  @Test func listAndHealthReportNameACommandOnlyWhileItRuns() async throws {
    let health = HealthRequest(role: .bootstrap, address: agent.address)
    let script = "(\n\(ProgramsRequest().script)\n)\n\(health.script)"
    let program = OperatorProgram(.command, id: "a")
    for (before, expected) in [(try hanging(), [program, program]), ("", [])] {
      let output = try await sandbox.node.run(script, before: before).standardOutput
      #expect(OperatorProgram.running(in: NodeReport(reading: output)) == expected)
    }
  }

  /// systemd sends SIGTERM to all of a unit's processes, whatever the reason for stopping it.
  @Test(arguments: [("reboot", ScriptReport.State.succeeded), ("poweroff", .failed)])
  func onlyARebootCountsAsTheEndOfACommand(target: String, state: ScriptReport.State) async throws {
    let stub = try #require(sandbox.node.read("usr/local/sbin/systemctl"))
    try sandbox.node.program(
      "usr/local/sbin/systemctl", "[ $1 != list-jobs ] || exec cat /run/jobs\n" + stub)
    let jobs = "printf '1 %s.target start waiting\\n' \(target) shutdown >/run/jobs\n"
    let task = Samples.command(Self.count + jobs + "kill -TERM 0; sleep 9999")
    #expect(try await run(task).state == .stopping)
    let report = try await run(task, before: "rm /run/jobs /run/dcosforge-*")
    #expect(report.state == state && report.hasBooted && sandbox.runs.count == 1)
  }
}
