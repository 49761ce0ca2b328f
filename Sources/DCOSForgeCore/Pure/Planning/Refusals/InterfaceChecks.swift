import ForgeModel

/// The checks of the hosts' network interfaces. A bridge's addresses and its administrative state
/// are known only for the workstation, because libvirt's udev backend reports neither.
struct InterfaceChecks {
  let inventory: ClusterInventory
  private var spec: ClusterSpec { inventory.spec }

  private var interfaces: [String: Workstation.Interface] {
    inventory.blueprint.wanted.workstation?.interfaces ?? [:]
  }

  /// Returns a refusal for each node that has the address of a hypervisor or the workstation. The
  /// VM would compete for the address, and dcosforge would connect to the host instead.
  func hostAddressRefusals(_ starting: [NodeSpec]) -> [ForgeError] {
    var holders: [IPv4Address: String] = [:]
    for hypervisor in spec.hypervisors {
      guard let address = hypervisor.host.flatMap({ IPv4Address($0.name) }) else { continue }
      holders[address] = hypervisor.uri
    }
    for (name, interface) in interfaces where spec.jumpHost == nil {
      for address in interface.addresses { holders[address] = "interface \(name) of this machine" }
    }
    return starting.compactMap { node in
      let isLoopback = node.address.rawValue >> 24 == 127
      guard let holder = holders[node.address], !isLoopback else { return nil }
      // A node whose VM is already running may share its address with the workstation, because
      // dcosforge may be running on that node itself.
      guard inventory.vm(of: node.name)?.record.state != .running else { return nil }
      return ForgeError(
        .refused, "address is in use by a host", on: node.name.description,
        observed: "\(holder) has \(node.address)",
        next: [
          .edit("for a new node, choose a free address"),
          .external(.configureHost, "give the host another address"),
        ])
    }
  }

  func bridgeCheck(_ hypervisor: HypervisorSpec, startsVMs: Bool) -> HostCheck {
    let name = hypervisor.bridge ?? spec.network.name
    let cidr = spec.network.cidr
    var check = HostCheck(.network, seen: "nodes use host bridge \(name)")
    guard hypervisor.isLocal, !interfaces.isEmpty else { return check }
    guard let bridge = interfaces[name] else {
      // A missing bridge is only a warning, because dcosforge may run in a container whose local
      // libvirt socket leads to the host.
      if startsVMs { check.warnings = ["this machine has no bridge \(name): VMs may not start"] }
      return check
    }
    let routes =
      inventory.blueprint.wanted.workstation?.routes.filter { $0.network.overlaps(cidr) } ?? []
    // Routing problems are only warnings, because a router or a routing table other than the main
    // one may lead to the nodes.
    if !bridge.isUp, startsVMs {
      check.refusals = [
        ForgeError(
          .refused, "is down", on: "bridge \(name)", observed: "its VMs would be unreachable",
          next: [.external(.configureHost, "bring it up, as with `ip link set BRIDGE up`")])
      ]
    } else if !bridge.isUp {
      check.warnings = ["bridge \(name) is down"]
    } else if routes.isEmpty {
      check.warnings = ["this machine has no route to \(cidr): give \(name) an address in it"]
    } else if let address = bridge.addresses.first, startsVMs,
      !bridge.addresses.contains(where: cidr.contains),
      !routes.contains(where: { $0.interface == name && $0.network.prefixLength > 0 })
    {
      check.warnings = ["bridge \(name) has \(address), which is outside network.cidr \(cidr)"]
    }
    return check
  }
}
