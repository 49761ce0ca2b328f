import Testing

@testable import ForgeLibvirtXML
@testable import ForgeModel
@testable import ForgePlanning
@testable import ForgeTestBasics
@testable import ForgeTestPlans
@testable import ForgeTestSamples

@Suite(.limited(.cpu)) struct XMLTests {
  private let blueprint = Blueprint(Samples.wanted())
  private let paths = DomainXML.Paths(
    disk: "/pool/disk.qcow2", seed: "/pool/seed.iso", console: "/pool/console.log")

  private func domain() -> DomainDefinition {
    var domain = blueprint.domain(Samples.spec.nodes[1], on: HypervisorSpec(), usesKVM: false)
    domain.metadata.parts = [.memory: "8.0 GiB", .userKey: "f00"]
    return domain
  }

  /// Returns the sample domain's XML with a disk, a description and a CPU added by hand.
  private func edited(cpu: String) -> String {
    let disk = "<disk><source file='/srv/mine.img'/><target dev='vdc'/></disk>"
    let xml = DomainXML.render(domain(), paths: paths).replacing(
      "</devices>", with: disk + "</devices>")
    return xml.replacing("<vcpu", with: "<description>mine</description><cpu>\(cpu)</cpu><vcpu")
  }

  @Test(arguments: ["network", "bridge"])
  func xmlForReattachingAnInterfaceMovesItToATemporaryNetworkAndBack(type: String) throws {
    func domain(_ source: String) -> String {
      "<domain><devices><interface type='\(type)'><source \(source)/><target dev='vnet0'/>"
        + "</interface></devices></domain>"
    }
    let updates = try #require(
      DomainXML.interfaceUpdates(
        live: domain("\(type)='n' portid='p'"), defined: domain("\(type)='n'"), via: "detour"))
    #expect(XMLTree(updates.away)?["type"] == "network")
    #expect(XMLTree(updates.away)?.first("source")?["network"] == "detour")
    #expect(XMLTree(updates.back)?["type"] == type)
    #expect(XMLTree(updates.back)?.first("source")?[type] == "n")
    #expect(!updates.back.contains("portid"))
  }

  @Test func makingADomainMigratableRemovesMigratableOffAndKeepsTheRestOfItsXML() throws {
    let old = "<domain><title>mine</title><cpu mode='host-passthrough' migratable='off'/></domain>"
    let new = try #require(DomainXML.migratable(old))
    #expect(!new.contains("migratable") && new.contains("host-passthrough") && new.contains("mine"))
    #expect(DomainXML.migratable(new) == nil)
  }

  @Test func resizingADomainKeepsXMLElementsThatWereAddedByHand() throws {
    var wanted = domain()
    wanted.size.memory = .mebibytes(1)
    wanted.size.vcpus = 7
    let data = DataDisk(mount: "/dcos/volume0", size: .gibibytes(1))
    wanted.dataVolumes = [.init(data, named: "disk.data-0.qcow2", defaultPool: wanted.pool)]
    func resized(cpu: String) -> String? {
      DomainXML.resized(
        edited(cpu: cpu), to: wanted, parts: [.memory, .vcpus], data: ["/pool/disk.data-0.qcow2"])
    }
    let xml = try #require(resized(cpu: "<topology sockets='2'/>"))
    let tree = try #require(XMLTree(xml, root: "domain"))
    #expect(tree.elements("memory").map(\.text) == ["1048576"] && tree.first("vcpu")?.text == "7")
    #expect(tree.first("description")?.text == "mine" && !xml.contains("topology"))
    #expect(DomainXML.diskRecords(of: tree).map(\.path).contains("/srv/mine.img"))
    let targets = DomainXML.disks(of: tree).compactMap { $0.first("target")?["dev"] }
    #expect(targets.suffix(2) == ["vdc", "vdd"])
    #expect(resized(cpu: "<numa/>") == nil)
  }

  // MARK: Golden files

  @Test func networkXMLMatchesGoldenFiles() throws {
    var network = try #require(blueprint.network)
    try Goldens.expect(NetworkXML.render(network), is: "libvirt/network-nat.xml")
    network.mode = .isolated
    network.hosts = []
    try Goldens.expect(NetworkXML.render(network), is: "libvirt/network-isolated.xml")
  }

  @Test func poolXMLMatchesGoldenFile() throws {
    try Goldens.expect(
      PoolXML.render(blueprint.identity.pool(on: HypervisorSpec())), is: "libvirt/pool.xml")
  }

  @Test func volumeXMLMatchesGoldenFilesForOverlayBaseAndSeed() throws {
    let overlay = VolumeDefinition(
      name: "lxzk01.qcow2", capacity: .gibibytes(60), format: .qcow2, backing: "base.qcow2")
    let backing = VolumeXML.Backing(path: "/pool/base.qcow2", format: "qcow2")
    try Goldens.expect(
      VolumeXML.render(overlay, backing: backing), is: "libvirt/volume-overlay.xml")
    let base = VolumeDefinition(name: "base.qcow2", capacity: .gibibytes(2), format: .qcow2)
    try Goldens.expect(VolumeXML.render(base, backing: nil), is: "libvirt/volume-base.xml")
    let seed = VolumeDefinition(name: "seed.iso", capacity: .mebibytes(1), format: .raw)
    try Goldens.expect(VolumeXML.render(seed, backing: nil), is: "libvirt/volume-seed.xml")
  }

  @Test func domainXMLMatchesGoldenFilesForEmulationAndKVM() throws {
    var domain = domain()
    try Goldens.expect(
      DomainXML.render(domain, paths: paths), is: "libvirt/domain-emulated.xml")
    domain.usesKVM = true
    domain.attachment = .bridge("br0")
    domain.directBoot = .init(
      kernel: "/boot/vmlinuz", initrd: "/boot/initrd.img",
      arguments: "root=/dev/vda console=ttyS0 quiet=\"a & b\"")
    var paths = paths
    paths.console = nil
    try Goldens.expect(
      DomainXML.render(domain, paths: paths), is: "libvirt/domain-kvm-direct-boot.xml")
  }

  @Test func leaseXMLMatchesGoldenFileAndRoundTripsThroughMetadata() throws {
    let lease = Lease(
      cluster: "dcos_gsi", uuid: "a3a1f7de-7a30-4d0c-9f3c-0f4b2a7a4c11",
      holder: LockHolder(
        user: "alice", host: "desk", pid: 4711, command: "up", since: 1_772_442_764_120),
      origin: "here", renewalCount: 3, renewed: 1_772_442_779_120)
    let machine = try #require(
      LeaseXML.Machine(
        """
        <capabilities><host><cpu><arch>x86_64</arch></cpu></host>
        <guest><os_type>hvm</os_type><arch name='i686'><domain type='qemu'/></arch></guest>
        <guest><os_type>hvm</os_type>
        <arch name='x86_64'><domain type='kvm'/><domain type='qemu'/></arch></guest></capabilities>
        """))
    try Goldens.expect(LeaseXML.render(lease, on: machine), is: "libvirt/lease.xml")
    #expect(LeaseXML.lease(in: LeaseXML.metadata(lease), uuid: lease.uuid) == lease)
  }

  @Test(arguments: [
    ("<arch name='x86_64'><domain type='kvm'/></arch>", "kvm"),
    ("<arch name='x86_64'><domain type='test'/></arch>", "test"),
    ("<arch name='x86_64'/>", nil), ("", nil),
  ])
  func leaseDomainTypeIsTakenFromTheHypervisorsCapabilities(_ guest: String, _ type: String?) {
    let machine = LeaseXML.Machine(
      "<capabilities><guest><os_type>hvm</os_type>\(guest)</guest></capabilities>")
    #expect(machine?.type == type)
    #expect(LeaseXML.Machine("<capabilities/>") == nil)
    #expect(LeaseXML.Machine("nonsense") == nil)
  }

  /// Queries for other hosts in the site's DNS domain must be forwarded upstream.
  @Test func networkWithCustomDNSDomainIsNotLocalOnly() throws {
    var spec = Samples.spec
    spec.network.domain = "dc1.example.com"
    let network = try #require(Blueprint(Samples.wanted(spec)).network)
    let xml = NetworkXML.render(network)
    #expect(xml.contains(#"<domain name="dc1.example.com" localOnly="no">"#), "\(xml)")
    #expect(xml.contains("<hostname>lxzk01.dc1.example.com</hostname>"))
  }

  // MARK: Parsing

  @Test func networkXMLRoundTrips() throws {
    let wanted = try #require(blueprint.network)
    let read = try #require(NetworkXML.read(NetworkXML.render(wanted)))
    #expect(read.mode == wanted.mode && read.cidr == wanted.cidr && read.gateway == wanted.gateway)
    #expect(read.hosts == wanted.hosts.sorted { $0.address < $1.address })
    #expect(read.dns.count == wanted.hosts.count)
  }

  @Test(arguments: [
    ("<network><ip family='ipv6' address='fd00::1' prefix='64'/></network>", nil),
    ("<network><ip address='192.168.7.1' prefix='20'/></network>", "192.168.0.0/20"),
    ("<network><ip address='192.168.7.1' netmask='255.255.255.0'/></network>", "192.168.7.0/24"),
    ("<network><ip address='192.168.7.1'/></network>", "192.168.7.0/24"),
    ("<network><ip address='192.168.7.1' prefix='99'/></network>", nil),
    ("<network><ip address='nonsense' prefix='24'/></network>", nil),
    ("<network/>", nil),
  ])
  func cidrOfUnmanagedNetworkIsReadFromPrefixOrNetmask(_ xml: String, _ cidr: String?) throws {
    #expect(try #require(NetworkXML.read(xml)).cidr?.description == cidr)
  }

  @Test(arguments: [
    "", "x", "<domain/>", "<network>", "<network><ip", "\0", "<network>&bad;</network>",
  ])
  func readingMalformedNetworkXMLReturnsNil(_ xml: String) {
    #expect(NetworkXML.read(xml) == nil)
  }

  @Test func incompleteDHCPHostsOfUnmanagedNetworkAreSkipped() throws {
    let read = try #require(
      NetworkXML.read(
        """
        <network><ip address='10.0.0.1' prefix='24'><dhcp><range start='10.0.0.2' end='10.0.0.9'/>
        <host mac='52:54:00:00:00:01' ip='10.0.0.3'/><host name='x' ip='10.0.0.3'/>
        <host mac='52:54:00:00:00:02' name='ok' ip='10.0.0.4'/>
        <host mac='52:54:00:00:00:02' name='Not A Name' ip='10.0.0.5'/></dhcp></ip></network>
        """))
    #expect(read.hosts.map(\.name) == [Samples.name("ok")])
  }

  /// The key tells an operator who has lost the state directory which VM to trust.
  @Test func domainMetadataContainsTheFullPublicHostKey() throws {
    let node = Samples.spec.nodes[1]
    let definition = blueprint.domain(node, on: HypervisorSpec(), usesKVM: false)
    let key = [UInt8](repeating: 1, count: 32)
    #expect(definition.metadata.parts[.hostKey] == "ssh-ed25519 \(HostKey.base64(of: key))")
    let read = try #require(DomainXML.metadata(in: DomainXML.metadataXML(definition.metadata)))
    #expect(read == definition.metadata)
    #expect(read.parts[.hostKey].flatMap(HostKey.publicKey) == key)
    #expect(read.awaitsQuorumVerification)
  }

  @Test func vmMetadataWithMissingOrInvalidXMLAttributeIsRejected() {
    let whole = """
      <dcosforge:node xmlns:dcosforge='urn:dcosforge:mark:1' \
      cluster='c' node='n' role='agent' address='10.1.1.13' generation='1'>\
      <dcosforge:user-key>f00</dcosforge:user-key></dcosforge:node>
      """
    let metadata = DomainXML.metadata(in: whole)
    #expect(metadata?.node == Samples.name("n"))
    #expect(metadata?.parts == [.userKey: "f00"])
    #expect(metadata?.awaitsQuorumVerification == false, "what older machines do not say")
    for part in [
      "cluster='c'", "node='n'", "role='agent'", "address='10.1.1.13'", "generation='1'",
    ] {
      #expect(DomainXML.metadata(in: whole.replacing(part, with: "")) == nil)
    }
    for number in ["one", "0", "-1", "1.5", "9223372036854775807"] {
      #expect(DomainXML.metadata(in: whole.replacing("'1'", with: "'\(number)'")) == nil)
    }
    #expect(DomainXML.metadata(in: whole.replacing("node='n'", with: "node='N N'")) == nil)
    #expect(
      DomainXML.metadata(in: whole.replacing("dcosforge:node", with: "dcosforge:other")) == nil)
    #expect(DomainXML.metadata(in: "") == nil)
  }

  /// With a value such as `Int64.min`, computing a time difference would overflow.
  @Test func leaseMetadataWithOutOfRangeNumberIsRejected() throws {
    let lease = Lease(
      cluster: "c", uuid: "u",
      holder: LockHolder(user: "a", host: "h", pid: 11, command: "up", since: 12),
      origin: "o", renewalCount: 13, renewed: 14)
    let whole = LeaseXML.metadata(lease)
    #expect(LeaseXML.lease(in: whole, uuid: "u") == lease)
    for number in ["11", "12", "13", "14"] {
      for wild in ["-9223372036854775808", "9223372036854775807", "1e300", ""] {
        let text = whole.replacing("\"\(number)\"", with: "\"\(wild)\"")
        #expect(text != whole && LeaseXML.lease(in: text, uuid: "u") == nil, "\(text)")
      }
    }
  }

  @Test func consoleLogPathIsReadFromDomainXML() {
    let xml = DomainXML.render(domain(), paths: paths)
    #expect(DomainXML.consoleFile(in: xml) == "/pool/console.log")
    #expect(DomainXML.consoleFile(in: "<domain><devices><serial/></devices></domain>") == nil)
  }
}
