import Testing

@testable import ForgeHealth
@testable import ForgeModel
@testable import ForgePlanning
@testable import ForgeTestPlans
@testable import ForgeTestSamples

@Suite struct HostReviewTests {
  private var spec = Samples.spec.network
  private var network = NetworkRecord(name: "n", uuid: "u", isActive: true, cidr: nil, hosts: [])
  private var pool = PoolRecord(name: "p", uuid: "u", isActive: true)
  private var vm = DomainRecord(name: "vm", uuid: "u", state: .running, metadata: nil)

  init() {
    var interface = DomainRecord.Interface(mac: "02:00:00:00:00:01", sources: [])
    interface.tap = "vnet3"
    interface.bridge = "br0"
    vm.interfaces = [interface]
    vm.tapDevice = .init(isAttached: true, isBridgeUp: true, mtu: 1500)
    vm.metadata = Blueprint(Samples.wanted()).metadata(Samples.spec.nodes[1])
    let route = Workstation.Route(interface: "br0", network: spec.cidr)
    network.localBridge = .init(name: "br0", routes: [route], isForwarding: true)
  }

  private func fault(isSilent: Bool = true, freeSpace: ByteCount? = nil) -> HostFault? {
    HostReview(
      spec, on: HypervisorSpec(), network: network, pool: pool, freeSpace: freeSpace, vms: [vm]
    )
    .fault(of: vm, isSilent: isSilent)
  }

  @Test func healthyHypervisorIsNotBlamedForAnUnresponsiveNode() { #expect(fault() == nil) }

  @Test mutating func vmDetachedFromItsBridgeIsReportedOnlyWhenTheNodeIsUnresponsive() {
    vm.isDetached = true
    #expect(fault()?.code == .vmDetached)
    #expect(fault(isSilent: false) == nil)
  }

  @Test mutating func aBridgeNameIsQuotedInTheSuggestedCommand() {
    vm.tapDevice?.isBridgeUp = false
    vm.interfaces[0].bridge = "x;reboot"
    #expect(fault()?.code == .bridgeUnusable)
    #expect(fault()?.remedy?.line == "ip link set dev 'x;reboot' up")
  }

  @Test mutating func bridgeThatIsMissingDownOrWithoutAddressIsReported() {
    network.localBridge?.routes = []
    #expect(fault()?.remedy?.line == "ip address add 10.1.1.1/24 dev br0")
    vm.tapDevice?.isBridgeUp = false
    #expect(fault()?.remedy?.line == "ip link set dev br0 up")
    vm.tapDevice?.isBridgeUp = nil
    #expect(fault()?.text == "bridge br0 on the host does not exist")
  }

  @Test mutating func conflictingRouteOrDownTapDeviceGetsAnIPCommandAsRemedy() throws {
    let narrower = try #require(IPv4Network("10.1.1.0/25"))
    network.localBridge?.routes.append(.init(interface: "tun0", network: narrower))
    #expect(fault()?.remedy?.line == "ip route delete 10.1.1.0/25 dev tun0")
    vm.tapDevice?.isUp = false
    #expect(fault()?.remedy?.line == "ip link set dev vnet3 up")
  }

  @Test mutating func disabledIPForwardingCausesAWarningOnlyOnANATNetwork() {
    network.localBridge?.isForwarding = false
    #expect(fault(isSilent: false)?.state == .warn)
    spec.mode = .isolated
    #expect(fault(isSilent: false) == nil)
  }

  @Test mutating func fullOrInactivePoolIsReportedAsTheCauseOfPausedOrStoppedVM() {
    vm.state = .paused
    #expect(fault(freeSpace: .mebibytes(1))?.text.hasSuffix("is full") == true)
    #expect(fault(freeSpace: .mebibytes(1024)) == nil)
    vm.state = .shutoff
    pool.isActive = false
    #expect(fault()?.text == "the VM is shut off; pool p on the host is inactive")
  }

  @Test(arguments: [
    ("5270:\tfrom all lookup 52\n32766:\tfrom all lookup main\n", true),
    ("9:\tfrom all to 8.8.8.8 lookup main\n10:\tnot from all fwmark 0xca6c lookup 52\n", true),
    ("9:\tfrom all lookup main suppress_prefixlength 0\n10:\tfrom all lookup 52\n", false),
    ("1:\tfrom all to 10.1.1.0/24 lookup main\n5270:\tfrom all lookup 52\n", false),
  ])
  mutating func vpnTableIsBlamedIfARuleSelectsItBeforeTheMainTable(rules: String, isBlamed: Bool)
    throws
  {
    let address = try #require(vm.metadata?.address)
    network.localBridge?.policyRoutes = PolicyRoute.all(
      in: rules + "\(address) dev vpn0 table 52 src 100.64.0.7 uid 0 \\    cache \n")
    #expect(fault()?.text.contains("via vpn0 (table 52)") == (isBlamed ? true : nil))
    #expect(!isBlamed || fault()?.remedy?.line == "ip rule add to 10.1.1.0/24 lookup main pref 1")
  }
}
