package import ForgeModel

/// These properties name the differences between DC/OS versions, so that each is defined in one
/// place. The sources are the tags 1.11.0 to 2.2.1 of `dcos/dcos`.
extension DCOSVersion {
  /// This text describes the supported range of DC/OS versions in messages.
  package static let supported = "1.11 to 2.2"

  package var isSupported: Bool { self >= DCOSVersion(1, 11, 0) && self < DCOSVersion(2, 3, 0) }

  /// Lists the newest patch release of each supported minor version.
  package static let newest = [
    DCOSVersion(1, 11, 13), DCOSVersion(1, 12, 5), DCOSVersion(1, 13, 10), DCOSVersion(2, 0, 6),
    DCOSVersion(2, 1, 3), DCOSVersion(2, 2, 1),
  ]

  /// Returns the newest patch release of the same minor version, or nil if that minor version is
  /// not supported.
  package var newestPatchRelease: DCOSVersion? { Self.newest.first(where: hasSameMinorVersion) }

  /// Returns true if both versions have the same major and minor number, such as 1.11.
  func hasSameMinorVersion(_ other: DCOSVersion) -> Bool {
    (major, minor) == (other.major, other.minor)
  }

  /// Starting with 1.12, Telegraf replaces dcos-metrics, and dcos-check-runner runs the checks.
  package var hasTelegraf: Bool { self >= DCOSVersion(1, 12, 0) }
  /// Starting with 1.13, Fluent Bit ships the logs.
  package var hasFluentBit: Bool { self >= DCOSVersion(1, 13, 0) }
  /// Starting with 1.13, Bouncer, which stores its data in CockroachDB, replaces dcos-oauth.
  package var hasBouncer: Bool { self >= DCOSVersion(1, 13, 0) }
  /// Starting with 2.1, DC/OS includes Calico and etcd.
  package var hasCalico: Bool { self >= DCOSVersion(2, 1, 0) }
  /// DC/OS includes the dcos-history service up to 2.0.
  package var hasHistory: Bool { self < DCOSVersion(2, 1, 0) }

  /// Up to 2.1, masters send telemetry to the vendor with dcos-signal.
  var hasSignal: Bool { self < DCOSVersion(2, 2, 0) }

  /// Starting with 1.12.5 and 1.13.4, masters run the dcos-diagnostics-mesos-state service.
  var savesMesosState: Bool {
    self >= DCOSVersion(1, 13, 4) || (major, minor) == (1, 12) && patch >= 5
  }

  /// Starting with 2.0 (Mesos 1.9), the Mesos master can drain agents itself.
  package var drainsAgents: Bool { self >= DCOSVersion(2, 0, 0) }

  /// Starting with 2.0 (Mesos 1.9), marking an unreachable agent as gone reliably terminates its
  /// tasks (MESOS-9545).
  package var endsUnreachableTasks: Bool { self >= DCOSVersion(2, 0, 0) }

  /// Starting with 1.13 (Marathon 1.8), Marathon releases the persistent volumes of a task that
  /// ends because its agent is marked gone (MARATHON-8607). No version releases those of a task
  /// that had ended before, for example in a drain.
  package var releasesVolumesOfGoneAgents: Bool { self >= DCOSVersion(1, 13, 0) }

  /// DC/OS 1.11 sets `MESOS_SLAVE_REMOVAL_RATE_LIMIT=1/20mins` in `gen/dcos-config.yaml`.
  package var limitsAgentRemoval: Bool { self < DCOSVersion(1, 12, 0) }

  /// In 2.0.0 to 2.0.4, an agent that was drained while it had no tasks drops the next task that it
  /// receives (MESOS-10118).
  package var dropsTaskAfterDrain: Bool { drainsAgents && self < DCOSVersion(2, 0, 5) }

  /// This is true if the installer's preflight check mistakes docker-init's version for Docker's.
  /// Such a check rejects Docker 19.03 and later.
  package var misreadsDockerVersion: Bool {
    switch (major, minor) {
    case (1, 11): patch <= 11
    case (1, 12): patch <= 4
    case (1, 13): patch <= 3
    default: false
    }
  }

  /// This is true if the installer's preflight check requires the group `nogroup` to exist.
  package var requiresNogroup: Bool {
    switch (major, minor) {
    case (1, 11): patch <= 11
    case (1, 12): patch <= 4
    case (1, 13): patch <= 5
    default: false
    }
  }

  /// This is true if dcos-net cannot start on Enterprise Linux when NetworkManager's unit is
  /// installed. The cause is that `add_config` in `dcos-net-setup.py` mistakes a file path for its
  /// directory. DC/OS 2.1.3 contains the fix.
  package var failsWithNetworkManager: Bool {
    switch (major, minor, patch) {
    case (2, 1, 2), (2, 2, ...1): true
    default: false
    }
  }

  /// This is true if DC/OS supports SELinux in enforcing mode with the `targeted` policy.
  package var allowsEnforcingSELinux: Bool { self >= DCOSVersion(1, 12, 0) }

  /// This is true if the masters replicate a CockroachDB database in addition to ZooKeeper's data.
  package var hasSharedDatabase: Bool { self >= DCOSVersion(1, 13, 0) }

  /// This is the version of the format in which dcos-net stores its state. No DC/OS release can
  /// read a newer format than its own.
  package var netStateFormat: Int {
    switch (major, minor, patch) {
    case (2, 2..., _), (3..., _, _): 3
    case (1, 13, 9...), (2, 0, 4...), (2, 1, _): 2
    default: 1
    }
  }

  /// Returns the ZooKeeper condition that a master's services wait for before they start.
  package var masterStart: MasterStart {
    switch (major, minor, patch) {
    case (2, 1, 1...), (2, 2..., _), (3..., _, _): .localServer
    case (2, 0, 6...), (1, 13, 10...): .majority
    default: .allMasters
    }
  }

  /// Specifies the ZooKeeper condition that a master's services wait for at startup
  /// (`dcos_internal_utils/exhibitor.py`).
  package enum MasterStart: Sendable {
    /// Exhibitor must report that all masters are serving and exactly one is the leader.
    case allMasters
    /// Exhibitor must report that a majority of masters is serving and exactly one is the leader.
    case majority
    /// The master's own ZooKeeper server must be the leader or a follower.
    case localServer
  }
}
