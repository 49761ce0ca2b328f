/// The run that holds a cluster's lock, for a blocked run to report.
package struct LockHolder: Hashable, Sendable {
  package var user: String
  package var host: String
  package var pid: Int32
  package var command: String
  /// The run's start, in milliseconds since 1970 by its own host's clock.
  package var since: Int64

  package init(user: String, host: String, pid: Int32, command: String, since: Int64) {
    self.user = user
    self.host = host
    self.pid = pid
    self.command = command
    self.since = since
  }
}

/// The exclusive right to change a cluster, stored on the hypervisor so that runs from every
/// workstation see it. A lease is a libvirt domain that is never started. Its name is derived from
/// the cluster's, so only one can exist. Its UUID belongs to the holder, so a run can never change
/// another run's lease.
package struct Lease: Hashable, Sendable {
  package var cluster: String
  /// The UUID that the run generated, in lowercase with hyphens.
  package var uuid: String
  package var holder: LockHolder
  /// The identity of the file lock that the holder took on its workstation. If another run has
  /// obtained that same file lock, the lease's holder must be dead.
  package var origin: String
  /// The number of renewals, whose change shows that the holder is alive.
  package var renewalCount: Int
  /// The time of the last renewal, in milliseconds since 1970 by the holder's clock.
  package var renewed: Int64

  package init(
    cluster: String, uuid: String, holder: LockHolder, origin: String, renewalCount: Int,
    renewed: Int64
  ) {
    self.cluster = cluster
    self.uuid = uuid
    self.holder = holder
    self.origin = origin
    self.renewalCount = renewalCount
    self.renewed = renewed
  }

  package var domainName: String { Self.domainName(of: cluster) }

  package static func domainName(of cluster: String) -> String { domainPrefix + cluster }

  package static let domainPrefix = "dcosforge-lease-"
}
