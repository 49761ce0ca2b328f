package import ForgePlanning

/// Specifies when a dcosforge command may run without holding the cluster's lock (lease) on every
/// hypervisor.
package struct LeasePolicy: Sendable {
  /// If this is true, the command skips unreachable hypervisors and runs on the others.
  package let skipsUnreachable: Bool
  /// This is true for dcosforge commands that free disk space. They run even if libvirt has no
  /// space to store the cluster's lock (lease).
  package let freesSpace: Bool

  package init(skipsUnreachable: Bool = false, freesSpace: Bool = false) {
    self.skipsUnreachable = skipsUnreachable
    self.freesSpace = freesSpace
  }
}

extension Command {
  /// How the command locks the cluster on its hypervisors. `repair` can safely skip unreachable
  /// hypervisors, because anything that it creates is planned from `Observer.observe`, which
  /// requires every hypervisor.
  package var leasePolicy: LeasePolicy {
    switch self {
    case .up, .wipe, .snapshot, .adopt: LeasePolicy()
    case .start, .restart, .backup, .restore, .repair: LeasePolicy(skipsUnreachable: true)
    case .stop, .disks: LeasePolicy(skipsUnreachable: true, freesSpace: true)
    case .destroy: LeasePolicy(freesSpace: true)
    }
  }
}
