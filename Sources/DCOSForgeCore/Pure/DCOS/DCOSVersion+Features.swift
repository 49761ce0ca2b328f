package import ForgeModel

/// The differences between DC/OS versions, from the tags 1.11.0 to 2.2.1 of `dcos/dcos`.
extension DCOSVersion {
  package static let supported = "1.11 to 2.2"

  package var isSupported: Bool { self >= DCOSVersion(1, 11, 0) && self < DCOSVersion(2, 3, 0) }

  /// The newest patch release of each supported minor version.
  package static let newest = [
    DCOSVersion(1, 11, 13), DCOSVersion(1, 12, 5), DCOSVersion(1, 13, 10), DCOSVersion(2, 0, 6),
    DCOSVersion(2, 1, 3), DCOSVersion(2, 2, 1),
  ]

  package var newestPatchRelease: DCOSVersion? { Self.newest.first(where: hasSameMinorVersion) }

  func hasSameMinorVersion(_ other: DCOSVersion) -> Bool {
    (major, minor) == (other.major, other.minor)
  }

  /// Whether Telegraf replaces dcos-metrics, and dcos-check-runner runs the checks.
  package var hasTelegraf: Bool { self >= DCOSVersion(1, 12, 0) }
  package var hasFluentBit: Bool { self >= DCOSVersion(1, 13, 0) }
  /// Whether Bouncer, which stores its data in CockroachDB, replaces dcos-oauth.
  package var hasBouncer: Bool { self >= DCOSVersion(1, 13, 0) }
  /// Whether DC/OS includes Calico and etcd.
  package var hasCalico: Bool { self >= DCOSVersion(2, 1, 0) }
  package var hasHistory: Bool { self < DCOSVersion(2, 1, 0) }

  /// Whether masters send telemetry to the vendor with dcos-signal.
  var hasSignal: Bool { self < DCOSVersion(2, 2, 0) }

  /// Whether masters run dcos-diagnostics-mesos-state.
  var savesMesosState: Bool {
    self >= DCOSVersion(1, 13, 4) || (major, minor) == (1, 12) && patch >= 5
  }

  /// Whether Marathon declines the offers of an agent in a maintenance window. That is the default
  /// from Marathon 1.7 on, and DC/OS 1.11 leaves it off.
  package var honorsMaintenance: Bool { self >= DCOSVersion(1, 12, 0) }

  /// Whether the Mesos master can drain agents itself (Mesos 1.9).
  package var drainsAgents: Bool { self >= DCOSVersion(2, 0, 0) }

  /// Whether marking an unreachable agent as gone reliably ends its tasks (Mesos 1.9, MESOS-9545).
  package var endsUnreachableTasks: Bool { self >= DCOSVersion(2, 0, 0) }

  /// Whether Marathon releases the persistent volumes of a task that ends because its agent is
  /// marked gone (Marathon 1.8, MARATHON-8607). No version does so for a task that had ended
  /// before, as in a drain.
  package var releasesVolumesOfGoneAgents: Bool { self >= DCOSVersion(1, 13, 0) }

  /// Whether Marathon can wipe one instance of a pod (Marathon 1.6.544, `PodsResource.scala`).
  package var wipesPodInstances: Bool { self >= DCOSVersion(1, 11, 5) }

  /// Whether Mesos removes at most one lost agent in 20 minutes (`MESOS_SLAVE_REMOVAL_RATE_LIMIT`
  /// in `gen/dcos-config.yaml`).
  package var limitsAgentRemoval: Bool { self < DCOSVersion(1, 12, 0) }

  /// Whether a drained agent may drop its next task (MESOS-10118).
  package var dropsTaskAfterDrain: Bool { drainsAgents && self < DCOSVersion(2, 0, 5) }

  /// Whether preflight mistakes docker-init's version for Docker's, and so rejects 19.03 and later.
  package var misreadsDockerVersion: Bool {
    switch (major, minor) {
    case (1, 11): patch <= 11
    case (1, 12): patch <= 4
    case (1, 13): patch <= 3
    default: false
    }
  }

  /// Whether preflight requires the group `nogroup`.
  package var requiresNogroup: Bool {
    switch (major, minor) {
    case (1, 11): patch <= 11
    case (1, 12): patch <= 4
    case (1, 13): patch <= 5
    default: false
    }
  }

  /// Whether dcos-net cannot start on Enterprise Linux when NetworkManager's unit is installed.
  /// `add_config` in `dcos-net-setup.py` mistakes a file path for its directory, which 2.1.3 fixes.
  package var failsWithNetworkManager: Bool {
    switch (major, minor, patch) {
    case (2, 1, 2), (2, 2, ...1): true
    default: false
    }
  }

  /// Whether DC/OS supports enforcing SELinux with the `targeted` policy.
  package var allowsEnforcingSELinux: Bool { self >= DCOSVersion(1, 12, 0) }

  /// Whether the masters replicate a CockroachDB database besides ZooKeeper's data.
  package var hasSharedDatabase: Bool { self >= DCOSVersion(1, 13, 0) }

  /// The version of dcos-net's state format. No release can read a newer format than its own.
  package var netStateFormat: Int {
    switch (major, minor, patch) {
    case (2, 2..., _), (3..., _, _): 3
    case (1, 13, 9...), (2, 0, 4...), (2, 1, _): 2
    default: 1
    }
  }

  package var masterStart: MasterStart {
    switch (major, minor, patch) {
    case (2, 1, 1...), (2, 2..., _), (3..., _, _): .localServer
    case (2, 0, 6...), (1, 13, 10...): .majority
    default: .allMasters
    }
  }

  /// The ZooKeeper condition that a master's services await (`dcos_internal_utils/exhibitor.py`).
  package enum MasterStart: Sendable {
    /// Exhibitor's report that all masters are serving, with exactly one leader.
    case allMasters
    /// Exhibitor's report that a majority is serving, with exactly one leader.
    case majority
    /// The master's own server being the leader or a follower.
    case localServer
  }
}
