import Foundation
import Testing

@testable import ForgeModel
@testable import ForgeTestBasics
@testable import ForgeTestHosts
@testable import ForgeTestSandboxes

/// Tests of the commands that operate a cluster, without network access.
@Suite(.limited(.io)) struct OperatingCommandTests {
  @Test(.needs(.namespaces)) func readOnlyCommandsDoNotCreateStateDirectory() async throws {
    try await Executable.inDirectory { tool in
      try tool.write("version: 1\nhypervisor: {uri: \"test:///default\"}\n", to: "dcosforge.yaml")
      let status = try await tool.runWithoutNetwork(
        "status", "--node-timeout", "1s", "--state-dir", "state")
      #expect(status.status == .exited(11), "\(status)")
      #expect(try await tool.run("ssh", "--config", "--state-dir", "state").succeeded)
      let nameless = try await tool.run("status", "--state-dir", "")
      #expect(nameless.status == .exited(3) && nameless.standardError.contains("--state-dir"))
      #expect(
        try FileManager.default.contentsOfDirectory(atPath: tool.directory.path) == [
          "dcosforge.yaml"
        ])
    }
  }

  @Test(.needs(.namespaces)) func clusterFileWarningsAreShownByPlanAndDoctorButNotBySSH()
    async throws
  {
    try await Executable.inDirectory { tool in
      try tool.write(
        "version: 1\nsizes: {default: {vcpus: 1}}\nssh: {user: default}\n", to: "dcosforge.yaml")
      let ssh = try await tool.run("ssh", "--config", "--state-dir", "state")
      #expect(ssh.succeeded && !ssh.standardError.contains("[reserved-user]"))
      let plan = try await tool.runWithoutNetwork("plan", "--state-dir", "state")
      #expect(plan.standardError.contains("[reserved-user]"))
      #expect(!plan.standardError.contains("[single-vcpu]"))
      let doctor = try await tool.runWithoutNetwork("doctor", "--state-dir", "state")
      #expect(doctor.standardError.contains("[single-vcpu]"))
    }
  }

  @Test(.needs(.namespaces)) func repairWarnsButSucceedsWhenTheOSImageIsMissing() async throws {
    try await Executable.inDirectory { tool in
      try tool.write("version: 1\nhypervisor: {uri: \"test:///default\"}\n", to: "dcosforge.yaml")
      let result = try await tool.runWithoutNetwork("repair", "--state-dir", "state")
      #expect(result.succeeded && result.standardError.contains("image was not found"), "\(result)")
    }
  }

  @Test(.needs(.root, .namespaces))
  func destroyAndDisksDeleteSucceedWhenTheStateDirectorysFileSystemIsFull() async throws {
    try await Executable.inDirectory { tool in
      try tool.write("version: 1\nhypervisor: {uri: \"test:///default\"}\n", to: "dcosforge.yaml")
      let script = """
        mkdir s && mount -t tmpfs -o size=1m,mode=700 none s && mkdir -m 700 s/dcos_gsi
        (umask 077; head -c 65536 /dev/zero >s/dcos_gsi/journal.ndjson)
        cat /dev/zero >s/filler || true
        "$1" disks delete --all --yes --state-dir s
        "$1" destroy --yes --state-dir s
        ! "$1" up --state-dir s
        """
      let result = try await tool.runScriptWithoutNetwork(script, [])
      #expect(result.succeeded && result.standardError.contains("dcosforge disks"), "\(result)")
    }
  }
}
