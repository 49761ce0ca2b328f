extension Remedy {
  package static let startHypervisor = external(
    .startHypervisor, "check that the hypervisor host is up and that libvirtd is running")

  package static var freeHostSpace: Remedy {
    external(.freeSpace, "free up space on the hypervisor host; \(unusedDisks)")
  }

  package static var freeLocalSpace: Remedy {
    external(.freeSpace, "free up space on that file system; if it holds the pool, \(unusedDisks)")
  }

  private static var unusedDisks: String { "\(dcosforge: "disks") lists the disks that no VM uses" }

  package static func readLibvirtLog(at uri: String) -> Remedy {
    external(
      .configureHost, "check the libvirt log on the hypervisor host",
      command: .onHypervisor("journalctl -u libvirtd -u virt*d.service", uri: uri))
  }
}

extension ForgeError {
  package func needs(_ action: ExternalAction) -> Bool {
    next.contains { $0.action == .external(action) }
  }
}
