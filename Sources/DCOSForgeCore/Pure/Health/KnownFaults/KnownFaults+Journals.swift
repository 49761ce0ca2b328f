import ForgeDCOS
import ForgeModel

/// The known faults that appear as fatal errors in a journal and outlast a restart of the unit.
extension KnownFaults {
  static let journals: [KnownFault] = [
    KnownFault(
      "restore-interrupted", "a restore was interrupted",
      signs: [
        .init(.journal(.exhibitor), "a restore is in progress"),
        .init(.journal(.otherUnits), "a restore is in progress"),
      ],
      cause: "restore keeps ZooKeeper and etcd stopped until every master has the data",
      fix: "run the same restore command again, which status shows", command: .dcosforge("status"),
      source: "the backup guide (`man dcosforge`)"),
    KnownFault(
      "majority-lost", "a majority of the masters have lost their data",
      signs: [
        .init(.journal(.exhibitor), "a rebuild of the masters is in progress"),
        .init(.journal(.otherUnits), "a rebuild of the masters is in progress"),
      ],
      cause:
        "their disks are gone, or their rebuild was interrupted; empty masters could outvote the "
        + "survivors",
      fix:
        "\(dcosforge: "repair --auto") rebuilds them from a survivor; do not wipe that one. Add "
        + "--replace-missing-disks if their VMs still exist", command: .dcosforge("repair"),
      next: [.repair], source: "the troubleshooting guide (`man dcosforge`)"),
    KnownFault(
      "masters-lost", "no master has the cluster's data",
      cause: "the disks of all masters are gone",
      fix:
        "\(dcosforge: "repair --auto") creates empty masters and keeps the agents (add "
        + "--replace-missing-disks if their VMs still exist); then run "
        + "\(dcosforge: "restore BACKUP --force")", command: .dcosforge("repair"), next: [.repair],
      source: "the troubleshooting guide (`man dcosforge`)"),
    KnownFault(
      "zookeeper-data", "ZooKeeper cannot load its data",
      signs: [
        .init(.journal(.exhibitor), "Unable to load database on disk"),
        // A standalone ZooKeeper server logs this message instead of "Unable to load database on
        // disk".
        .init(.journal(.exhibitor), "exiting abnormally…ZKDatabase.loadDataBase"),
      ],
      cause:
        "a snapshot, a transaction log or an epoch file is truncated, usually after a full disk "
        + "or a power loss",
      fix:
        "\(dcosforge: "repair --auto") repairs an epoch file, or moves the data aside and "
        + "synchronizes "
        + "this server from the other masters; if none is intact, restore a backup",
      command: .onNode("ls -lR /var/lib/dcos/exhibitor/zookeeper"),
      next: [.repair],
      source:
        "apache/zookeeper QuorumPeer.java, ZooKeeperServerMain.java; dcos/dcos start_exhibitor.py"),
    KnownFault(
      "environment-file", "a unit's environment file is missing",
      signs: KnownFault.Sign.anyJournal("Failed to load environment files"),
      cause:
        "a file listed in EnvironmentFile= was deleted, or the installation was interrupted; "
        + "restarting does not help",
      fix: "`systemctl cat UNIT` lists the files; copy the missing one from a node with "
        + "the same role",
      command: .onNode("ls -lL /opt/mesosphere/environment /opt/mesosphere/etc"),
      source: "systemd 252 (libsystemd-core); mesosphere/mesos-dns issue 540"),
    KnownFault(
      "unit-cannot-execute", "systemd cannot execute a unit's program (203/EXEC)",
      // Match the exit status too, because systemd 219 rarely attributes "Failed at step" to the
      // unit (`src/core/execute.c`).
      signs: KnownFault.Sign.anyJournal(
        "Failed at step EXEC spawning", "process exited, code=exited…status=203"),
      cause:
        "a program in `systemctl cat UNIT` is missing or not executable, or its file system is "
        + "mounted noexec",
      fix: "install the program (ping is in iputils) or remount with exec; copy a DC/OS "
        + "program from a node with the same role", command: .onNode("findmnt -T /opt/mesosphere"),
      source: "systemd 252 (libsystemd-core); systemd.exec(5)"),
    KnownFault(
      "unit-user-missing", "a unit's user does not exist (217/USER)",
      signs: KnownFault.Sign.anyJournal(
        "Failed at step USER spawning", "process exited, code=exited…status=217"),
      cause: "a dcos_ account was removed, for example by a tool that manages /etc/passwd",
      fix: "add the user shown by `systemctl cat UNIT`, with the UID that owns its files",
      command: .onNode("grep dcos_ /etc/passwd"),
      source: "systemd 252 (libsystemd-core); systemd.exec(5)"),
    KnownFault(
      "agent-no-docker", "the Mesos agent cannot run docker",
      signs: [.init(.journal(.mesosAgent), "Could not create DockerContainerizer")],
      cause:
        "`docker --version` fails or hangs: the Docker client is not installed or not on the "
        + "unit's PATH",
      fix: "run \(dcosforge: "up") to install Docker; the agent then starts automatically",
      command: .onNode("docker --version"),
      next: [.run("up")],
      source: "apache/mesos src/slave/containerizer/containerizer.cpp, src/docker/docker.cpp"),
    KnownFault(
      "replicated-log-corrupt", "the Mesos master cannot open its replicated log",
      signs: [
        .init(
          .journal(.mesosMaster), "Failed to recover the log: Corruption",
          "Failed to recover the log: Failed to deserialize",
          "Failed to recover the log: IO error…No such file")
      ],
      cause: "the log's LevelDB database is corrupt, usually after a full disk or a power loss",
      fix:
        "only if another master's log is intact: move /var/lib/dcos/mesos/master/replicated_log "
        + "aside on this master; if most masters then lack one, run \(dcosforge: "repair --auto")",
      command: .onNode("ls -l /var/lib/dcos/mesos/master/replicated_log"),
      source: "apache/mesos src/log/replica.cpp"),
    KnownFault(
      "replicated-log-locked", "another process has the Mesos master's replicated log open",
      signs: [.init(.journal(.mesosMaster), "Failed to recover the log: IO error: lock ")],
      cause: "a second mesos-master, or mesos-log, holds the lock of its LevelDB database",
      fix: "stop that process; do not delete the log or its LOCK file", command: .onNode("lslocks"),
      source: "apache/mesos src/log/replica.cpp; LevelDB util/env_posix.cc"),
    KnownFault(
      "mesos-flag", "Mesos rejects one of its settings",
      signs: [
        .init(.journal(.mesosMaster), "Failed to load flag '"),
        .init(
          .journal(.mesosAgent), "Failed to load flag '", "Failed to determine agent resources"),
      ],
      cause: "a MESOS_ variable has an invalid value; the journal shows which one",
      fix:
        "correct the variable in the file that sets it, on agents usually "
        + "/var/lib/dcos/mesos-slave-common or mesos-resources",
      command: .onNode(
        "grep -rs MESOS_ /var/lib/dcos/mesos-slave-common /var/lib/dcos/mesos-resources"),
      source: "apache/mesos stout/flags/flags.hpp, src/slave/slave.cpp"),
    KnownFault(
      "port-in-use", "a DC/OS port is already in use",
      signs: [
        .init(.journal(.mesosMaster), "Failed to bind on…Address already in use"),
        .init(.journal(.mesosAgent), "Failed to bind on…Address already in use"),
        .init(.journal(.adminRouter), "bind() to…Address already in use"),
        .init(.journal(.agentRouter), "bind() to…Address already in use"),
        .init(.journal(.dnsForwarder), "register/listen error: eaddrinuse"),
        .init(.journal(.marathon), "BindException: Address already in use"),
        .init(.journal(.exhibitor), "BindException: Address already in use"),
      ],
      cause:
        "another process is listening on it: a web server, a container, or a leftover process "
        + "of the same unit",
      fix: "stop that process; the unit then starts automatically", command: .onNode("ss -lntp"),
      source: "apache/mesos process/network.hpp; nginx/docker-nginx issue 50"),
    KnownFault(
      "marathon-framework-id", "Marathon has lost its framework ID",
      signs: [
        .init(
          .journal(.marathon), "Framework has been removed",
          "Refusing to create a new Framework ID")
      ],
      cause: "the framework was torn down in Mesos, or its ID was deleted from ZooKeeper",
      fix:
        "restarting does not help: follow "
        + "https://mesosphere.github.io/marathon/docs/framework-id.html",
      command: .dcosforge("logs NODE --component marathon"),
      source: "mesosphere/marathon MarathonScheduler.scala, SchedulerDriverFactory.scala"),
    KnownFault(
      "mesos-state-archive", "DC/OS's archive of Mesos states is damaged",
      signs: [
        .init(
          .journal(.otherUnits), "mesos-state.tar.gz: unexpected end of file",
          "mesos-state.tar.gz: not in gzip format", "mesos-state.tar already exists",
          // These name no file, but no other unit of dcos.target runs tar.
          "tar: Unexpected EOF in archive", "tar: This does not look like a tar archive")
      ],
      cause: "a power loss has torn the file, which each run unpacks first",
      fix: "set it aside, and start the unit",
      cure: .onNode([
        "sh", "-c",
        "cd /var/log && mkdir -p damaged && mv mesos-state.tar* damaged && "
          + "systemctl start dcos-diagnostics-mesos-state.service",
      ]),
      source: "dcos/dcos packages/dcos-diagnostics/extra/dcos-diagnostics-mesos-state.service"),
    KnownFault(
      "docker-daemon-json", "Docker rejects /etc/docker/daemon.json",
      signs: [.init(.journal(.docker), "unable to configure the Docker daemon with file")],
      cause:
        "the file is not valid JSON, or sets an option that is unknown or also passed as a flag "
        + "by the unit",
      fix: "correct the file, run `systemctl reset-failed docker`, then start Docker",
      command: .onNode("cat /etc/docker/daemon.json"),
      source: "moby/moby cmd/dockerd/daemon.go"),
    KnownFault(
      "docker-storage-driver", "Docker cannot initialize its storage driver",
      signs: [.init(.journal(.docker), "error initializing graphdriver")],
      cause:
        "the overlay module is missing, XFS has ftype=0, or /var/lib/docker contains another "
        + "driver's data",
      fix:
        "run `modprobe overlay`, or remove the other driver's directory (its images and "
        + "containers will be lost); XFS needs ftype=1", command: .onNode("ls /var/lib/docker"),
      source: "moby/moby layer/layer_store.go"),
    KnownFault(
      "docker-network", "Docker cannot set up its network",
      signs: [.init(.journal(.docker), "Error initializing network controller")],
      cause:
        "iptables or its NAT modules are missing, or all of Docker's address pools overlap "
        + "the node's routes",
      fix: "reboot after a kernel update; for an overlap, set `bip` in /etc/docker/daemon.json",
      command: .onNode("iptables -t nat -S"),
      source: "moby/moby daemon/daemon.go"),
    KnownFault(
      "docker-pid-file", "Docker's PID file points to a running process",
      signs: [.init(.journal(.docker), "pid file found, ensure docker is not running")],
      cause: "dockerd was started manually, or the file is stale and its PID was reused",
      fix: "stop that dockerd, or delete /var/run/docker.pid if there is none",
      command: .onNode("pgrep -a dockerd"),
      source: "moby/moby 19.03 pkg/pidfile/pidfile.go"),
  ]
}
