import ForgeDCOS
import ForgeModel

/// The known faults of a failed upgrade or rolling configuration change.
extension KnownFaults {
  /// The message from `exhibitor.py` while a restarted master's services wait for the others.
  private static let waitsForAll = "Expected…servers and 1 leader, got"

  static let upgrades: [KnownFault] = [
    KnownFault(
      "master-waits-for-all", "a restarted master waits until all masters are serving",
      signs: [
        .init(.journal(.mesosMaster), waitsForAll), .init(.journal(.mesosDNS), waitsForAll),
        .init(.journal(.dnsForwarder), waitsForAll), .init(.journal(.marathon), waitsForAll),
        .init(.error, waitsForAll),
      ],
      cause:
        "up to 1.13.9 and 2.0.5, and in 2.1.0, a master's services start only when Exhibitor "
        + "reports all masters as serving: while one is down, no other master recovers from a "
        + "restart",
      fix: "recover the master that is down first; do not restart any other master until then",
      command: .dcosforge("status"),
      source: "dcos/dcos packages/bootstrap/extra/dcos_internal_utils/exhibitor.py"),
    KnownFault(
      "marathon-migration", "Marathon was stopped while migrating its data to a new version",
      signs: [.init(.journal(.marathon), "Migration Failed: Migration is already in progress")],
      cause:
        "Marathon left the znode /marathon/state/migration-in-progress behind and, up to DC/OS "
        + "2.0, does not start while it exists: the data may be partially migrated",
      fix:
        "restore a snapshot, or rebuild the cluster with the old version and restore the "
        + "pre-upgrade backup; both lose the changes since then; see the upgrading guide "
        + "(`man dcosforge`)",
      command: .dcosforge("logs NODE --component marathon"),
      source: "mesosphere/marathon ZkPersistenceStore.scala, pull request 5662"),
    KnownFault(
      "marathon-older", "Marathon's data was written by a newer version",
      signs: [.init(.journal(.marathon), "Migration from…is not supported as it is newer than")],
      cause:
        "a master with a newer version has been the leader; Marathon's data cannot be downgraded",
      fix: "upgrade this master to the version of the others; to roll back, "
        + "see the upgrading guide (`man dcosforge`)",
      command: .exec("cat /opt/mesosphere/etc/dcos-version.json", onEvery: .master),
      source: "mesosphere/marathon storage/migration/Migration.scala"),
    KnownFault(
      "marathon-options", "Marathon does not recognize one of its options",
      signs: [
        .init(
          .journal(.marathon), "Unknown option '", "has been removed as of",
          "has been removed in Marathon")
      ],
      cause:
        "/var/lib/dcos/marathon/environment contains an option from an older version; upgrades "
        + "do not modify that file",
      fix: "remove the option from that file on every master, then restart dcos-marathon",
      command: .exec("cat /var/lib/dcos/marathon/environment", onEvery: .master),
      source: "mesosphere/marathon DeprecatedFeaturesSet.scala, MarathonConf.scala; Scallop"),
    KnownFault(
      "mesos-master-older", "the Mesos registry was written by a newer version",
      signs: [.init(.journal(.mesosMaster), "missing the following minimum capabilities")],
      cause: "a newer version recorded drained agents or quotas, which this version cannot read",
      fix:
        "upgrade this master to the version of the others; before a rollback, reactivate agents "
        + "and remove quotas", command: .dcosforge("logs NODE --component mesos-master"),
      source: "apache/mesos src/master/master.cpp"),
    KnownFault(
      "docker-cluster-store", "Docker rejects a setting that DC/OS wrote",
      signs: [.init(.journal(.docker), "'cluster-store'…have been removed")],
      cause:
        "DC/OS 2.1 and later write cluster-store to /etc/docker/daemon.json on agents; Docker "
        + "23 no longer supports it",
      fix: "downgrade Docker, for example to 19.03.5 or 18.09.9, which stops its containers",
      command: .onNode("cat /etc/docker/daemon.json"),
      source:
        "dcos/dcos packages/calico/extra/create-calico-docker-network.py; moby/moby 23.0 "
        + "cmd/dockerd/daemon.go"),
    KnownFault(
      "telegraf-ownership", "Telegraf cannot write to its directory",
      signs: [.init(.journal(.otherUnits), "/run/dcos/telegraf…ermission denied")],
      cause:
        "an upgrade to a version before 1.13.10, 2.0.6 or 2.1.1 may leave Telegraf's directory "
        + "owned by root; existing tasks keep running, but new ones do not start on this node",
      fix: "if root owns /run/dcos/telegraf, chown it to dcos_telegraf",
      command: .onNode("ls -lR /run/dcos/telegraf"),
      source: "dcos/dcos pull requests 3570, 3571, 4943, 7368"),
    KnownFault(
      "activation-torn", "DC/OS package activation was interrupted",
      signs: [.init(.error, "Unable to swap active packages")],
      cause:
        "the machine went down while the old packages were being swapped for the new ones; "
        + "DC/OS cannot recover from this automatically", command: .onNode("ls -l /opt/mesosphere"),
      next: [.wipe("NODE")],
      source: "dcos/dcos pkgpanda/__init__.py: recover_swap_active"),
  ]
}
