/// The leases that a command can do without.
package struct LeasePolicy: Sendable {
  /// Whether it runs on the reachable hypervisors alone.
  package let skipsUnreachable: Bool
  /// Whether it runs where libvirt has no space to save the lease.
  package let freesSpace: Bool

  package init(skipsUnreachable: Bool = false, freesSpace: Bool = false) {
    self.skipsUnreachable = skipsUnreachable
    self.freesSpace = freesSpace
  }

  /// What `repair` creates is planned from `Observer.observe`, which needs every hypervisor.
  package init(command: String) {
    self.init(
      skipsUnreachable: ["start", "stop", "restart", "backup", "restore", "disks", "repair"]
        .contains(command),
      freesSpace: ["stop", "disks", "destroy"].contains(command))
  }
}
