import Foundation
import Testing

@testable import ForgeEngine
@testable import ForgeFiles
@testable import ForgeModel
@testable import ForgeNodeProtocol
@testable import ForgePlanning
@testable import ForgePorts
@testable import ForgeSupport
@testable import ForgeTestBasics
@testable import ForgeTestHosts
@testable import ForgeTestPlans
@testable import ForgeTestSamples
@testable import ForgeTestSandboxes
@testable import ForgeTestSimulated
@testable import ForgeWorld

/// Tests of files that 0.5.0 (commit 02efed3a) wrote in its own test sandboxes.
///
/// - `recovered-installer` is what `RecoverInstaller` made of the mock packages of
///   `PackagedCluster`. It has none of DC/OS's code.
/// - `agent.checkpoint` is the volume that a simulated `wipe --keep-data-disks` stored, when the
///   node gave it the archive of the real node script. Mesos's files in it hold their paths.
@Suite(.limited(.io), .needs(.sandbox)) struct StoredFileTests {
  @Test(.needs(.xz)) func recoveredInstallerKeepsItsIdentityAndRunsItsGenerator() async throws {
    let scratch = try Scratch()
    let path = scratch.file("dcos_generate_config.sh")
    try Data(try Release.v050.bytes("recovered-installer")).write(to: URL(filePath: path))
    var wanted = Samples.wanted()
    wanted.installer = try await Artifacts(cache: scratch.file("cache"))
      .fetch(ArtifactSource(path), as: .installer)
    #expect(wanted.installer.recoveredVersion == DCOSVersion(1, 11, 2))
    // This is the line that 0.5.0 computes for the file, and records on the nodes.
    #expect(
      Blueprint(wanted).generation.inputs.contains("\ninstaller recovered-d3105fcea3951b4b\n"))

    let result = try await LocalProgram.run(
      [
        "/bin/bash", "-ec", "bash dcos_generate_config.sh --genconf; ls genconf/serve/packages/*/*",
      ],
      directory: scratch.path)
    #expect(
      result.standardOutput == """
        c0ffee b007 /opt/mesosphere/lib/site --genconf
        {"bootstrap": "b007", "packages": ["python--1", "mesos--1", "dcos-image--1"]}
        genconf/serve/packages/dcos-image/dcos-image--1.tar.xz
        genconf/serve/packages/mesos/mesos--1.tar.xz
        genconf/serve/packages/python/python--1.tar.xz

        """, "\(result.standardError)")
    withExtendedLifetime(scratch) {}
  }

  /// Finishes a simulated reimage with the recorded volume, and returns what the new VM receives.
  private func uploadedCheckpoint() throws -> [UInt8] {
    let bench = try InterruptedRun.named("keep-data-disks-new-vm").bench()
    let name = try #require(bench.volumes.first { $0.hasSuffix(".checkpoint") })
    let content = try Release.v050.bytes("agent.checkpoint")
    let pool = ClusterIdentity(bench.spec).poolUUID
    bench.cluster.change { $0.pools[pool]?.volumes[name]?.content = content }
    let uploaded = Locked<[UInt8]?>(nil)
    bench.cluster.observe { _, world in
      if case .bytes(let bytes)? = world.node(Samples.name("a1"))?.files[MesosRepair.checkpointPath]
      {
        uploaded.withLock { $0 = bytes }
      }
      return nil
    }
    try bench.up(yes: true).check()
    return try #require(uploaded.withLock { $0 })
  }

  @Test func agentCheckpointIsRestoredOnANewSystemDisk() async throws {
    let node = try NodeSandbox()
    try node.link(["find", "stat", "sync"])
    try node.write(String(MesosRepair.checkpointPath.dropFirst()), "")
    let archive = try uploadedCheckpoint()
    // tar pads an archive to whole records, but would not notice that its first entry is cut off.
    #expect(archive.count == 10_240)
    try Data(archive).write(to: URL(filePath: node.root.path + MesosRepair.checkpointPath))
    let restore = MesosRepair.restoreAgent(mounts: ["/dcos/volume0"])
    let result = try await node.run(restore.script)
    try #require(result.succeeded, "\(result.standardError)")

    let work = "var/lib/mesos/slave"
    for path in [
      "\(work)/meta/boot_id", "\(work)/meta/resources/resources.info",
      "\(work)/meta/slaves/S1/slave.info", "var/lib/dcos/mesos-resources",
    ] {
      #expect(node.read(path) == path)
    }
    #expect(node.read("var/lib/dcos/mesos-slave-common") == "OWN=1\n")
    let check = "cd /\(work) && ls meta/slaves/latest/slave.info 'volumes/roles/db/a b#1'"
    #expect(try await node.run(check).succeeded)
  }
}
