import Foundation
import Testing

@testable import ForgeConfiguration
@testable import ForgeEngine
@testable import ForgeHealth
@testable import ForgeLibvirtXML
@testable import ForgeModel
@testable import ForgeNodeProtocol
@testable import ForgePlanning
@testable import ForgeTestBasics
@testable import ForgeTestHosts
@testable import ForgeTestPlans
@testable import ForgeTestSamples
@testable import ForgeTestSimulated
@testable import ForgeWorkflows
@testable import ForgeWorld

/// Tests of hypervisors that use SELinux or AppArmor, and of unmodified cloud images.
@Suite(.limited(.cpu)) struct StockHostTests {
  /// SELinux labels the directory `virt_var_lib_t`, in which virtlogd may create files.
  @Test func defaultPoolIsInADirectoryWhereSELinuxAllowsConsoleLogs() throws {
    let bench = try Bench.installed(until: .machines)
    #expect(
      bench.cluster.state.pools.values.map(\.definition.path)
        == ["/var/lib/libvirt/dcosforge/dcos_gsi"])
    #expect(Doctor.confinement(of: "/var/lib/libvirt/dcosforge/a", .selinux).map(\.state) == [.ok])
    #expect(Doctor.confinement(of: "/var/lib/libvirt/images/a", .selinux).map(\.state) == [.warn])
  }

  @Test func upKeepsAnExistingPoolsDirectoryWhenItsPathIsRemovedFromTheClusterFile() throws {
    let path = "/var/lib/libvirt/images/dcosforge-dcos_gsi"
    var bench = Bench(seed: 1)
    bench.spec.hypervisors[0].poolPath = path
    try bench.up(until: .machines)
    bench.spec.hypervisors[0].poolPath = nil
    bench.cluster.change { world in
      for key in world.pools.keys { world.pools[key]?.isActive = false }
    }
    #expect(try bench.up(until: .machines).status == .success)
    #expect(bench.cluster.state.pools.values.map(\.definition.path) == [path])
  }

  @Test(arguments: [nil, "/data/pool"])
  func underSELinuxVMConsolesAreLoggedOnlyIfThePoolIsAtItsDefaultPath(_ path: String?) throws {
    var bench = Bench(seed: 1)
    bench.spec.hypervisors[0].poolPath = path
    bench.cluster.change { $0.host.confinement = .selinux }
    try bench.up(until: .machines)
    #expect(Set(bench.cluster.state.domains.values.map(\.definition?.logsConsole)) == [path == nil])
    #expect(bench.volumes.count { $0.hasSuffix("-console.log") } == bench.spec.nodes.count)
  }

  @Test(arguments: [
    ("/data/a", true), ("/home/u/vms", true), ("/home/u/.local/vms", false), ("/root/bin/a", false),
    ("/libvirt/dcos", false), ("/etc", false), ("/etcd", true),
  ])
  func doctorRejectsPoolsInHiddenOrSystemDirectoriesUnderAppArmor(_ path: String, _ isAllowed: Bool)
  {
    #expect(Doctor.confinement(of: path, .apparmor).map(\.state) == [isAllowed ? .ok : .fail])
  }

  @Test func domainGetsVideoAndSerialBIOSUnlessItBootsAKernelDirectly() {
    var domain = Blueprint(Samples.wanted())
      .domain(Samples.spec.nodes[1], on: HypervisorSpec(), usesKVM: false)
    let paths = DomainXML.Paths(disk: "/d", seed: "/s")
    let xml = DomainXML.render(domain, paths: paths)
    #expect(xml.contains("<video>") && xml.contains("useserial") && !xml.contains("<graphics"))
    domain.directBoot = .init(kernel: "/k", initrd: nil, arguments: "")
    #expect(!DomainXML.render(domain, paths: paths).contains("<video>"))
  }

  /// The setting must be the first line, because sshd uses the first value it reads and OpenSSH 7.4
  /// has no `Include`.
  @Test func seedImageDisablesReverseDNSLookupsInSSHD() async throws {
    let files = try CloudInit(Samples.spec, keys: Samples.wanted().keys)
      .files(for: Samples.spec.nodes[1])
    let text = try #require(files["user-data"]).dropFirst("#cloud-config\n".count)
    let data = try JSONSerialization.jsonObject(with: Data(text.utf8)) as? [String: Any]
    let command = try #require((data?["bootcmd"] as? [String])?.first)
    try await Executable.inDirectory { tool in
      try tool.write("UseDNS yes\n", to: "sshd_config")
      let local = command.replacing("/etc/ssh/", with: "")
      _ = try await tool.runScriptWithToolOnPath(in: "\(local); \(local)")
      #expect(try tool.read("sshd_config") == "UseDNS no\nUseDNS yes\n")
    }
  }

  @Test(arguments: [
    ("ssh: {port: 2222}", "ssh-port"),
    ("packages: {repositories: [{id: a, baseurl: 'http://h/'}]}", "no-gpgkey"),
  ])
  func clusterFileSettingThatAnUnmodifiedCloudImageCannotSupportProducesAWarning(
    _ line: String, _ id: String
  ) {
    let findings = readClusterFile("version: 1\n" + line).findings
    #expect(findings.map(\.id) == [id] && findings.first?.severity == .warning)
  }
}
