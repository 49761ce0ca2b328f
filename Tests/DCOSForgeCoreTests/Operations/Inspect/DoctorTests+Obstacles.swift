import ForgeLibvirtXML
import Foundation
import Testing

@testable import ForgeFiles
@testable import ForgeHealth
@testable import ForgeModel
@testable import ForgePlanning
@testable import ForgeReporting
@testable import ForgeTestBasics
@testable import ForgeTestHosts
@testable import ForgeTestPlans
@testable import ForgeTestSamples
@testable import ForgeTestSimulated
@testable import ForgeWorkflows
@testable import ForgeWorld

extension DoctorTests {
  /// A problem in the environment, and the only check that must report it.
  struct Obstacle: Sendable, CustomTestStringConvertible {
    let check: String
    let state: HealthState
    let testDescription: String
    let plant: @Sendable (inout DoctorEnvironment) throws -> Void

    init(
      _ check: String, _ name: String, _ state: HealthState = .fail,
      _ plant: @escaping @Sendable (inout DoctorEnvironment) throws -> Void
    ) {
      self.check = check
      self.state = state
      testDescription = name
      self.plant = plant
    }
  }

  static let workstationObstacles: [Obstacle] = [
    Obstacle("xorriso", "no xorriso") { $0.workstation.missingPrograms = [.xorriso] },
    Obstacle("tar", "no tar", .warn) { $0.workstation.missingPrograms = [.tar] },
    Obstacle("clock", "a free clock", .warn) { $0.workstation.isClockSynchronised = false },
    Obstacle("clock", "a silent clock", .unknown) { $0.workstation.isClockSynchronised = nil },
    Obstacle("state", "an open state folder") { try $0.directory("state/dcos_gsi", mode: 0o777) },
    Obstacle("image", "no image") { $0.spec.image.source.location += "x" },
    Obstacle("image", "a web page") { try $0.write(Data("<html>".utf8), to: "image") },
    Obstacle("image", "another image") { $0.spec.image.source.sha256 = Samples.sum },
    Obstacle("image", "an image elsewhere", .unknown) {
      $0.spec.image.source = ArtifactSource("http://127.0.0.1:9/image")
    },
    Obstacle("machines", "an image larger than the disks") {
      var image = SampleFiles.qcow2
      image[26] = 1  // 2^40 bytes
      try $0.write(Data(image), to: "image")
    },
    Obstacle("image", "a truncated image") {
      try $0.write(Data(SampleFiles.qcow2.prefix(50)), to: "image")
    },
    Obstacle("installer", "a short installer") { try $0.write(Data(), to: "installer") },
    Obstacle("genconf", "no ip-detect") {
      try FileManager.default.removeItem(atPath: $0.scratch.file("genconf/ip-detect"))
    },
    Obstacle("genconf", "a refused configuration") {
      try $0.write(
        Data(Genconf.file([("master_discovery", "nonsense")]).utf8), to: "genconf/cluster.yaml")
    },
  ]

  static let hypervisorObstacles: [Obstacle] = [
    Obstacle("libvirt", "an old libvirt") { $0.host.version = "QEMU 5.0.0, libvirt 7.9.0" },
    Obstacle("memory", "little memory") { $0.host.freeMemory = .gibibytes(55) },
    Obstacle("processors", "few processors") { $0.host.processors = 1 },
    Obstacle("disk", "large disks", .warn) {
      $0.spec.nodes[0].size.disk = .gibibytes(1 << 20)
    },
    Obstacle("kvm", "no KVM", .warn) { $0.host.offersKVM = false },
    Obstacle("pool-path", "a closed folder") { $0.host.emulator = .init(user: 64055, group: 1) },
    Obstacle("pool-path", "a silent emulator", .unknown) { $0.host.emulator = nil },
    Obstacle("network", "a route") {
      $0.workstation.routes = [.init(interface: "eth1", network: Samples.spec.network.cidr)]
    },
    Obstacle("network", "a wider route", .warn) {
      let range = Samples.must(IPv4Network("10.0.0.0/8"))
      $0.workstation.routes = [.init(interface: "tun0", network: range)]
    },
    Obstacle("network", "a VPN's table", .warn) {
      $0.workstation.policyRoutes = PolicyRoute.all(
        in: "5270:\tfrom all lookup 52\n10.1.1.49 dev vpn0 table 52 src 100.64.0.7\n")
    },
    Obstacle("firewall", "rules that only root can read", .unknown) {
      $0.workstation.interfaces["lo"] = .init(isUp: true)
    },
    Obstacle("libvirt", "an nftables table beside the iptables backend") {
      $0.workstation.hostDefects = [.usesIptables]
      $0.workstation.firewall = Firewall(
        listing: "table inet own {\n chain f {\n type filter hook forward priority 0; policy drop;")
    },
    Obstacle("network", "another network") {
      $0.plant = { cluster in
        var other = Samples.must(Blueprint(Samples.wanted()).network)
        other.name = "other"
        other.uuid = "00000000-0000-8000-8000-000000000009"
        cluster.plantForeign(network: other)
      }
    },
    Obstacle("pool", "a pool of that name") {
      $0.plant = { cluster in
        cluster.plantForeign(
          pool: PoolDefinition(
            name: "dcosforge-dcos_gsi", uuid: "00000000-0000-8000-8000-000000000009", path: "/p"))
      }
    },
    Obstacle("machines", "a domain of that name") {
      $0.plant = { cluster in
        cluster.plantForeign(
          domain: DomainRecord(
            name: "dcos_gsi-lxb001", uuid: "x", state: .running, metadata: nil))
      }
    },
    Obstacle("lease", "another run", .warn) {
      $0.plant = { cluster in
        let holder = LockHolder(user: "ann", host: "desk", pid: 7, command: "up", since: 0)
        cluster.plantLease(
          Lease(
            cluster: "dcos_gsi", uuid: "y", holder: holder, origin: "", renewalCount: 1, renewed: 0)
        )
      }
    },
  ]

