import ForgeLibvirtXML

/// Verifies that hardware virtualization works. It queries only libvirt, so it also works for
/// remote hosts. It is not enough that libvirt lists KVM. Kernels that virtualize in software
/// provide `/dev/kvm` without vmx or svm, and ordinary guests hang on them forever.
package enum KVMCheck {
  /// Returns true if libvirt offers KVM and the host's CPU has vmx or svm. Returns false if any
  /// query fails.
  static func isUsable(_ connection: borrowing ConnectHandle) -> Bool {
    guard let offered = try? connection.domainCapabilities(type: "kvm"), offersKVM(offered),
      let capabilities = try? connection.capabilities(), let cpu = hostCPU(in: capabilities)
    else { return false }
    if virtualises(cpu: cpu) { return true }
    // AMD's CPU models include svm without listing it, so expand the model into its features.
    return (try? connection.expandedCPU(cpu)).map(virtualises(cpu:)) ?? false
  }

  /// Returns true if the domain capabilities XML describes the `kvm` domain type.
  static func offersKVM(_ domainCapabilities: String) -> Bool {
    XMLTree(domainCapabilities, root: "domainCapabilities")?.first("domain")?.text == "kvm"
  }

  /// Extracts the host's `<cpu>` element from the capabilities XML, or returns nil if there is
  /// none.
  static func hostCPU(in capabilities: String) -> String? {
    XMLTree(capabilities, root: "capabilities")?.first("host")?.first("cpu")?.rendered
  }

  /// Returns true if the `<cpu>` XML lists vmx (Intel) or svm (AMD) as an enabled feature.
  static func virtualises(cpu: String) -> Bool {
    let features = XMLTree(cpu, root: "cpu")?.elements("feature") ?? []
    return features.contains { feature in
      ["vmx", "svm"].contains(feature["name"])
        && !["disable", "forbid"].contains(feature["policy"])
    }
  }
}
