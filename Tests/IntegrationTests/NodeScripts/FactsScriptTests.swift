import Foundation
import Testing

@testable import ForgeModel
@testable import ForgeNodeProtocol
@testable import ForgeTestBasics
@testable import ForgeTestSamples
@testable import ForgeTestSandboxes

/// Tests of what the `facts` script reports about a sandboxed node.
@Suite(.limited(.cpu), .needs(.sandbox)) struct FactsScriptTests {
  @Test func factsScriptNamesMissingKernelModules() async throws {
    let sandbox = try PrepareFixtures.sandbox()
    let release = String(
      decoding: try Data(contentsOf: URL(fileURLWithPath: "/proc/sys/kernel/osrelease")),
      as: UTF8.self
    ).split(separator: "\n")[0]
    let directory = "lib/modules/\(release)/"
    try sandbox.write(
      directory + "modules.dep",
      "kernel/net/netfilter/xt_ipvs.ko.xz: kernel/x.ko.xz\nkernel/drivers/net/dummy.ko:\n")
    try sandbox.write(directory + "modules.builtin", "kernel/drivers/net/vxlan.ko\n")
    let facts = try await PrepareFixtures.facts(sandbox)
    let report = try #require(facts.prerequisites.first { $0.item == "modules" })
    #expect(report.state == .noted)
    #expect(report.detail.hasPrefix("this kernel has no ip_vs_wlc:"), "\(report)")
  }

  @Test func prerequisiteChecksReportUnsuitableXFSNoexecMountAndLowDiskSpace() async throws {
    let sandbox = try PrepareFixtures.sandbox()
    try sandbox.program("usr/local/sbin/xfs_info", "echo 'naming =version 2 ftype=0'\n")
    try sandbox.program(
      "usr/local/sbin/df",
      "echo 'Filesystem 1024-blocks Used Available Capacity Mounted on'\n"
        + "echo '/dev/vda1 8000000 7000000 1000000 88% /'\n")
    try sandbox.write(
      "var/stub/mounts",
      "tmpfs /tmp tmpfs rw 0 0\n/dev/vda1 / xfs rw 0 0\n"
        + "tmpfs /tmp tmpfs rw,nosuid,noexec 0 0\n/dev/vdb /var ext4 rw 0 0\n"
        + "/dev/vdc /var/lib/docker xfs rw 0 0\n/dev/vdd /var/lib/dockers ext4 rw 0 0\n")
    let before = "mount --bind /var/stub/mounts /proc/$$/mounts"
    let reports = try await PrepareFixtures.prepare(sandbox, before: before)
    #expect(reports["xfs"]?.state == .failed)
    #expect(reports["xfs"]?.detail.contains("ftype=0") == true)
    #expect(reports["mounts"]?.state == .noted)
    #expect(reports["mounts"]?.detail.contains("noexec: /tmp;") == true, "\(reports)")
    #expect(reports["disk"]?.detail.contains("976 MiB on /") == true, "\(reports)")
    #expect(reports["disk"]?.state == .noted)
  }

  /// With DC/OS, the script runs `docker` only if the Docker socket's response is incomplete.
  @Test(arguments: [
    (
      #"{"Driver":"vfs","LoggingDriver":"x","ServerVersion":"18.09.1","LiveRestoreEnabled":true}"#,
      "storage driver vfs, live-restore on"
    ), (#"{"Driver":"vfs"}"#, "storage driver overlay2"),
  ])
  func dockerSettingsAreReadFromTheDockerSocketOrElseFromTheDockerClient(
    _ answer: String, _ detail: String
  )
    async throws
  {
    let sandbox = try PrepareFixtures.sandbox()
    try sandbox.makeDirectory("opt/mesosphere/active/dcos-config")
    try sandbox.unit("docker", active: "active")
    try sandbox.program("usr/local/sbin/docker", "echo overlay2 false 18.09.1")
    try sandbox.write(
      "var/stub/daemon.py",
      """
      import os, socket
      server = socket.socket(socket.AF_UNIX)
      server.bind("/var/run/docker.sock")
      server.listen()
      if os.fork() == 0:
          peer, _ = server.accept()
          if peer.recv(4096).startswith(b"GET /info "):
              peer.sendall(b'HTTP/1.0 200 OK\\r\\n\\r\\n\(answer)\\n')
      """)
    let facts = try await PrepareFixtures.facts(
      sandbox, before: "mkdir -p /var/run; python3 /var/stub/daemon.py")
    #expect(facts.prerequisites.first { $0.item == "docker:settings" }?.detail == detail)
  }

  @Test func factsDistinguishAbsentInstallingBrokenAndInstalledDCOS() async throws {
    let sandbox = try PrepareFixtures.sandbox()
    func state() async throws -> DCOSState { try await PrepareFixtures.facts(sandbox).dcos }
    #expect(try await state() == .absent)
    try sandbox.write("etc/mesosphere/roles/slave_public", "")
    try sandbox.unit("dcosforge-install", active: "active")
    #expect(try await state() == .installing)
    try sandbox.unit("dcosforge-install", active: "inactive")
    try sandbox.write("opt/mesosphere/active/dcos-config", "")
    try sandbox.write("opt/mesosphere/bootstrap", "")
    try sandbox.unit("dcos-setup", active: "activating", file: "enabled")
    #expect(try await state() == .installing)
    try sandbox.unit("dcos-setup", active: "failed", file: "enabled")
    guard case .broken(let why) = try await state() else {
      Issue.record("set-up that neither runs nor can go on is a broken installation")
      return
    }
    #expect(why.contains("/opt/mesosphere"))
    try sandbox.remove("opt/mesosphere/bootstrap")
    #expect(try await state() == .installed(.publicAgent))
    try sandbox.write("etc/mesosphere/roles/master", "")
    guard case .broken = try await state() else {
      Issue.record("two roles are a broken installation")
      return
    }
  }

  @Test func masterReportsItsVersionAndWhenItsServicesStarted() async throws {
    let sandbox = try PrepareFixtures.sandbox()
    try sandbox.link(["stat"])
    try sandbox.write("etc/mesosphere/roles/master", "")
    try sandbox.write("opt/mesosphere/active/dcos-config", "")
    try sandbox.write("opt/mesosphere/etc/dcos-version.json", #"{"version": "1.12.5"}"#)
    func master(marathon: Int) async throws -> FactsReport.MasterRecord? {
      try sandbox.program(
        "usr/local/sbin/systemctl",
        """
        [[ $* == *MainPID* ]] || exit 3
        for process in 7 \(marathon) 9; do
          printf 'MainPID=%s\\nExecMainStartTimestampMonotonic=1000000\\n\\n' $process
        done
        """)
      return try await PrepareFixtures.facts(sandbox).master
    }
    let all = try #require(try await master(marathon: 8))
    #expect(all.release == "1.12.5" && (1..<all.activated).contains(all.electing))
    #expect(try await master(marathon: 0)?.electing == 0)
  }

  @Test func factsReportFilesLeftByEarlierInstallation() async throws {
    let sandbox = try PrepareFixtures.sandbox()
    func leftovers() async throws -> PrerequisiteRecord? {
      try await PrepareFixtures.facts(sandbox).prerequisites.first { $0.item == "leftovers" }
    }
    try sandbox.makeDirectory("var/lib/mesos/slave/lost+found")
    #expect(try await leftovers()?.state == .satisfied, "an empty disk of its own is no trace")
    try sandbox.write("var/lib/dcos/navstar/ip", "10.1.1.99\n")
    let report = try #require(try await leftovers())
    #expect(report.state == .missing && report.detail.contains("/var/lib/dcos"))
  }

  @Test func installScriptCountsAsServedOnlyIfNginxReturnsTheGeneratedFile() async throws {
    let sandbox = try PrepareFixtures.sandbox()
    let serving = NginxSettings(
      directory: "/srv/dcos", image: "nginx", archive: nil, address: Samples.address("10.1.1.8"),
      port: 8080)
    let preparation = PrepareFixtures.preparation(.bootstrap)
    try sandbox.link(["sha256sum"])
    try sandbox.program(
      "usr/local/sbin/curl",
      #"[ "${*: -1}" = http://10.1.1.8:8080/dcos_install.sh ] && cat /var/stub/served"#)
    func facts() async throws -> FactsReport {
      try await PrepareFixtures.facts(sandbox, preparation, serving: serving)
    }
    #expect(try await facts().generated == nil)
    #expect(try await facts().installedFrom == nil)
    try sandbox.write("var/lib/dcosforge/installed", "version 1\nx \"y\"\n")
    #expect(try await facts().installedFrom == "version 1\nx \"y\"")
    try sandbox.write("srv/dcos/genconf/serve/dcos_install.sh", "echo new\n")
    try sandbox.write("var/lib/dcosforge/generated", "abc123\n")
    try sandbox.write("var/stub/served", "echo new\n")
    #expect(try await facts().generated == "abc123")
    #expect(try await facts().served == nil, "there is no container")
    // This stub describes a container that shares the sandbox's root and mounts the serve
    // directory.
    try sandbox.program(
      "usr/local/sbin/docker",
      """
      case "$*" in
        *container*)
          echo "true sha256:1 $(cat /var/stub/published) always 1 /srv/dcos/genconf/serve" ;;
        *image*) echo sha256:1 ;;
      esac
      """)
    try sandbox.makeDirectory("usr/share/nginx")
    try FileManager.default.createSymbolicLink(
      atPath: sandbox.root.path + "/usr/share/nginx/html",
      withDestinationPath: "/srv/dcos/genconf/serve")
    try sandbox.write("var/stub/published", "10.1.1.8:8080\n")
    let sum = SHA256Sum(hashing: Array("echo new\n".utf8))
    #expect(try await facts().served == ServedFiles(installer: sum, others: [:]))
    let recorded = ServedFiles(installer: sum, others: ["packages/a/a--1.tar.xz": Samples.sum])
    try sandbox.write("var/lib/dcosforge/digests", recorded.listing)
    #expect(try await facts().served == recorded)
    try sandbox.write("var/lib/dcosforge/digests", Samples.served.listing)
    #expect(try await facts().served?.coversPackages == false, "they are of another generation")
    try sandbox.write("var/stub/published", ":8080\n")
    #expect(try await facts().served == nil, "it is open at every address")
    try sandbox.write("var/stub/published", "10.1.1.8:8080\n")
    try sandbox.write("var/stub/served", "echo old\n")
    #expect(try await facts().served == nil, "another file than the generated one is served")
  }
}
