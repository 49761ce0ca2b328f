package import ForgeModel
import ForgeSupport

/// A fault of a hypervisor that affects its VMs. VMs with the same fault get equal values, so that
/// it is reported only once.
package struct HostFault: Hashable, Sendable {
  /// ``HealthState/fail`` if the fault explains why the node does not respond, or else a warning.
  package let state: HealthState
  package let text: String
  package let code: FaultCode
  /// The command that fixes the fault, or nil if the known fault's remedy applies.
  package let remedy: Remedy?

  fileprivate init(
    _ state: HealthState, _ text: String, _ code: FaultCode, cure: AdvisedCommand? = nil
  ) {
    self.state = state
    self.text = text
    self.code = code
    remedy = cure.map { .external(.configureHost, "on the host", command: $0) }
  }

  package var warning: String { text + (remedy.map { "; \($0.text)" } ?? "") }
}

/// A search for faults in the state of the cluster's network, pool and VMs on one hypervisor.
package struct HostReview: Sendable {
  /// The standard Ethernet MTU, which the nodes assume.
  private static let standardMTU = 1500
  /// The free space below which a paused VM was most likely stopped by a failed write.
  private static let fullPoolThreshold = ByteCount.mebibytes(64)

  private let spec: NetworkSpec
  private let location: String
  private let uri: String
  private let network: NetworkRecord?
  private let pool: PoolRecord?
  private let freeSpace: ByteCount?
  private let detachedCount: Int

  package init(
    _ spec: NetworkSpec, on host: HypervisorSpec, network: NetworkRecord?, pool: PoolRecord? = nil,
    freeSpace: ByteCount? = nil, vms: [DomainRecord]
  ) {
    self.spec = spec
    location = host.name.isEmpty ? "the host" : "host \(host.name)"
    uri = host.uri
    self.network = network
    self.pool = pool
    self.freeSpace = freeSpace
    detachedCount = vms.count(where: \.isDetached)
  }

  /// Returns the fault that affects a VM. `isSilent` means that its node does not respond.
  package func fault(of vm: DomainRecord, isSilent: Bool) -> HostFault? {
    guard vm.state == .running else { return faultOfStoppedVM(of: vm) }
    return (isSilent ? faultOfUnresponsiveVM(of: vm) : nil) ?? smallMTU(of: vm) ?? forwardingFault
  }

  package var forwardingFault: HostFault? {
    guard spec.mode == .nat, network?.localBridge?.isForwarding == false else { return nil }
    return HostFault(
      .warn, "\(location) does not forward packets, so no VM reaches the outside", .forwardingOff,
      cure: .onHypervisor("sysctl -w net.ipv4.ip_forward=1", uri: uri))
  }

  private func faultOfStoppedVM(of vm: DomainRecord) -> HostFault? {
    guard let pool, let (text, code) = vm.fault else { return nil }
    if vm.state == .paused {
      guard let freeSpace, freeSpace < Self.fullPoolThreshold else { return nil }
      return HostFault(.fail, "\(text), and pool \(pool.name) on \(location) is full", code)
    }
    guard !pool.isActive else { return nil }
    let mount = pool.isKnownEmpty ? ", and its directory is empty: is it mounted?" : ""
    return HostFault(.fail, "\(text); pool \(pool.name) on \(location) is inactive" + mount, code)
  }

  private func faultOfUnresponsiveVM(of vm: DomainRecord) -> HostFault? {
    let bridge = vm.interfaces.first?.bridge ?? spec.name
    let isManaged = spec.mode != .bridge
    let attachment = isManaged ? "network \(spec.name)" : "bridge \(bridge)"
    if isManaged, vm.isDetached, network?.isActive != true {
      let state = network == nil ? "does not exist" : "is stopped"
      return HostFault(.fail, "network \(spec.name) on \(location) \(state)", .vmDetached)
    }
    if vm.lacksBridge {
      let text = "bridge \(bridge) on \(location) does not exist"
      return HostFault(.fail, text, isManaged ? .vmDetached : .bridgeMissing)
    }
    if vm.tapDevice?.isBridgeUp == false { return down("bridge", bridge) }
    if vm.isDetached {
      let text = "\(location) has \(detachedCount.of("VM")) detached from \(attachment)"
      return HostFault(.fail, text, .vmDetached)
    }
    if vm.tapDevice?.isUp == false, let tap = vm.interfaces.first?.tap { return down("port", tap) }
    return vm.metadata.flatMap { routingFault(to: $0.address) }
  }

  private func down(_ kind: String, _ device: String) -> HostFault {
    HostFault(
      .fail, "\(kind) \(device) on \(location) is down", .bridgeUnusable,
      cure: .onHypervisor(["ip", "link", "set", "dev", device, "up"], uri: uri))
  }

  private func routingFault(to address: IPv4Address) -> HostFault? {
    guard let bridge = network?.localBridge else { return nil }
    guard let own = bridge.routes.first(where: { $0.interface == bridge.name }) else {
      let gateway = "\(spec.gateway)/\(spec.cidr.prefixLength)"
      return HostFault(
        .fail, "bridge \(bridge.name) on \(location) has lost its address", .bridgeUnusable,
        cure: .onHypervisor(["ip", "address", "add", gateway, "dev", bridge.name], uri: uri))
    }
    if let route = bridge.policyRoutes.first(where: { $0.interface != bridge.name }),
      bridge.policyRoutes.contains(where: { $0.address == address })
    {
      return HostFault(
        .fail, "\(location) \(route.text)", .bridgeUnusable,
        cure: PolicyRoute.exemption(of: spec.cidr, at: uri))
    }
    let narrower = bridge.routes.first {
      $0.interface != bridge.name && $0.network.contains(address)
        && $0.network.prefixLength > own.network.prefixLength
    }
    return narrower.map { route in
      HostFault(
        .fail, "\(location) routes \(route.network) via \(route.interface), not to the VMs",
        .bridgeUnusable,
        cure: .onHypervisor(
          ["ip", "route", "delete", "\(route.network)", "dev", route.interface], uri: uri))
    }
  }

  private func smallMTU(of vm: DomainRecord) -> HostFault? {
    guard let mtu = vm.tapDevice?.mtu, mtu < Self.standardMTU, let tap = vm.interfaces.first?.tap
    else { return nil }
    return HostFault(
      .warn, "its port \(tap) on \(location) has MTU \(mtu), below \(Self.standardMTU)", .pathMTU)
  }
}
