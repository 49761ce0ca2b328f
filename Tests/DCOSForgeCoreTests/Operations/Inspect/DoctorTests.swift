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
@testable import ForgeWorkflows
@testable import ForgeWorld

/// Tests of `doctor` with a simulated hypervisor and real files.
@Suite(.limited(.cpu)) struct DoctorTests {
  /// A workstation and hypervisor on which every check passes until a test changes something.
  struct DoctorEnvironment {
    let scratch: Scratch
    var spec = Samples.spec
    var host = SimulatedCluster.standardHost
    var workstation = Workstation(isClockSynchronised: true)
    var plant: @Sendable (SimulatedCluster) -> Void = { _ in }

    init() throws {
      scratch = try Scratch()
      host.emulator = .init(user: 0, group: 0)
      spec.image.source = ArtifactSource(scratch.file("image"))
      spec.dcos.installer = ArtifactSource(scratch.file("installer"))
      spec.dcos.genconf = scratch.file("genconf")
      spec.hypervisors[0].poolPath = scratch.file("closed/pool")
      // The disks are tiny so that they fit on any host that runs the test.
      for index in spec.nodes.indices { spec.nodes[index].size.disk = ByteCount(bytes: 1 << 20) }
      try write(Data(SampleFiles.qcow2), to: "image")
      try write(Data(SampleFiles.installer.utf8), to: "installer")
      try write(Data(Genconf.file([]).utf8), to: "genconf/cluster.yaml")
      try write(Data("#!/bin/sh\necho 10.1.1.49\n".utf8), to: "genconf/ip-detect")
      try directory("closed", mode: 0o700)
    }

    func write(_ content: Data, to name: String) throws {
      let file = URL(filePath: scratch.file(name))
      try FileManager.default.createDirectory(
        at: file.deletingLastPathComponent(), withIntermediateDirectories: true)
      try content.write(to: file)
    }

    func directory(_ name: String, mode: Int) throws {
      try FileManager.default.createDirectory(
        atPath: scratch.file(name), withIntermediateDirectories: true)
      try FileManager.default.setAttributes(
        [.posixPermissions: mode], ofItemAtPath: scratch.file(name))
    }

    mutating func useBridge(at address: String, isUp: Bool = true) {
      spec.network.mode = .bridge
      spec.network.name = "br0"
      let addresses = [Samples.must(IPv4Address(address))]
      workstation.interfaces = ["br0": .init(isUp: isUp, addresses: addresses)]
      workstation.routes = [
        .init(interface: "br0", network: Samples.must(IPv4Network("0.0.0.0/0")))
      ]
    }

    func examine() throws -> [DoctorCheck] {
      let cluster = SimulatedCluster(seed: 7, host: host)
      plant(cluster)
      let spec = spec
      let root = scratch.file("state")
      let workstation = workstation
      return try Simulation.run(on: cluster) { cluster in
        await Doctor(
          spec, root: root, hypervisors: cluster.hypervisors(of: spec), clock: cluster.clock,
          workstation: workstation
        ).examine()
      }.value
    }
  }

  @Test func allChecksPassOnACorrectlyPreparedHost() throws {
    let checks = try DoctorEnvironment().examine()
    #expect(checks.filter { $0.state != .ok } == [])
    #expect(checks.count > 15)
    let lines = DoctorResult(cluster: "x", checks).lines
    #expect(lines.last == "x: no blocking problems found")
    #expect(lines.contains { $0.hasPrefix("  OK       xorriso    ") })
    #expect(DoctorResult(cluster: "x", checks).script == [])
  }

  @Test func missingHostFeatureThatTheClusterDoesNotNeedIsNotReported() throws {
    var surroundings = try DoctorEnvironment()
    surroundings.host.version = "QEMU 10.0.0, libvirt 11.3.0"
    surroundings.workstation.hostDefects = [.noIptables]
    #expect(try surroundings.examine().filter { $0.state != .ok } == [])
    surroundings.useBridge(at: "10.1.1.2")
    surroundings.workstation.hostDefects = [.noDnsmasq, .dnsPortTaken]
    #expect(try surroundings.examine().filter { $0.state != .ok } == [])
  }

  @Test func hostDefectsAreDetectedFromTheFileSystemAndProc() throws {
    let host = try DoctorEnvironment()
    let files = [
      "usr/sbin/dnsmasq": "", "usr/bin/qemu-img": "",
      "etc/libvirt/qemu.conf": "#stdio_handler = \"file\"\n",
      "proc/net/tcp": "   0: 017AA8C0:0035 00000000:0000 0A\n",
      "proc/net/udp": " 7964: 00000000:0043 00000000:0000 07\n",
    ]
    for (name, text) in files { try host.write(Data(text.utf8), to: name) }
    try FileManager.default.setAttributes(
      [.posixPermissions: 0o755], ofItemAtPath: host.scratch.file("usr/sbin/dnsmasq"))
    let found = Workstation.hostDefects(below: host.scratch.file("."))
    #expect(found == [.noQEMUImg, .noIptables, .noNft, .noTun, .noVirtlogd, .dhcpPortBound])
    try host.write(Data("   0: 00000000:0035 00000000:0000 0A\n".utf8), to: "proc/net/tcp")
    #expect(Workstation.hostDefects(below: host.scratch.file(".")) == found.union([.dnsPortTaken]))
  }

  @Test(
    arguments: [
      ("iptables, nftables", ["iptables", "nft"], true), ("iptables, nftables", ["nft"], false),
      ("nftables, iptables", ["iptables", "nft"], false),
      ("nftables, iptables", ["iptables"], true),
      ("nftables, iptables", [], false), ("none", ["iptables", "nft"], false),
    ])
  func defaultFirewallBackendIsTheFirstListedOneThatIsInstalled(
    listed: String, programs: [String], isIptables: Bool
  ) throws {
    let host = try DoctorEnvironment()
    let settings = "#\n#     [\(listed)]\n#\n#firewall_backend = \"iptables\"\n"
    try host.write(Data(settings.utf8), to: "etc/libvirt/network.conf")
    for path in programs.map({ "usr/sbin/\($0)" }) {
      try host.write(Data(), to: path)
      try FileManager.default.setAttributes(
        [.posixPermissions: 0o755], ofItemAtPath: host.scratch.file(path))
    }
    let found = Workstation.hostDefects(below: host.scratch.file("."))
    #expect(found.contains(.defaultsToIptables) == isIptables && !found.contains(.usesIptables))
  }

  @Test func qemusGroupsIncludeThePrimaryGroupOfTheUserThatRunsIt() {
    #expect(Set(DirectoryInfo.groups(of: .init(user: 0, group: 64999))).isSuperset(of: [0, 64999]))
  }

  @Test func planRefusesAnAddressRangeThatOverlapsAnotherLibvirtNetwork() throws {
    let xml = "<network><ip address='192.168.7.1' prefix='24'/><ip address='10.9.9.1'/></network>"
    let content = try #require(NetworkXML.read(xml))
    var other = NetworkRecord(name: "n", uuid: "x", isActive: true, cidr: content.cidr, hosts: [])
    other.otherRanges = content.otherRanges
    var observed = Samples.empty
    observed.only.networks = [other]
    let refusals = Planner(Samples.wanted(), observed: observed).plan().refusals
    #expect(refusals.map(\.code) == [.networkInUse])
  }

  @Test(arguments: [
    (0o600, false, true), (0o640, true, true), (0o660, false, true), (0o660, true, false),
  ])
  func kvmDeviceThatQEMUCannotOpenProducesAWarning(mode: Int, isInGroup: Bool, isNamed: Bool) throws
  {
    var surroundings = try DoctorEnvironment()
    let path = surroundings.scratch.file("kvm")
    try surroundings.write(Data(), to: "kvm")
    try FileManager.default.setAttributes([.posixPermissions: mode], ofItemAtPath: path)
    surroundings.workstation.kvmDevice = path
    surroundings.host.emulator = .init(user: 64999, group: isInGroup ? .init(getegid()) : 64999)
    let found = try surroundings.examine().filter { $0.subject == path }
    #expect(found.map(\.state) == (isNamed ? [.warn] : []))
  }

  /// The simulated libvirt always reports 500 GiB, regardless of the real file system.
  @Test func freeSpaceComesFromFileSystemForLocalPoolAndFromLibvirtForRemote() throws {
    var surroundings = try DoctorEnvironment()
    try surroundings.directory("closed/pool", mode: 0o711)
    let identity = ClusterIdentity(surroundings.spec)
    let path = surroundings.scratch.file("closed/pool")
    let pool = PoolDefinition(name: identity.poolName, uuid: identity.poolUUID, path: path)
    surroundings.plant = { $0.plantForeign(pool: pool) }
    func disk() throws -> String {
      try #require(surroundings.examine().first { $0.name == "disk" }).evidence
    }
    let libvirts = "\(ByteCount.gibibytes(500).rounded) free"
    #expect(try !disk().contains(libvirts))
    surroundings.spec.hypervisors[0].uri = "qemu+ssh://hv1/system"
    #expect(try disk().contains(libvirts))
  }

  @Test func unresponsiveHypervisorFailsLibvirtCheckAndLeavesVMsUnknown() throws {
    var surroundings = try DoctorEnvironment()
    surroundings.plant = { $0.plant(.hypervisorSilent("")) }
    let found = try surroundings.examine().filter { $0.state != .ok }
    #expect(found.map(\.name) == ["libvirt", "machines"])
    #expect(found.map(\.state) == [.fail, .unknown])
  }

  /// The workstation cannot inspect the file system of a remote hypervisor.
  @Test func poolPathAndDiskChecksAreUnknownForARemoteHypervisor() throws {
    var surroundings = try DoctorEnvironment()
    surroundings.spec.hypervisors[0].uri = "qemu+ssh://hv1/system"
    let found = try surroundings.examine().filter { $0.state != .ok }
    #expect(found.map(\.name) == ["pool-path", "disk"])
    #expect(found.allSatisfy { $0.state == .unknown })
  }

  @Test func vmOfAnotherClusterIsReportedAsLeftoverWithoutAFixCommand() throws {
    for name in ["old", "$(reboot)"] {
      var surroundings = try DoctorEnvironment()
      surroundings.plant = { cluster in
        var metadata = Blueprint(Samples.wanted()).metadata(Samples.spec.nodes[0])
        metadata.cluster = name
        cluster.plantForeign(
          domain: DomainRecord(name: "left", uuid: "x", state: .shutoff, metadata: metadata))
      }
      let checks = try surroundings.examine()
      #expect(checks.contains { $0.name == "leftover" && $0.evidence.contains(name) })
      #expect(DoctorResult(cluster: "x", checks).script == [])
    }
  }

  @Test func bridgeCheckRequiresAnExistingBridgeWithSufficientMTU() throws {
    func state(_ found: BridgeRecord?) -> HealthState {
      Doctor.bridge("br0", on: "qemu:///system", found).state
    }
    #expect(state(nil) == .fail)
    #expect(state(BridgeRecord(isBridge: false, mtu: 1500)) == .fail)
    #expect(state(BridgeRecord(isBridge: true, mtu: 1450)) == .fail)
    #expect(state(BridgeRecord(isBridge: true, mtu: nil)) == .unknown)
    #expect(state(BridgeRecord(isBridge: true, mtu: 9000)) == .ok)
    for (link, expected) in [("up", HealthState.fail), ("down", .warn)] {
      let xml = """
        <interface type='bridge' name='br0'><mtu size='1500'/><bridge stp='off' delay='1500'>
        <interface type='ethernet' name='eth0'><link state='\(link)'/></interface></bridge></interface>
        """
      #expect(state(HostXML.bridge(xml, isActive: false)) == expected)
    }
    var surroundings = try DoctorEnvironment()
    surroundings.spec.network.mode = .bridge
    surroundings.spec.network.name = "br7"
    let found = try surroundings.examine().filter { $0.state != .ok }
    #expect(found.map(\.name) == ["bridge"])
  }

  /// The addresses are in the hexadecimal form that the kernel writes on a little-endian host.
  @Test func routesAreParsedFromProcNetRoute() {
    let routes = Workstation.routes(
      in: """
        Iface Destination Gateway Flags RefCnt Use Metric Mask MTU Window IRTT
        eth0\t00000000\t0100000A\t0003\t0\t0\t0\t00000000\t0\t0\t0
        br1\t0001010A\t00000000\t0001\t0\t0\t0\t00FFFFFF\t0\t0\t0
        odd\tzz\t0
        """)
    #expect(routes.map(\.interface) == ["eth0", "br1"])
    #expect(routes.map(\.network.description) == ["0.0.0.0/0", "10.1.1.0/24"])
  }

  /// `plan` and `up` must report these problems up front, not when they create the first VM.
  @Test func planRefusesMissingXorrisoOrImageLargerThanTheDisks() {
    var wanted = Samples.wanted()
    wanted.workstation = Workstation(missingPrograms: [.xorriso])
    let refusals = Planner(wanted, observed: Samples.empty).plan().refusals
    #expect(refusals.map(\.category) == [.hypervisor])
    #expect(Planner(wanted, observed: Samples.complete(wanted)).plan().refusals.isEmpty)
    wanted.workstation = nil
    wanted.image.virtualSize = .gibibytes(4096)
    let nodes = Planner(wanted, observed: Samples.empty).plan().refusals.map(\.subject)
    #expect(nodes == wanted.spec.nodes.map(\.name.description))
  }

  @Test(arguments: ["apparmor", "selinux"])
  func poolOutsideLibvirtsDirectoryIsReportedUnderAppArmorAndSELinux(_ model: String) {
    let module = HostXML.confinement(
      in: "<capabilities><host><secmodel><model>\(model)</model></secmodel></host></capabilities>")
    #expect(Doctor.confinement(of: "/var/lib/libvirt/dcosforge/a", module).map(\.state) == [.ok])
    let check = Doctor.confinement(of: "/home/u/.a", module).first
    #expect(check?.state == (module == .selinux ? .warn : .fail))
    #expect(
      check?.command?.description.contains("virt_image_t") == (module == .selinux ? true : nil))
    #expect(Doctor.confinement(of: "/data/a", nil).isEmpty)
  }

  @Test(arguments: [true, false]) func changedPoolPathWarnsIfThePoolIsActiveAndOtherwiseFails(
    isActive: Bool
  ) throws {
    var surroundings = try DoctorEnvironment()
    let pool = ClusterIdentity(surroundings.spec).pool(on: surroundings.spec.hypervisors[0])
    surroundings.plant = { $0.plantForeign(pool: pool, isActive: isActive) }
    surroundings.spec.hypervisors[0].poolPath = surroundings.scratch.file("other")
    let checks = try surroundings.examine()
    let found = checks.filter { $0.state != .ok }
    #expect(found.map(\.name) == ["pool"] && found.map(\.state) == [isActive ? .warn : .fail])
    #expect(found.allSatisfy { $0.evidence.contains(pool.path) })
    #expect(found.first?.fix.contains("pool-undefine") == !isActive)
    if isActive { #expect(checks.first { $0.name == "pool-path" }?.subject == pool.path) }
  }

  @Test(
    arguments: [
      ("table ip libvirt_network {\n}\n-P FORWARD DROP", "9.0.0", .fail),
      ("-P FORWARD DROP", "11.3.0", .warn), (nil, "11.3.0", .warn), (nil, "9.0.0", nil),
      ("-P FORWARD DROP\n-N LIBVIRT_FWO", "11.3.0", nil), ("-P FORWARD DROP", "9.0.0", nil),
    ] as [(String?, String, HealthState?)])
  func dockerIsReportedOnlyBesideLibvirtsNftablesBackend(
    rules: String?, version: String, state: HealthState?
  ) throws {
    var surroundings = try DoctorEnvironment()
    surroundings.host.version = "QEMU 9.0.0, libvirt \(version)"
    surroundings.workstation.firewall = rules.map(Firewall.init)
    surroundings.workstation.interfaces["docker0"] = .init(isUp: true)
    let check = try surroundings.examine().first { $0.knownFault == "forwarding-dropped" }
    #expect(check?.state == state && check?.fix.contains("firewall_backend") != false)
  }

  /// libvirt chooses its backend when it starts, and the installed programs may change afterwards.
  @Test(
    arguments: [(nil, nil), ("table ip libvirt_network {\n}\n-P FORWARD DROP", .fail)]
      as [(String?, HealthState?)])
  func defaultOfIptablesExcusesDockerUnlessLibvirtsTableIsSeen(
    rules: String?, state: HealthState?
  ) throws {
    var surroundings = try DoctorEnvironment()
    surroundings.host.version = "QEMU 10.0.0, libvirt 11.3.0"
    surroundings.workstation.hostDefects = [.defaultsToIptables]
    surroundings.workstation.firewall = rules.map(Firewall.init)
    surroundings.workstation.interfaces["docker0"] = .init(isUp: true)
    let check = try surroundings.examine().first { $0.knownFault == "forwarding-dropped" }
    #expect(check?.state == state)
  }

  @Test func kernelThatQEMUCannotReadFailsAndSuggestsSetfacl() throws {
    var surroundings = try DoctorEnvironment()
    try surroundings.write(Data("kernel".utf8), to: "closed/kernel")
    surroundings.spec.image.kernel = surroundings.scratch.file("closed/kernel")
    surroundings.host.emulator = .init(user: 64055, group: 1)
    let check = try #require(surroundings.examine().first { $0.name == "image" && $0.state != .ok })
    #expect(check.state == .fail && check.subject == surroundings.scratch.file("closed"))
    #expect(check.command?.steps[0][0] == "setfacl" && check.command?.needsRoot == true)
  }

  @Test func failedClockProbeShowsItsErrorMessage() throws {
    var surroundings = try DoctorEnvironment()
    surroundings.workstation.isClockSynchronised = nil
    surroundings.workstation.clockError = "Failed to connect to bus\n"
    let check = try surroundings.examine().first { $0.name == "clock" }
    #expect(check?.evidence.hasSuffix(": Failed to connect to bus") == true)
  }

  @Test func disksInAnInactivePoolAreUnknownRatherThanMissing() throws {
    var surroundings = try DoctorEnvironment()
    let spec = surroundings.spec
    let path = surroundings.scratch.file("closed/pool")
    var vm = Samples.complete(Samples.wanted(spec)).domains[0]
    vm.disks[0].path = path + "/" + vm.disks[0].path.fileName
    surroundings.plant = { [vm] in
      $0.plantForeign(pool: ClusterIdentity(spec).pool(on: spec.hypervisors[0]), isActive: false)
      $0.plantForeign(domain: vm)
    }
    #expect(try surroundings.examine().first { $0.name == "pool" }?.state == .unknown)
  }
}
