import ForgeModel

extension ClusterRules {
  mutating func checkHypervisor(_ hypervisor: HypervisorSpec, at path: String) {
    let uri = hypervisor.uri
    let mode = file.network.mode
    guard decoder.isValid("\(path).uri") else { return }
    let place = place("\(path).uri", path)
    // A URI has the form driver[+transport]://[user@][host]/path[?parameters]
    // (libvirt.org/uri.html). dcosforge defines QEMU domains, and libvirt's test driver accepts
    // domains of any type.
    let driver = uri.prefix { $0 != "+" && $0 != ":" }
    if driver != "qemu", driver != "test" {
      error(
        "hypervisor-driver", "the \(driver) driver is not supported: the VMs require QEMU",
        hint: "use qemu:///system, or qemu+ssh://HOST/system", at: place)
    } else if driver == "qemu", uri.prefix(while: { $0 != "?" }).hasSuffix("/session"),
      mode != .bridge, decoder.isValid("network.mode")
    {
      // The session driver has only the privileges of the user's account
      // (libvirt.org/drvqemu.html).
      warn(
        "hypervisor-session",
        "\(uri) is unprivileged and cannot create a network",
        hint: "use qemu:///system, or network.mode: bridge with a bridge that your user may use",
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
        "bad-value", "\(key) is a path on a remote hypervisor host, where ~ cannot be expanded",
        hint: "use an absolute path", at: self.place(key))
    }
  }

  /// Returns why libvirt would reject the URI when connecting (libvirt.org/uri.html, drvqemu.html).
  private static func fault(inQEMUURI uri: String) -> (summary: String, hint: String)? {
    let transport = uri.prefix { $0 != ":" }.dropFirst("qemu+".count)
    guard ["", "unix", "ssh", "tls", "tcp", "ext"].contains(transport) else {
      return ("unknown libvirt transport \(transport)", "use qemu+ssh://HOST/system")
    }
    let authority = URLAuthority(of: uri)
    let path = uri.prefix { $0 != "?" }.split(separator: "/").dropFirst(
      authority.host.isEmpty ? 1 : 2)
    if path.isEmpty, ["system", "session"].contains(authority.host) {
      return (
        "\(uri) names a host called \(authority.host)",
        "use three slashes: qemu:///\(authority.host)"
      )
    }
    if !authority.host.isEmpty, let fault = authority.fault {
      return ("invalid URI: \(fault)", "for example qemu+ssh://root@hv1/system")
    }
    guard ![["system"], ["session"], ["embed"]].contains(Array(path)) else { return nil }
    return ("the URI must end with /system or /session", "for example qemu:///system")
  }

  mutating func checkHypervisors() {
    let all = file.hypervisors
    guard !all.isEmpty, decoder.isValid("hypervisors") else { return }
    if decoder.places["hypervisor"] != nil {
      error(
        "two-hypervisor-keys", "hypervisor and hypervisors are both set",
        hint: "move hypervisor into the hypervisors list", at: place("hypervisor"))
    }
    var names: Set<String> = []
    var uris: Set<String> = []
    for (index, hypervisor) in all.enumerated() {
      if !names.insert(hypervisor.name).inserted {
        error(
          "duplicate-name", "two hypervisors are named \(hypervisor.name)",
          at: place("hypervisors[\(index)].name"))
      }
      if !uris.insert(hypervisor.uri).inserted {
        error(
          "duplicate-hypervisor", "two hypervisors have the URI \(hypervisor.uri)",
          hint: "list each host once", at: place("hypervisors[\(index)].uri", "hypervisors"))
      }
    }
    if all.allSatisfy(\.isClosed) {
      error(
        "closed-hypervisors", "every hypervisor is closed, so no VM can be created",
        hint: "leave at least one open", at: place("hypervisors"))
    }
    if all.count > 1, file.network.mode != .bridge, decoder.isValid("network.mode") {
      error(
        "separate-networks",
        "with several hypervisors the network cannot be \(file.network.mode.rawValue): each host "
          + "would have a separate network, but DC/OS nodes must reach each other",
        hint: "set network.mode: bridge, with every host bridged to the same network",
        at: place("network.mode", "hypervisors"))
    }
  }

  /// Validates `dcos.region`, which requires masters that dcosforge creates, because their VMs
  /// record the region so that a change can be detected.
  mutating func checkRegion() {
    guard file.dcos.region != nil else { return }
    guard !file.nodes.contains(where: { $0.role == .master && $0.existing.hostKey != nil }) else {
      return error(
        "fault-domains", "dcos.region cannot be set when a master is an existing machine",
        hint: "use the agent attribute host in placement constraints", at: place("dcos.region"))
    }
    warn(
      "fault-domains", "regions and zones have not been tested on a real DC/OS cluster",
      hint: "the agent attribute host can also spread tasks", at: place("dcos.region"))
  }

  mutating func checkHypervisor(of set: ClusterFile.Nodes, at path: String) {
    let names = file.hypervisors.map(\.name)
    guard let wanted = set.hypervisor, !names.contains(wanted), decoder.isValid("hypervisors")
    else { return }
    error(
      "unknown-hypervisor", "unknown hypervisor \(wanted)",
      hint: names.isEmpty
        ? "define it under hypervisors" : "known: \(names.joined(separator: ", "))",
      at: place("\(path).hypervisor"))
  }
}
