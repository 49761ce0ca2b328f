import ForgeModel

/// Rules over the hypervisors and the nodes that are bound to one.
extension ClusterRules {
  mutating func checkHypervisor(_ hypervisor: HypervisorSpec, at path: String) {
    let (uri, mode) = (hypervisor.uri, file.network.mode)
    guard decoder.isSound("\(path).uri") else { return }
    let place = place("\(path).uri", path)
    // libvirt.org/uri.html: driver[+transport]://[user@][host]/path[?parameters]. The domains that
    // we write are QEMU's; libvirt's own test driver takes any.
    let driver = uri.prefix { $0 != "+" && $0 != ":" }
    if driver != "qemu", driver != "test" {
      error(
        "hypervisor-driver", "\(driver) refuses the machines, which are made for QEMU",
        hint: "qemu:///system, or qemu+ssh://HOST/system", at: place)
    } else if driver == "qemu", uri.prefix(while: { $0 != "?" }).hasSuffix("/session"),
      mode != .bridge, decoder.isSound("network.mode")
    {
      // libvirt.org/drvqemu.html: a session driver has the rights of its account.
      warn(
        "hypervisor-session",
        "\(uri) has the rights of an account only, and those do not make a network",
        hint: "qemu:///system, or network.mode: bridge with a bridge that the account may use",
        at: place)
    }
    if let fault = HypervisorHost.fault(inURI: uri, trustsNetwork: hypervisor.trustsNetwork) {
      error("hypervisor-transport", fault.summary, hint: fault.hint, at: place)
    } else if driver == "qemu", let (summary, hint) = Self.fault(inQEMUURI: uri) {
      error("hypervisor-uri", summary, hint: hint, at: place)
    }
    let keys = ["\(path).pool_path", "image.kernel", "image.initrd"]
    for key in keys where driver == "qemu" && !hypervisor.isLocal && decoder.homePaths.contains(key)
    {
      error(
        "bad-value", "\(key) is on the hypervisor's host, whose home directory is not known",
        hint: "write an absolute path", at: self.place(key))
    }
  }

  /// What libvirt would refuse when it connects (libvirt.org/uri.html, drvqemu.html).
  private static func fault(inQEMUURI uri: String) -> (summary: String, hint: String)? {
    let transport = uri.prefix { $0 != ":" }.dropFirst("qemu+".count)
    guard ["", "unix", "ssh", "tls", "tcp", "ext"].contains(transport) else {
      return ("libvirt has no transport \(transport)", "use qemu+ssh://HOST/system")
    }
    let authority = URLAuthority(of: uri)
    let path = uri.prefix { $0 != "?" }.split(separator: "/").dropFirst(
      authority.host.isEmpty ? 1 : 2)
    if path.isEmpty, ["system", "session"].contains(authority.host) {
      return (
        "\(uri) names a host called \(authority.host)",
        "write three slashes: qemu:///\(authority.host)"
      )
    }
    if !authority.host.isEmpty, let fault = authority.fault {
      return ("the URI cannot be used: \(fault)", "such as qemu+ssh://root@hv1/system")
    }
    guard ![["system"], ["session"], ["embed"]].contains(Array(path)) else { return nil }
    return ("the URI must end with /system or /session", "such as qemu:///system")
  }

  /// What several hypervisors must keep to.
  mutating func checkHypervisors() {
    let all = file.hypervisors
    guard !all.isEmpty, decoder.isSound("hypervisors") else { return }
    if decoder.places["hypervisor"] != nil {
      error(
        "two-hypervisor-keys", "hypervisor and hypervisors are both given",
        hint: "move it into the list", at: place("hypervisor"))
    }
    var names: Set<String> = []
    var uris: Set<String> = []
    for (index, hypervisor) in all.enumerated() {
      if !names.insert(hypervisor.name).inserted {
        error(
          "duplicate-name", "two hypervisors are called \(hypervisor.name)",
          at: place("hypervisors[\(index)].name"))
      }
      if !uris.insert(hypervisor.uri).inserted {
        error(
          "duplicate-hypervisor", "two hypervisors are \(hypervisor.uri)",
          hint: "name each host once", at: place("hypervisors[\(index)].uri", "hypervisors"))
      }
    }
    if all.allSatisfy(\.isClosed) {
      error(
        "closed-hypervisors", "every hypervisor is closed, and no machine can be made",
        hint: "leave one open", at: place("hypervisors"))
    }
    if all.count > 1, file.network.mode != .bridge, decoder.isSound("network.mode") {
      error(
        "separate-networks",
        "with several hypervisors the network cannot be \(file.network.mode.rawValue): each host "
          + "would have a network of its own, and DC/OS's nodes must reach each other",
        hint: "network.mode: bridge, with a bridge of every host into one network",
        at: place("network.mode", "hypervisors"))
    }
  }

  /// The region is noted on the machines that dcosforge makes, so that a change is noticed.
  mutating func checkRegion() {
    guard file.dcos.region != nil else { return }
    guard !file.nodes.contains(where: { $0.role == .master && $0.existing.hostKey != nil }) else {
      return error(
        "fault-domains", "a cluster with a master on an existing machine has no region",
        hint: "use the agents' attribute host in constraints", at: place("dcos.region"))
    }
    warn(
      "fault-domains", "regions and zones were not tried on a real DC/OS",
      hint: "the agents' attribute host spreads tasks, too", at: place("dcos.region"))
  }

  /// A node may be bound to a hypervisor that there is.
  mutating func checkHypervisor(of set: ClusterFile.Nodes, at path: String) {
    let names = file.hypervisors.map(\.name)
    guard let wanted = set.hypervisor, !names.contains(wanted), decoder.isSound("hypervisors")
    else { return }
    error(
      "unknown-hypervisor", "there is no hypervisor \(wanted)",
      hint: names.isEmpty
        ? "list them under hypervisors" : "known: \(names.joined(separator: ", "))",
      at: place("\(path).hypervisor"))
  }
}
