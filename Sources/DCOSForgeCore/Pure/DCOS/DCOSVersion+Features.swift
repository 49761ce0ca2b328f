package import ForgeModel

/// Where the releases differ, each named once.
///
/// Source: the tags 1.11.0 to 2.2.1 of `dcos/dcos`.
extension DCOSVersion {
  /// The branches whose rules are known here, in words.
  package static let supported = "1.11 to 2.2"

  /// Whether it belongs to ``supported``.
  package var isSupported: Bool { self >= DCOSVersion(1, 11, 0) && self < DCOSVersion(2, 3, 0) }

  /// The newest release of each branch.
  package static let newest = [
    DCOSVersion(1, 11, 13), DCOSVersion(1, 12, 5), DCOSVersion(1, 13, 10), DCOSVersion(2, 0, 6),
    DCOSVersion(2, 1, 3), DCOSVersion(2, 2, 1),
  ]

  /// The newest release of its branch; nil for a branch that is not supported.
  package var newestOfBranch: DCOSVersion? { Self.newest.first(where: isOfBranch) }

  /// Whether it belongs to the same branch, such as 1.11, as another release.
  func isOfBranch(_ other: DCOSVersion) -> Bool { (major, minor) == (other.major, other.minor) }

  /// From 1.12 on telegraf takes the place of dcos-metrics, and dcos-check-runner runs the checks.
  package var hasTelegraf: Bool { self >= DCOSVersion(1, 12, 0) }
  /// From 1.13 on fluent-bit ships logs.
  package var hasFluentBit: Bool { self >= DCOSVersion(1, 13, 0) }
  /// From 1.13 on bouncer (over cockroach) takes the place of dcos-oauth.
  package var hasBouncer: Bool { self >= DCOSVersion(1, 13, 0) }
  /// From 2.1 on there are calico and etcd.
  package var hasCalico: Bool { self >= DCOSVersion(2, 1, 0) }
  /// Up to 2.0 there is dcos-history.
  package var hasHistory: Bool { self < DCOSVersion(2, 1, 0) }

  /// Up to 2.1 masters report to the makers by dcos-signal.
  var hasSignal: Bool { self < DCOSVersion(2, 2, 0) }

  /// From 1.12.5 and 1.13.4 on masters have dcos-diagnostics-mesos-state.
  var savesMesosState: Bool {
    self >= DCOSVersion(1, 13, 4) || (major, minor) == (1, 12) && patch >= 5
  }

  /// From 2.0 on (Mesos 1.9) the master drains agents itself.
  package var drainsAgents: Bool { self >= DCOSVersion(2, 0, 0) }

  /// Whether marking an unreachable agent gone is sure to end its tasks (MESOS-9545, Mesos 1.9).
  package var endsUnreachableTasks: Bool { self >= DCOSVersion(2, 0, 0) }

  /// 1.11 sets `MESOS_SLAVE_REMOVAL_RATE_LIMIT=1/20mins` (`gen/dcos-config.yaml`).
  package var limitsAgentRemoval: Bool { self < DCOSVersion(1, 12, 0) }

  /// Up to 2.0.4 an agent that was drained while empty drops the next task it gets (MESOS-10118).
  package var dropsTaskAfterDrain: Bool { drainsAgents && self < DCOSVersion(2, 0, 5) }

  /// Whether the installer's preflight takes docker-init's version for Docker's, which fails
  /// every Docker from 19.03 on.
  package var misreadsDockerVersion: Bool {
    switch (major, minor) {
    case (1, 11): patch <= 11
    case (1, 12): patch <= 4
    case (1, 13): patch <= 3
    default: false
    }
  }

  /// Whether the installer's preflight demands the group `nogroup`.
  package var demandsNogroup: Bool {
    switch (major, minor) {
    case (1, 11): patch <= 11
    case (1, 12): patch <= 4
    case (1, 13): patch <= 5
    default: false
    }
  }

  /// Whether dcos-net cannot start on an Enterprise Linux that has NetworkManager's unit.
  ///
  /// `add_config` in `dcos-net-setup.py` takes its file for its directory; 2.1.3 has the fix.
  package var failsWithNetworkManager: Bool {
    switch (major, minor, patch) {
    case (2, 1, 2), (2, 2, ...1): true
    default: false
    }
  }

  /// Whether SELinux may enforce the `targeted` policy.
  package var allowsEnforcingSELinux: Bool { self >= DCOSVersion(1, 12, 0) }

  /// Whether masters keep data together besides ZooKeeper's: CockroachDB's.
  package var hasSharedDatabase: Bool { self >= DCOSVersion(1, 13, 0) }

  /// The form in which dcos-net stores its state; no release reads a later one.
  package var netStateForm: Int {
    switch (major, minor, patch) {
    case (2, 2..., _), (3..., _, _): 3
    case (1, 13, 9...), (2, 0, 4...), (2, 1, _): 2
    default: 1
    }
  }

  /// How many masters must serve before the release's own services go on.
  package var masterStart: MasterStart {
    switch (major, minor, patch) {
    case (2, 1, 1...), (2, 2..., _), (3..., _, _): .localServer
    case (2, 0, 6...), (1, 13, 10...): .majority
    default: .allMasters
    }
  }

  /// What the services of a master wait for (`dcos_internal_utils/exhibitor.py`).
  package enum MasterStart: Sendable {
    /// Exhibitor says that all masters serve and exactly one leads.
    case allMasters
    /// Exhibitor says that a majority serves and exactly one leads.
    case majority
    /// The master's own ZooKeeper leads or follows.
    case localServer
  }
}
