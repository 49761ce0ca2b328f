package import ForgePlanning

/// The conditions under which a command may run without the lease on every hypervisor.
package struct LeasePolicy: Sendable {
  package let skipsUnreachable: Bool
  /// Whether the command frees disk space, and so runs even if libvirt has no space for the lease.
  package let freesSpace: Bool

  package init(skipsUnreachable: Bool = false, freesSpace: Bool = false) {
    self.skipsUnreachable = skipsUnreachable
    self.freesSpace = freesSpace
  }
}

extension Command {
  /// The command's policy. `repair` can safely skip unreachable hypervisors, because whatever it
  /// creates is planned from `Observer.observe`, which requires every hypervisor.
  package var leasePolicy: LeasePolicy {
    switch self {
    case .up, .wipe, .snapshot, .adopt, .keys: LeasePolicy()
    case .start, .restart, .drain, .backup, .restore, .repair: LeasePolicy(skipsUnreachable: true)
    case .stop, .disks: LeasePolicy(skipsUnreachable: true, freesSpace: true)
    case .destroy: LeasePolicy(freesSpace: true)
    }
  }
}