  static let hostSetupObstacles: [Obstacle] = [
    Obstacle("libvirt", "no qemu-img") { $0.workstation.hostDefects = [.noQEMUImg] },
    Obstacle("libvirt", "no dnsmasq") { $0.workstation.hostDefects = [.noDnsmasq] },
    Obstacle("libvirt", "no tun") { $0.workstation.hostDefects = [.noTun] },
    Obstacle("libvirt", "no virtlogd") { $0.workstation.hostDefects = [.noVirtlogd] },
    Obstacle("libvirt", "a DNS server") { $0.workstation.hostDefects = [.dnsPortTaken] },
    Obstacle("libvirt", "a DHCP server", .warn) { $0.workstation.hostDefects = [.dhcpPortBound] },
    Obstacle("libvirt", "only nftables") {
      $0.host.version = "QEMU 7.2.0, libvirt 9.0.0"
      $0.workstation.hostDefects = [.noIptables]
    },
    Obstacle("kvm", "an ARM host") {
      $0.host.domainTypes = HostXML.domainTypes(
        in: "<capabilities><guest><arch name='aarch64'><domain type='kvm'/></arch></guest>"
          + "</capabilities>")
    },
    Obstacle("kvm", "required KVM") {
      $0.host.offersKVM = false
      $0.host.domainTypes = ["qemu"]
      $0.spec.hypervisors[0].accelerator = .kvm
    },
    Obstacle("pool-path", "a file") { try $0.write(Data(), to: "closed/pool") },
    Obstacle("pool-path", "a broken link") {
      try FileManager.default.createSymbolicLink(
        atPath: $0.scratch.file("closed/pool"), withDestinationPath: "unmounted")
    },
    Obstacle("network", "the bridge's address") { $0.useBridge(at: "10.1.1.49") },
    Obstacle("network", "a bridge that is down") { $0.useBridge(at: "10.1.1.2", isUp: false) },
    Obstacle("network", "a bridge in another subnet", .warn) { $0.useBridge(at: "10.2.2.2") },
    Obstacle("network", "a changed subnet") {
      $0.spec.network.cidr = Samples.must(IPv4Network("10.1.0.0/16"))
      $0.plant = { $0.plantForeign(network: Samples.must(Blueprint(Samples.wanted()).network)) }
    },
    Obstacle("network", "a bridge that only libvirt sees", .warn) {
      $0.useBridge(at: "10.1.1.2")
      $0.workstation.interfaces = ["lo": .init(isUp: true)]
    },
    Obstacle("network", "no route", .warn) {
      $0.useBridge(at: "10.1.1.2")
      $0.workstation.routes = []
    },
  ]

  @Test(arguments: workstationObstacles + hypervisorObstacles + hostSetupObstacles)
  func eachProblemIsReportedByExactlyTheExpectedCheck(_ obstacle: Obstacle) throws {
    var surroundings = try DoctorEnvironment()
    try obstacle.plant(&surroundings)
    let checks = try surroundings.examine()
    let found = checks.filter { $0.state != .ok }
    #expect(Set(found.map(\.name)) == [obstacle.check], "\(found)")
    #expect(found.first?.state == obstacle.state)
    #expect(found.allSatisfy { !$0.evidence.isEmpty })
    if obstacle.state == .fail { #expect(found.allSatisfy { !$0.fix.isEmpty }) }
    #expect(DoctorRecord(cluster: "x", checks).ready == (obstacle.state != .fail))
  }
}
