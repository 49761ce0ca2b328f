import Testing

@testable import ForgeModel
@testable import ForgeNodeProtocol
@testable import ForgeTestBasics
@testable import ForgeTestSandboxes

/// Tests of the script that repairs Mesos's state, which `lab/run advice` runs on real Mesos.
@Suite(.limited(.io), .needs(.sandbox)) struct MesosRepairScriptTests {
  private let node: NodeSandbox

  init() throws {
    node = try NodeSandbox()
    try node.link(["gzip", "readlink", "sync", "tar", "wc"])
    try node.program("usr/local/sbin/systemctl", "echo \"$*\" >>/var/calls")
    try node.write("opt/mesosphere/etc/mesos-master", "MESOS_WORK_DIR=/data")
  }

  private func run(_ repair: MesosRepair) async throws -> CommandResult {
    try await node.run(repair.script)
  }

  @Test(arguments: ["", "its own entries"])
  func copiedReplicatedLogIsInstalledOnlyIfMastersOwnLogIsEmpty(content: String) async throws {
    let log = "data/replicated_log/000003.log"
    try node.write(log, "entries")
    #expect(try await run(.packLog).succeeded)
    try node.write(log, content)
    #expect(try await run(.installLog).succeeded)
    #expect(node.read(log) == (content.isEmpty ? "entries" : content))
    let calls = "stop dcos-mesos-master.service\nstart --no-block dcos-mesos-master.service\n"
    #expect(node.read("var/calls") == calls + calls)
  }

  @Test func overlayNetworkLogOutsideWorkDirectoryIsCopiedWithReplicatedLog() async throws {
    let logs = ["data/", "var/lib/dcos/mesos/master/overlay_"].map { $0 + "replicated_log/3.log" }
    for log in logs { try node.write(log, log) }
    #expect(try await run(.packLog).succeeded)
    for log in logs { try node.write(log, "") }
    #expect(try await run(.installLog).succeeded)
    for log in logs { #expect(node.read(log) == log) }
  }

  @Test func packingReplicatedLogForAnotherMasterIsRefusedIfLogIsEmpty() async throws {
    try node.write("data/replicated_log/000003.log", "")
    #expect(try await run(.packLog).standardError.contains("no replica on disk"))
    #expect(node.read("var/calls") == nil)
  }

  @Test func resettingAgentIsRefusedWhileContainersAreRunning() async throws {
    try node.program("usr/local/sbin/docker", "echo 0123abcd")
    #expect(try await run(.resetAgent(.agent)).standardError.contains("tasks are running"))
  }

  /// `timeout` exits with 124.
  @Test(arguments: [(124, true, true), (1, true, true), (1, false, false), (0, true, false)])
  func agentCountsAsRunningTasksIfDockerRunsButCannotListThem(
    status: Int, isDockerActive: Bool, isRefused: Bool
  ) async throws {
    try node.program("usr/local/sbin/docker", "exit \(status)")
    try node.program("usr/local/sbin/systemctl", "[[ $* != *docker* ]] || \(isDockerActive)")
    #expect(try await run(.inspectAgent).standardOutput.contains("tasks") == isRefused)
    #expect(try await run(.resetAgent(.agent)).succeeded == !isRefused)
  }
}
