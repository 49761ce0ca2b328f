import ForgeLibvirtXML

/// A check of hardware virtualization that queries only libvirt, and so works for remote hosts. It
/// is not enough that libvirt lists KVM: kernels that virtualize in software provide `/dev/kvm`
/// without vmx or svm, and ordinary guests hang on them forever.
package enum KVMCheck {
  static func isUsable(_ connection: borrowing ConnectHandle) -> Bool {
    guard let offered = try? connection.domainCapabilities(type: "kvm"), offersKVM(offered),
      let capabilities = try? connection.capabilities(), let cpu = hostCPU(in: capabilities)
    else { return false }
    if virtualises(cpu: cpu) { return true }
    // AMD's CPU models include svm without listing it, so expand the model into its features.
    return (try? connection.expandedCPU(cpu)).map(virtualises(cpu:)) ?? false
  }

  static func offersKVM(_ domainCapabilities: String) -> Bool {
    XMLTree(domainCapabilities, root: "domainCapabilities")?.first("domain")?.text == "kvm"
  }

  static func hostCPU(in capabilities: String) -> String? {
    XMLTree(capabilities, root: "capabilities")?.first("host")?.first("cpu")?.rendered
  }

  static func virtualises(cpu: String) -> Bool {
    let features = XMLTree(cpu, root: "cpu")?.elements("feature") ?? []
    return features.contains { feature in
      ["vmx", "svm"].contains(feature["name"])
        && !["disable", "forbid"].contains(feature["policy"])
    }
  }
}
