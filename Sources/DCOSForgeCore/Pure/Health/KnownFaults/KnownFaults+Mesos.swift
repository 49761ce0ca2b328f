import ForgeDCOS
import ForgeModel

extension KnownFaults {
  private static let changedAgent: [Remedy] = [
    .fix(
      "agent-incompatible",
      "undo the change that the journal shows, usually an edit of /var/lib/dcos/mesos-slave-common "
        + "or mesos-resources; the agent then returns with its tasks"),
    .fix(
      "agent-incompatible",
      "to keep the change, remove /var/lib/mesos/slave/meta/slaves/latest on the node, which "
        + "loses the agent's tasks"),
  ]

  static let mesos: [KnownFault] = [
    KnownFault(
      "replicated-log-lost", "most masters have lost Mesos's replicated log",
      cause:
        "their log directory was deleted or replaced; an empty replica can only catch up from a "
        + "quorum, so no master can read the registry",
      fix:
        "\(dcosforge: "repair --auto") copies a surviving replica to them; do not delete or wipe "
        + "that one", command: .dcosforge("repair"), next: [.repair],
      source: "apache/mesos src/log/recover.cpp"),
    KnownFault(
      "replicated-log", "the Mesos master's replicated log is not recovered",
      cause: "the master has not caught up with a majority of the others",
      fix: "wait a minute; if the problem persists, check the other masters first",
      command: .dcosforge("logs NODE --component mesos-master"),
      source: "dcos-checks: mesos_master_replog_synchronized"),
    KnownFault(
      "registry-not-recovered", "the elected Mesos master cannot read its registry",
      signs: [
        .init(.journal(.mesosMaster), "Failed to recover registrar"),
        .init(.error, "has not finished recovery"),
      ],
      cause:
        "the replicated log has no quorum: ZooKeeper elected this master, but too few Mesos "
        + "masters are running or can reach each other; the master lists no agents and aborts "
        + "after 60 s",
      fix:
        "start dcos-mesos-master on the other masters and open port 5050 between them; do not "
        + "delete a replicated log",
      command: .exec("systemctl is-active dcos-mesos-master", onEvery: .master),
      source: "apache/mesos src/master/registrar.cpp; DC/OS: MESOS_REGISTRY_FETCH_TIMEOUT=60secs"),
    KnownFault(
      "registry-not-written", "the leading Mesos master cannot write its registry",
      signs: [.init(.journal(.mesosMaster), "Failed to update registry: ")],
      cause:
        "the replicated log lost its quorum, or the masters' disks are too slow; the master "
        + "aborts after 60 s",
      fix:
        "start dcos-mesos-master on the other masters, open port 5050 between them, and check "
        + "their disks; do not delete a replicated log",
      command: .exec("systemctl is-active dcos-mesos-master", onEvery: .master),
      source: "apache/mesos src/master/registrar.cpp; DC/OS: MESOS_REGISTRY_STORE_TIMEOUT=60secs"),
    KnownFault(
      "no-mesos-leader", "no Mesos master is elected",
      cause: "the masters cannot reach ZooKeeper, or an election is in progress",
      fix: "make sure that ZooKeeper has a quorum, then restart dcos-mesos-master on one master "
        + "at a time", command: .dcosforge("logs --component mesos-master"),
      next: [
        .fix("no-mesos-leader", "restart dcos-mesos-master on one master at a time"),
        .run("repair --auto", to: "recover masters that are down or missing"),
      ],
      source: "Mesos: leader election"),
    KnownFault(
      "agent-reservations", "the agent's reservations no longer fit its resources",
      signs: [
        .init(.journal(.mesosAgent), "Checkpointed resources…are incompatible with agent resources")
      ],
      cause:
        "memory, CPUs or a disk with a reservation or a persistent volume shrank, or the disk is "
        + "not mounted; a new agent ID does not help, as reservations outlive it",
      fix:
        "give the node those resources back, and check MESOS_RESOURCES in "
        + "/var/lib/dcos/mesos-resources; removing /var/lib/mesos/slave/meta/resources instead "
        + "gives up all of its reservations and volumes",
      command: .onNode("cat /var/lib/dcos/mesos-resources"),
      source: "apache/mesos src/slave/slave.cpp: Slave::recover"),
    KnownFault(
      "agent-resources-checkpoint", "the agent cannot read the checkpoint of its reservations",
      signs: [.init(.journal(.mesosAgent), "Failed to perform recovery:…Failed to read resource")],
      cause: "a file in /var/lib/mesos/slave/meta/resources is truncated or corrupt",
      fix:
        "copy the data of the persistent volumes to a safe place, then move that directory and "
        + "meta/slaves/latest aside; the agent's reservations and tasks will be lost",
      command: .onNode("ls -lR /var/lib/mesos/slave/meta/resources"),
      source: "apache/mesos src/slave/state.cpp: ResourcesState::recover"),
    KnownFault(
      "agent-updates-torn", "the agent is repairing a task's status updates",
      signs: [.init(.journal(.mesosAgent), "Failed to read status updates file")],
      cause:
        "a power loss has torn the file; the agent cuts it back to its last good record and exits, "
        + "once for each such task",
      fix: "wait: the agent recovers by itself, with its ID", next: [.awaitStartup],
      source: "apache/mesos src/slave/state.cpp: TaskState::recover"),
    KnownFault(
      "agent-checkpoint", "the agent cannot read its checkpoint",
      signs: [
        .init(
          .journal(.mesosAgent), "Failed to perform recovery:…Failed to read agent",
          "Failed to perform recovery:…Failed to recover framework",
          "Failed to perform recovery:…Failed to find latest agent",
          "Failed to perform recovery:…Failed to find frameworks for agent",
          "Failed to perform recovery:…Failed to replay status updates")
      ],
      cause:
        "a file in /var/lib/mesos/slave/meta/slaves is truncated or missing, usually after a "
        + "power loss or a full disk",
      fix:
        "if no task runs there, \(dcosforge: "repair --auto") registers the agent with a new ID; "
        + "persistent volumes are kept", command: .dcosforge("repair"), next: [.repair],
      source: "apache/mesos src/slave/state.cpp"),
    KnownFault(
      "agent-gone", "the agent's ID is marked gone",
      signs: [.init(.journal(.mesosAgent), "Agent has been marked gone")],
      cause:
        "an operator decommissioned it; the masters shut it down whenever it uses that ID",
      fix:
        "to use the node again, \(dcosforge: "repair --auto") registers it with a new ID; copy its "
        + "persistent volumes first, which their schedulers have given up",
      command: .dcosforge("repair"), next: [.repair],
      source: "apache/mesos src/master/master.cpp: reregisterSlave"),
    KnownFault(
      "agent-incompatible", "the agent refuses to start because its resources changed",
      signs: [
        // DC/OS sets --reconfiguration_policy=additive. Mesos logs "Incompatible agent info" under
        // the policy `equal`.
        .init(
          .journal(.mesosAgent), "Configuration change not permitted under",
          "Failed to perform recovery: Previous value of", "with different IP / hostname",
          "Incompatible agent info")
      ],
      cause:
        "a resource shrank, or an attribute, the address or the host name changed, since the "
        + "agent registered",
      command: .onNode(
        "grep -s MESOS_ /var/lib/dcos/mesos-slave-common /var/lib/dcos/mesos-resources"),
      next: changedAgent,
      source: "apache/mesos src/slave/compatibility.cpp"),
    KnownFault(
      "agent-machine-down", "the agent's machine is down for maintenance",
      signs: [.init(.journal(.mesosAgent), "Machine is `DOWN`")],
      cause: "Mesos refuses the agents of a machine that an operator took down with /machine/down",
      fix: "end the maintenance: POST the machine's ID to /machine/up on the leading master",
      command: .onNode("curl -s leader.mesos:5050/maintenance/status"),
      source: "apache/mesos src/master/master.cpp"),
    KnownFault(
      "agent-mount-disk", "a mount disk of the agent is missing",
      signs: [
        .init(
          .journal(.mesosAgent), "for DiskInfo mount in resource",
          "Failed to find mount '…in /proc/mounts")
      ],
      cause: "a /dcos/volumeN that /var/lib/dcos/mesos-resources lists is not mounted",
      fix: "mount the disk; the agent then starts automatically", command: .onNode("lsblk --fs"),
      source: "apache/mesos src/slave/slave.cpp: Slave::initialize"),
    KnownFault(
      "agent-volume-sync", "the agent cannot create or remove a persistent volume",
      signs: [
        .init(
          .journal(.mesosAgent), "failed to sync from current checkpointed resources",
          "Failed to sync checkpointed resources")
      ],
      cause:
        "the volume's directory is in use, immutable or on a failed disk; the agent repeats the "
        + "operation at each start",
      fix: "unmount or repair the directory that the journal names; a new agent ID does not help",
      command: .dcosforge("logs NODE --component mesos-agent"),
      source: "apache/mesos src/slave/slave.cpp: syncCheckpointedResources"),
    KnownFault(
      "agent-docker-recovery", "the agent cannot recover its Docker containers",
      signs: [.init(.journal(.mesosAgent), "Failed to perform recovery:…'docker ")],
      cause: "the Docker daemon is not running, or cannot list, inspect or stop a container",
      fix: "fix Docker first; the agent then recovers with its ID and its tasks",
      command: .dcosforge("logs NODE --component docker"),
      source: "apache/mesos src/docker/docker.cpp"),
    KnownFault(
      "agent-image-store", "the agent cannot read the index of its container images",
      signs: [
        .init(.journal(.mesosAgent), "Failed to perform recovery:…Failed to read images from")
      ],
      cause: "the file is truncated or corrupt, usually after a power loss or a full disk",
      fix: "move /var/lib/mesos/slave/store/docker/storedImages aside; images are pulled again",
      command: .onNode("ls -l /var/lib/mesos/slave/store/docker"),
      source: "apache/mesos provisioner/docker/metadata_manager.cpp"),
    KnownFault(
      "agent-external-volumes", "the agent cannot read the checkpoint of an external volume",
      signs: [.init(.journal(.mesosAgent), "Failed to recover docker volumes for")],
      cause: "a file in /var/lib/mesos/isolators/docker/volume is truncated or corrupt",
      fix:
        "move the directory of the container that the journal names aside, and unmount its "
        + "volumes once it has ended",
      command: .onNode("ls -lR /var/lib/mesos/isolators/docker/volume"),
      source: "apache/mesos isolators/docker/volume/isolator.cpp"),
    KnownFault(
      "agent-containers", "the agent cannot recover its containers",
      signs: [
        .init(
          .journal(.mesosAgent), "Failed to perform recovery:…Failed to get container ",
          "Failed to perform recovery:…Failed to get config for container",
          "Failed to perform recovery:…Failed to recover launch information",
          "Failed to perform recovery:…I/O switchboard", "Failed to perform recovery:…CNI network",
          "Failed to perform recovery:…Failed to recover orphan containers",
          "Failed to perform recovery:…from the cgroup filesystem")
      ],
      cause: "a container's runtime state in /var/run/mesos or its cgroup is damaged",
      fix: "reboot the node, which clears both; the agent's tasks will be lost",
      command: .dcosforge("logs NODE --component mesos-agent"),
      source: "apache/mesos src/slave/containerizer/mesos/containerizer.cpp"),
    KnownFault(
      "agent-recovery", "the agent cannot recover its state",
      signs: [
        .init(
          .journal(.mesosAgent), "Failed to perform recovery:",
          "Failed to recover operation status update manager")
      ],
      cause: "the journal gives the reason; the agent reads the same checkpoint at each start",
      fix:
        "fix the reported problem; as a last resort, remove "
        + "/var/lib/mesos/slave/meta/slaves/latest on the node, which loses the agent's tasks",
      command: .dcosforge("logs NODE --component mesos-agent"),
      source: "apache/mesos src/slave/slave.cpp: Slave::__recover"),
    KnownFault(
      "agent-not-registered", "the agent is not registered with a master",
      cause:
        "the agent cannot reach the leading master on port 5050, or the masters cannot reach "
        + "the agent on port 5051",
      fix: "check the masters first, then DNS and port connectivity from the agent",
      command: .dcosforge("logs NODE --component mesos-agent"),
      source: "dcos-checks: mesos_agent_registered_with_masters"),
    KnownFault(
      "framework-not-subscribed", "Marathon or Metronome is not subscribed to Mesos",
      cause:
        "it has not reconnected since a failover, the Mesos leader cannot reach it, or Mesos has "
        + "removed its framework ID",
      fix:
        "allow two minutes after a failover; then check its journal, and TCP ports 5050, 15101 "
        + "and 15201 between the masters",
      command: .dcosforge("logs --component marathon --component jobs"),
      source: "apache/mesos src/master/master.cpp; mesosphere/marathon MarathonScheduler.scala"),
    KnownFault(
      "tasks-fail-to-start", "tasks fail on an agent before they start",
      cause:
        "the agent cannot launch a container or its executor, or several apps have a wrong image "
        + "or URI",
      fix:
        "\(dcosforge: "diagnose --trial") tests the agent and shows Mesos's reason; the agent's "
        + "journal and the stderr file in the task's sandbox have the details",
      command: .dcosforge("logs NODE --component mesos-agent"),
      source: "apache/mesos src/slave/slave.cpp"),
  ]
}
