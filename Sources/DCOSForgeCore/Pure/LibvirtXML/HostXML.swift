package import ForgeModel

/// The XML that describes the hypervisor host (`https://libvirt.org/formatcaps.html`).
package enum HostXML {
  /// Returns QEMU's user and group IDs, from the `dac` security label, such as `+64055:+109`.
  package static func emulator(in capabilities: String) -> HostFacts.Account? {
    let models = XMLTree(capabilities, root: "capabilities")?.first("host")?.elements("secmodel")
    let model = models?.first { $0.first("model")?.text == "dac" }
    let numbers = model?.first("baselabel")?.text.split(separator: ":").map { part in
      part.hasPrefix("+") ? UInt32(part.dropFirst()) : nil
    }
    guard let numbers, numbers.count == 2, let user = numbers[0], let group = numbers[1] else {
      return nil
    }
    return HostFacts.Account(user: user, group: group)
  }

  package static func confinement(in capabilities: String) -> HostFacts.Confinement? {
    let models = XMLTree(capabilities, root: "capabilities")?.first("host")?.elements("secmodel")
    return models?.compactMap { HostFacts.Confinement(rawValue: $0.first("model")?.text ?? "") }
      .first
  }

  package static func domainTypes(in capabilities: String) -> Set<String>? {
    guard let root = XMLTree(capabilities, root: "capabilities") else { return nil }
    let all = root.elements("guest").compactMap { $0.first("arch") }
    let domains = all.filter { $0["name"] == "x86_64" }.flatMap { $0.elements("domain") }
    return Set(domains.compactMap { $0["type"] })
  }

  package static func bridge(_ interface: String, isActive: Bool) -> BridgeRecord {
    let root = XMLTree(interface, root: "interface")
    let mtu = root?.first("mtu")?["size"].flatMap { Int($0) }
    var bridge = BridgeRecord(isBridge: root?["type"] == "bridge", mtu: mtu)
    bridge.isActive = isActive
    bridge.hasLinkedPort = (root?.first("bridge")?.elements("interface") ?? []).contains {
      $0.first("link")?["state"] == "up"
    }
    return bridge
  }
}
