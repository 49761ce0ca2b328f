import Testing

@testable import ForgeModel
@testable import ForgeNodeProtocol
@testable import ForgeTestBasics
@testable import ForgeTestSamples
@testable import ForgeTestSandboxes

/// Tests of the scripts behind a drain and `restart --run`. `lab/run drains` runs them on nodes.
@Suite(.limited(.io), .needs(.sandbox)) struct DrainScriptTests {
  private let agent = Samples.spec.nodes[4]

  private func run(_ line: String, in sandbox: InstallSandbox) async throws -> ScriptReport {
    let task = NodeTask.runCommand(OperatorCommandLine(line, on: agent, of: Samples.spec))
    return try ScriptReport(await sandbox.node.run(task.script), on: agent.name)
  }

  @Test func commandRunsEachTimeAsItWasTypedAndStaysOutOfTheJournal() async throws {
    let sandbox = try InstallSandbox()
    let line = #"echo "$DCOSFORGE_NODE" 'a  $b' | tee -a /var/stub/runs # a comment"#
    for _ in 1...2 { #expect(try await run(line, in: sandbox).state == .succeeded) }
    #expect(sandbox.runs == ["lxb001 a  $b", "lxb001 a  $b"])
    #expect(sandbox.node.read("var/stub/journal") == "")
    #expect(sandbox.node.read("var/lib/dcosforge/dcosforge-command.sh") == nil)
  }

  @Test func dockerIsLockedBeforeTheCommandRuns() async throws {
    let sandbox = try InstallSandbox()
    try sandbox.node.link(["dd"])
    try sandbox.node.program("usr/local/sbin/rpm", "[ $2 = docker-ce ]")
    try sandbox.node.write("etc/yum.conf", "[main]\n")
    #expect(try await run("cat /etc/yum.conf", in: sandbox).output.contains("exclude=docker-ce*"))
  }

  @Test func commandThatFailsReportsItsStatusAndOutput() async throws {
    let report = try await run("echo no space left >&2; exit 3", in: InstallSandbox())
    let error = try #require(report.failure(ofOption: "--run", on: agent.name))
    #expect(error.description.contains("no space left") && error.description.contains("3"))
  }

  @Test func onlyPortsThatListenAreReportedOpen() async throws {
    let sandbox = try InstallSandbox()
    try sandbox.node.write("var/stub/server.py", InstallSandbox.server)
    let ports = (8000..<8300).map { NodePort(agent.address, $0) }
    let result = try await sandbox.node.run(
      NodeTask.probePorts(ports).script,
      before: [8001, 8250].map { sandbox.start("http", "\(agent.address):\($0)") }.joined())
    #expect(try PortsReport(result, asked: ports, on: agent.name).open == [ports[1], ports[250]])
  }

  @Test func heldAgentIsStartedAgainOnlyByItsRelease() async throws {
    let node = try NodeSandbox()
    try node.link(["sync"])
    try node.unit("dcos-mesos-slave", active: "active")
    func calls(of part: MesosRepair) async throws -> [String] {
      #expect(try await node.run(NodeTask.repairMesos(part).script).succeeded)
      return try node.takeCalls().filter { $0.contains(#/ st(op|art) /#) }
    }
    let dropIn = "etc/systemd/system/dcos-mesos-slave.service.d/drained.conf"
    #expect(try await calls(of: .releaseAgent(.agent)) == [])
    #expect(try await calls(of: .holdAgent(.agent)) == ["systemctl stop dcos-mesos-slave.service"])
    #expect(node.read(dropIn)?.contains("ConditionPathExists=!/") == true)
    #expect(try await calls(of: .releaseAgent(.agent)).count == 1 && node.read(dropIn) == nil)
  }
}
