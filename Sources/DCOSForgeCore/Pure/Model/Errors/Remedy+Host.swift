extension Remedy {
  package static let startHypervisor = external(
    .startHypervisor, "check that the hypervisor host is up and that libvirtd is running")

  package static let freeHostSpace = external(
    .freeSpace,
    "free up space on the hypervisor host; `dcosforge disks` lists the disks that no VM uses")

  package static let freeLocalSpace = external(
    .freeSpace,
    "free up space on that file system; if it holds the pool, `dcosforge disks` lists the disks "
      + "that no VM uses")
}

extension ForgeError {
  package func needs(_ action: ExternalAction) -> Bool {
    next.contains { if case .external(action, _) = $0.action { true } else { false } }
  }
}
