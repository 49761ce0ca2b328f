import Testing

@testable import ForgeModel
@testable import ForgeNodeProtocol
@testable import ForgeTestBasics
@testable import ForgeTestSamples
@testable import ForgeTestSandboxes

/// Tests of the scripts behind a drain. `lab/run drains` runs them on nodes.
@Suite(.limited(.io), .needs(.sandbox)) struct DrainScriptTests {
  private let agent = Samples.spec.nodes[4]

  @Test func onlyPortsThatListenAreReportedOpen() async throws {
    let sandbox = try InstallSandbox()
    try sandbox.node.write("var/stub/server.py", InstallSandbox.server)
    let ports = (8000..<8300).map { NodePort(agent.address, $0) }
    let result = try await sandbox.node.run(
      PortsRequest(ports).script,
      before: [8001, 8250].map { sandbox.start("http", "\(agent.address):\($0)") }.joined())
    #expect(
      try PortsRequest(ports).report(of: result, on: agent.name).open == [ports[1], ports[250]])
  }

  @Test func urlsAreAnsweredInOrderAndNoRedirectIsFollowed() async throws {
    let sandbox = try InstallSandbox()
    try sandbox.node.write("var/stub/server.py", InstallSandbox.server)
    let server = "\(agent.address):8001"
    try sandbox.answer(server, "/[1-2]", "up")
    try sandbox.answer(server, "/moved", "redirect \(server)")
    let paths = ["/[1-2]", "/moved"] + (0..<60).map { "/\($0)" }
    let urls = paths.map { "http://" + server + $0 } + ["http://\(agent.address):1/"]
    for readsBodies in [true, false] {
      let request = GetRequest(urls, readsBodies: readsBodies)
      let result = try await sandbox.node.run(request.script, before: sandbox.start("http", server))
      let answers = try request.report(of: result, on: agent.name)
      #expect(
        urls.map { answers[$0]?.http } == [200, 307] + Array(repeating: 404, count: 60) + [0])
      #expect(answers[urls[0]]?.text == (readsBodies ? "up" : ""))
    }
  }

  @Test func onlyTheTasksOfTheFrameworksThatWereAskedForLeaveTheMaster() async throws {
    let sandbox = try InstallSandbox()
    try sandbox.node.write("var/stub/server.py", InstallSandbox.server)
    let server = "\(agent.address):5050"
    try sandbox.answer(server, #"/master/api/v1?{"type":"GET_TASKS"}"#, WorkloadSamples.tasks)
    for framework in ["F", "G"] {
      let request = FrameworkTasksRequest(of: [framework], at: agent.address)
      let result = try await sandbox.node.run(request.script, before: sandbox.start("http", server))
      _ = try request.report(of: result, on: agent.name)
      #expect(result.standardOutput.contains("TASK_FAILED") == (framework == "F"))
    }
  }

  @Test func heldAgentIsStartedAgainOnlyByItsRelease() async throws {
    let node = try NodeSandbox()
    try node.link(["sync"])
    try node.unit("dcos-mesos-slave", active: "active")
    func calls(of part: MesosRepair) async throws -> [String] {
      #expect(try await node.run(part.script).succeeded)
      return try node.takeCalls().filter { $0.contains(#/ st(op|art) /#) }
    }
    let dropIn = "etc/systemd/system/dcos-mesos-slave.service.d/drained.conf"
    #expect(try await calls(of: .releaseAgent(.agent)) == [])
    #expect(try await calls(of: .holdAgent(.agent)) == ["systemctl stop dcos-mesos-slave.service"])
    #expect(node.read(dropIn)?.contains("ConditionPathExists=!/") == true)
    #expect(try await calls(of: .releaseAgent(.agent)).count == 1 && node.read(dropIn) == nil)
  }
}
