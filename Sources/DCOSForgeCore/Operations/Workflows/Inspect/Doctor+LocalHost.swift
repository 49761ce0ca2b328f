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
    if let (state, seen, table) = droppedForwarding(found) {
      var check = finding("forwarding-dropped", state, seen)
      if table != Firewall.iptablesTable {
        check = check.fixed(
          by: "in that table, accept the packets from bridge \(ownBridge), and the replies to them")
      }
      checks.append(check)
    } else if spec.network.mode == .nat, let reason = unreadFirewall {
      checks.append(DoctorCheck("firewall", on: hypervisor.uri, .unknown, reason))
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

  private var ownBridge: String { NetworkDefinition.bridge(of: ClusterIdentity(spec).networkUUID) }

  private var unreadFirewall: String? {
    guard let firewall = workstation.firewall else {
      return workstation.interfaces.isEmpty ? nil : "not checked: only root can read the rules"
    }
    return firewall.hasAllTables ? nil : "only iptables' rules were checked: nft cannot be run"
  }

  /// Returns a failure if a firewall drops the VMs' traffic, or a warning if it only may. libvirt's
  /// iptables backend overrides the other rules of iptables, such as Docker's or ufw's. Its nftables
  /// backend, new in libvirt 10.4, has its own table and overrides nothing.
  private func droppedForwarding(_ found: ObservedHypervisor) -> (
    HealthState, String, table: String
  )? {
    guard spec.network.mode != .bridge else { return nil }
    let defects = workstation.hostDefects
    let isNftables =
      !defects.contains(.usesIptables)
      && (workstation.firewall?.hasLibvirtTable == true || defects.contains(.usesNftables))
    let isIptables =
      !isNftables
      && (!defects.isDisjoint(with: [.usesIptables, .defaultsToIptables])
        || Self.isLibvirt(of: found.host, olderThan: [10, 4])
        || workstation.firewall?.hasLibvirtChains == true)
    let condition = isNftables ? "" : " if libvirt uses its nftables backend"
    guard let firewall = workstation.firewall else {
      let name = workstation.interfaces["docker0"] != nil ? "Docker" : "ufw"
      guard !isIptables, name == "Docker" || defects.contains(.ufwEnabled) else { return nil }
      let seen = "\(name) may cut the VMs off\(condition); only root can read the rules"
      return (.warn, seen, Firewall.iptablesTable)
    }
    let paths = [(Firewall.Path.forward, "forwarded packets"), (.input, "DNS queries to the host")]
    let findings = paths.flatMap { path, packets in
      firewall.obstacles(on: path, from: ownBridge, spec.network.cidr).compactMap {
        obstacle -> (HealthState, String, table: String)? in
        let isOfIptables = obstacle.table == Firewall.iptablesTable
        guard !(isOfIptables && isIptables) else { return nil }
        let cutsOff =
          obstacle.isCertain && (isNftables || !isOfIptables) && path == .forward
          && spec.network.mode != .isolated
        let firewall =
          isOfIptables ? "a firewall such as Docker's or ufw" : "nftables table \(obstacle.table)"
        let seen =
          "\(firewall) \(obstacle.isCertain ? "drops" : "may drop") the VMs' \(packets)"
          + (isOfIptables ? condition : "")
        return (cutsOff ? .fail : .warn, seen, obstacle.table)
      }
    }
    return findings.first { $0.0 == .fail } ?? findings.first
  }

  static func isLibvirt(of host: HostFacts, olderThan version: [Int]) -> Bool {
    let parts = host.version.split(separator: "libvirt ").last?.split(separator: ".") ?? []
    let numbers = parts.prefix { Int($0) != nil }.compactMap { Int($0) }
    return !numbers.isEmpty && numbers.lexicographicallyPrecedes(version)
  }
}
