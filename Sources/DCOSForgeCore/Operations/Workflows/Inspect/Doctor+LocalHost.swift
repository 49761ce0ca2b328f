import ForgeHealth
import ForgeModel
import ForgePlanning

extension Doctor {
  func localFaults(_ hypervisor: HypervisorSpec, _ found: ObservedHypervisor) -> [DoctorCheck] {
    guard hypervisor.isLocal else { return [] }
    func has(_ defect: Workstation.HostDefect) -> Bool { workstation.hostDefects.contains(defect) }
    func finding(_ id: String, _ state: HealthState = .fail, _ seen: String? = nil) -> DoctorCheck {
      let fault = KnownFaults.named(id)?.addressed(toHypervisor: hypervisor.uri)
      // A custom socket may lead to another host or out of a container, so the finding is only a
      // warning.
      let state = hypervisor.uri.contains("socket=") ? .warn : state
      var check = DoctorCheck("libvirt", on: hypervisor.uri, state, seen ?? fault?.title ?? id)
      check.remedies = fault?.next ?? []
      check.knownFault = id
      return check
    }
    var checks: [DoctorCheck] = []
    if has(.noQEMUImg) { checks.append(finding("qemu-img-missing")) }
    if has(.noTun) { checks.append(finding("tun-missing")) }
    if has(.noVirtlogd), hypervisor.uri.hasSuffix("/system") {
      checks.append(finding("virtlogd-down"))
    }
    let active = found.networks.filter(\.isActive).map(\.name)
    if spec.network.mode == .nat, lacksNATRule(found) {
      let seen = "the firewall has no NAT rule for \(spec.network.cidr): no VM reaches the outside"
      checks.append(finding("forwarding-off", .warn, seen))
    }
    if let (state, seen) = droppedForwarding(found) {
      checks.append(finding("forwarding-dropped", state, seen))
    }
    guard spec.network.mode != .bridge, !active.contains(spec.network.name) else { return checks }
    if hypervisor.isSession { checks.append(finding("bridge-not-permitted")) }
    if has(.noDnsmasq) { checks.append(finding("dnsmasq-missing")) }
    // libvirt has had an nftables backend since version 10.4.
    if has(.noIptables), has(.noNft) || Self.isLibvirt(of: found.host, olderThan: [10, 4]) {
      checks.append(finding("host-firewall-missing"))
    }
    if has(.dnsPortTaken) {
      checks.append(finding("dnsmasq-port-taken", .fail, "port 53 is in use on all addresses"))
    } else if active.isEmpty, has(.dnsPortBound) || has(.dhcpPortBound) {
      let port = has(.dnsPortBound) ? 53 : 67
      checks.append(
        finding("dnsmasq-port-taken", .warn, "port \(port) is in use: the network may not start"))
    }
    return checks
  }

  private func lacksNATRule(_ found: ObservedHypervisor) -> Bool {
    let network = found.networks.first { $0.uuid == ClusterIdentity(spec).networkUUID }
    guard network?.localBridge != nil, let firewall = workstation.firewall else { return false }
    return !firewall.masquerades(spec.network.cidr)
  }

  /// Returns a failure if another firewall drops the VMs' traffic, or a warning if it only may. The
  /// nftables backend, new in libvirt 10.4, has its own table and cannot override Docker's or ufw's
  /// policy.
  private func droppedForwarding(_ found: ObservedHypervisor) -> (HealthState, String)? {
    let defects = workstation.hostDefects
    guard spec.network.mode != .bridge, !defects.contains(.usesIptables) else { return nil }
    let isNftables =
      workstation.firewall?.hasLibvirtTable == true || defects.contains(.usesNftables)
    let prefersIptables =
      defects.contains(.defaultsToIptables) || Self.isLibvirt(of: found.host, olderThan: [10, 4])
    guard isNftables || !prefersIptables else { return nil }
    let condition = isNftables ? "" : " if libvirt uses its nftables backend"
    guard let firewall = workstation.firewall else {
      let name = workstation.interfaces["docker0"] != nil ? "Docker" : "ufw"
      guard name == "Docker" || defects.contains(.ufwEnabled) else { return nil }
      return (.warn, "\(name) may cut the VMs off\(condition); only root can read the rules")
    }
    let bridge = NetworkDefinition.bridge(of: ClusterIdentity(spec).networkUUID)
    let dropped = [
      (Firewall.Path.forward, "forwarded packets"), (.input, "DNS queries to the host"),
    ]
    .filter { firewall.drops($0.0, from: bridge, spec.network.cidr) }
    guard let (path, packets) = dropped.first, isNftables || !firewall.hasLibvirtChains else {
      return nil
    }
    return (
      isNftables && path == .forward && spec.network.mode != .isolated ? .fail : .warn,
      "a firewall such as Docker's or ufw drops the VMs' \(packets)\(condition)"
    )
  }

  static func isLibvirt(of host: HostFacts, olderThan version: [Int]) -> Bool {
    let parts = host.version.split(separator: "libvirt ").last?.split(separator: ".") ?? []
    let numbers = parts.prefix { Int($0) != nil }.compactMap { Int($0) }
    return !numbers.isEmpty && numbers.lexicographicallyPrecedes(version)
  }
}
