import ForgeHealth
import ForgeModel
import ForgePlanning

extension Doctor {
  /// Checks a hypervisor that runs on the workstation for known faults.
  ///
  /// The result is empty for a remote hypervisor.
  func localFaults(_ hypervisor: HypervisorSpec, _ found: ObservedHypervisor) -> [DoctorCheck] {
    guard hypervisor.isLocal else { return [] }
    func has(_ defect: Workstation.HostDefect) -> Bool { workstation.hostDefects.contains(defect) }
    func finding(_ id: String, _ state: HealthState = .fail, _ seen: String? = nil) -> DoctorCheck {
      let fault = KnownFaults.named(id)
      // A custom socket may lead to another host or out of a container, so the finding is only a
      // warning.
      let state = hypervisor.uri.contains("socket=") ? .warn : state
      var check = DoctorCheck("libvirt", on: hypervisor.uri, state, seen ?? fault?.title ?? id)
      check.fix = fault?.fix ?? ""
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
    guard network?.localBridge != nil, let rules = workstation.natRules else { return false }
    return !rules.split(separator: "\n").contains {
      $0.contains("\(spec.network.cidr)") && $0.lowercased().contains("masquerade")
    }
  }

  static func isLibvirt(of host: HostFacts, olderThan version: [Int]) -> Bool {
    let parts = host.version.split(separator: "libvirt ").last?.split(separator: ".") ?? []
    let numbers = parts.prefix { Int($0) != nil }.compactMap { Int($0) }
    return !numbers.isEmpty && numbers.lexicographicallyPrecedes(version)
  }
}
