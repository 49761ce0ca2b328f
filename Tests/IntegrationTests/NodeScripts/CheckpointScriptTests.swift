import Testing

@testable import ForgeModel
@testable import ForgeNodeProtocol
@testable import ForgeTestBasics
@testable import ForgeTestSamples
@testable import ForgeTestSandboxes

/// Tests of the scripts that save and restore a Mesos agent's checkpoint. `lab/run
/// previous-release` runs them against real Mesos.
@Suite(.limited(.io), .needs(.sandbox)) struct CheckpointScriptTests {
  private static let work = "var/lib/mesos/slave"
  private static let preservedPaths = [
    "\(work)/meta/boot_id", "\(work)/meta/resources/resources.info",
    "\(work)/meta/slaves/S1/slave.info", "var/lib/dcos/mesos-resources",
  ]
  private static let dropped = [
    "\(work)/meta/slaves/S1/frameworks/F1/framework.info", "\(work)/volumes/roles/db/a b#1/data",
    "\(work)/meta/slaves/S1/drain.config",
  ]
  private static let restore = MesosRepair.restoreAgent(mounts: ["/dcos/volume0"])
  private let node: NodeSandbox

  init() throws {
    node = try NodeSandbox()
    try node.link(["find", "stat", "sync"])
    try node.unit("dcos-mesos-slave", active: "active")
    for path in Self.preservedPaths + Self.dropped + ["dcos/volume0/data"] {
      try node.write(path, path)
    }
  }

  private func run(_ part: MesosRepair, after command: String = "") async throws -> CommandResult {
    try await node.run(command + "\n" + part.script)
  }

  @Test func savedAgentCheckpointIsRestoredOnNewSystemDisk() async throws {
    try node.write("var/lib/dcos/mesos-slave-common", "MESOS_ATTRIBUTES='rack:a'\nOWN=1\n")
    let link = "ln -sfn /\(Self.work)/meta/slaves/{S1,latest}"
    for _ in 1...2 { #expect(try await run(.saveAgent(.agent), after: link).succeeded) }
    #expect(try node.takeCalls().contains("systemctl stop dcos-mesos-slave.service"))
    #expect(node.read("etc/systemd/system/dcos-mesos-slave.service.d/reimage.conf") != nil)

    for path in ["var/lib/mesos", "var/lib/dcos"] { try node.remove(path) }
    try node.write("opt/mesosphere/packages/old", "")
    #expect(try await run(Self.restore).succeeded)
    for path in Self.preservedPaths { #expect(node.read(path) == path) }
    for path in Self.dropped + ["opt/mesosphere/packages/old"] { #expect(node.read(path) == nil) }
    #expect(node.read("var/lib/dcos/mesos-slave-common") == "OWN=1\n")
    let check = "cd /\(Self.work) && ls meta/slaves/latest/slave.info 'volumes/roles/db/a b#1'"
    #expect(try await node.run(check).succeeded)

    try node.write(Self.preservedPaths[1], "newer")
    #expect(try await run(Self.restore).succeeded)
    #expect(node.read(Self.preservedPaths[1]) == "newer")
  }

  @Test func resumeRestartsAgentThatWasStoppedToSaveItsCheckpoint() async throws {
    #expect(try await run(.saveAgent(.agent)).succeeded)
    #expect(try await run(.resumeAgent(.agent)).succeeded)
    #expect(node.read("etc/systemd/system/dcos-mesos-slave.service.d/reimage.conf") == nil)
    #expect(try node.takeCalls().last == "systemctl start --no-block dcos-mesos-slave.service")
  }

  @Test(arguments: [true, false])
  func listVolumesOmitsPersistentVolumesOnDataDisks(isMounted: Bool) async throws {
    let mount =
      "mount -t tmpfs none /var/lib/mesos && mkdir -p /\(Self.work)/{meta,volumes/roles/db/b}"
    let script = VolumesRequest.onSystemDisk(mounts: ["/var/lib/mesos"]).script
    let result = try await node.run((isMounted ? mount : "") + "\n" + script)
    let volumes = try SystemVolumes(result, on: Samples.name("lxb001"))
    #expect(volumes.ids == (isMounted ? [] : ["a b#1"]))
  }

  @Test func listVolumesRejectsSymlinkedWorkDirectory() async throws {
    let link =
      "mount -t tmpfs none /dcos && mv /var/lib/mesos /dcos/ && ln -s /dcos/mesos /var/lib/mesos"
    let result = try await node.run(
      link + "\n" + VolumesRequest.onSystemDisk(mounts: ["/dcos"]).script)
    #expect(!result.succeeded && result.standardError.contains("set MESOS_WORK_DIR"))
  }

  @Test func savingACheckpointStopsTheAgentsSocketUnitBeforeItsService() async throws {
    try node.write("etc/systemd/system/dcos-mesos-slave.socket", "")
    try node.program("usr/local/sbin/systemctl", "[ $1 != stop ] || echo $2 >>/var/stub/calls")
    #expect(try await run(.saveAgent(.agent)).succeeded)
    #expect(try node.takeCalls() == ["dcos-mesos-slave.socket", "dcos-mesos-slave.service"])
  }

  @Test(arguments: [(NodeRole.agent, "agent.env"), (.publicAgent, "agent-public.env")])
  func restoreKeepsCustomMesosWorkDirectory(role: NodeRole, name: String) async throws {
    let file = "etc/mesosphere/mesos/\(name)"
    if role == .publicAgent { try node.write("etc/mesosphere/roles/slave_public", "") }
    try node.write(file, "MESOS_WORK_DIR=/data\n MESOS_ATTRIBUTES=rack:a\n")
    #expect(try await run(.saveAgent(role), after: "mv /\(Self.work) /data").succeeded)
    for path in ["data", "etc/mesosphere"] { try node.remove(path) }
    #expect(try await run(Self.restore).succeeded)
    #expect(node.read(file) == "MESOS_WORK_DIR=/data\n")
    #expect(node.read("data/meta/resources/resources.info") != nil)
  }
}
