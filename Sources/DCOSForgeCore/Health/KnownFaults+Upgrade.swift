import ForgeDCOS

/// What an upgrade or a rolling change leaves behind when it goes wrong.
extension KnownFaults {
  /// What a restarted master's services say while they wait, as `exhibitor.py` writes it.
  private static let waitsForAll = "Expected…servers and 1 leader, got"

  static let upgrades: [KnownFault] = [
    KnownFault(
      "master-waits-for-all", "a restarted master waits until every master serves",
      signs: [
        .init(.journal(.mesosMaster), waitsForAll), .init(.journal(.mesosDNS), waitsForAll),
        .init(.journal(.dnsForwarder), waitsForAll), .init(.journal(.marathon), waitsForAll),
        .init(.error, waitsForAll),
      ],
      cause:
        "up to 1.13.9 and 2.0.5, and in 2.1.0, a master's services start only when Exhibitor sees "
        + "all masters serve: while one is down, no other comes back after a restart",
      fix: "bring the master that is down back first; restart no other one until then",
      command: "dcosforge status",
      source: "dcos/dcos packages/bootstrap/extra/dcos_internal_utils/exhibitor.py"),
    KnownFault(
      "marathon-migration", "Marathon was stopped while it brought its data to a new release",
      signs: [.init(.journal(.marathon), "Migration Failed: Migration is already in progress")],
      cause:
        "it left the znode /marathon/state/migration-in-progress, and up to DC/OS 2.0 does not "
        + "start while that exists: the data may be half old, half new",
      fix: "restore the backup of before the upgrade, which removes the znode too",
      command: "dcosforge logs NODE --component marathon",
      source: "mesosphere/marathon ZkPersistenceStore.scala, pull request 5662"),
    KnownFault(
      "marathon-older", "Marathon finds the data of a newer Marathon",
      signs: [.init(.journal(.marathon), "Migration from…is not supported as it is newer than")],
      cause: "a master of a newer release has led; no way leads back for Marathon's data",
      fix: "bring this master to the release of the others, or restore the backup on all",
      command: "dcosforge exec --role master -- cat /opt/mesosphere/etc/dcos-version.json",
      source: "mesosphere/marathon storage/migration/Migration.scala"),
    KnownFault(
      "marathon-options", "Marathon does not know one of its options",
      signs: [
        .init(
          .journal(.marathon), "Unknown option '", "has been removed as of",
          "has been removed in Marathon")
      ],
      cause:
        "/var/lib/dcos/marathon/environment has an option of an older release; an upgrade leaves "
        + "that file as it is",
      fix: "remove the option there on every master, then restart dcos-marathon",
      command: "dcosforge exec --role master -- cat /var/lib/dcos/marathon/environment",
      source: "mesosphere/marathon DeprecatedFeaturesSet.scala, MarathonConf.scala; Scallop"),
    KnownFault(
      "mesos-master-older", "the Mesos master finds the registry of a newer one",
      signs: [.init(.journal(.mesosMaster), "missing the following minimum capabilities")],
      cause:
        "drained agents or quotas were recorded by a newer release, which this one cannot read",
      fix:
        "bring this master to the release of the others; before one goes back, agents are "
        + "reactivated and quotas removed",
      command: "dcosforge logs NODE --component mesos-master",
      source: "apache/mesos src/master/master.cpp"),
    KnownFault(
      "docker-cluster-store", "Docker refuses a setting that DC/OS wrote",
      signs: [.init(.journal(.docker), "'cluster-store'…have been removed")],
      cause:
        "DC/OS 2.1 and later write cluster-store into /etc/docker/daemon.json on agents; Docker 23 "
        + "no longer has it",
      fix: "install an older Docker again, such as 19.03.5 or 18.09.9",
      command: "dcosforge exec --node NODE -- cat /etc/docker/daemon.json",
      source:
        "dcos/dcos packages/calico/extra/create-calico-docker-network.py; moby/moby 23.0 "
        + "cmd/dockerd/daemon.go"),
    KnownFault(
      "telegraf-ownership", "Telegraf does not run",
      cause:
        "an upgrade to a release before 1.13.10, 2.0.6 or 2.1.1 may leave its folder to root; old "
        + "tasks run on, and new ones do not start on this node",
      fix: "if root owns the folder, give it to dcos_telegraf, then restart dcos-telegraf",
      command: "dcosforge exec --node NODE -- ls -lR /run/dcos/telegraf",
      source: "dcos/dcos pull requests 3570, 3571, 4943, 7368"),
    KnownFault(
      "activation-torn", "the exchange of DC/OS's packages was cut off",
      signs: [.init(.error, "Unable to swap active packages")],
      cause:
        "the machine went off in the moment in which old packages are renamed and new ones take "
        + "their place; DC/OS cannot finish that by itself",
      fix: "make the node again: `dcosforge wipe NODE --rejoin`",
      command: "dcosforge exec --node NODE -- ls -l /opt/mesosphere",
      source: "dcos/dcos pkgpanda/__init__.py: recover_swap_active"),
  ]
}
