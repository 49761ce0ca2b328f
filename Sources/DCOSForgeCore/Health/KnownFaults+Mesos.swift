import ForgeDCOS

/// Mesos masters and agents.
extension KnownFaults {
  static let mesos: [KnownFault] = [
    KnownFault(
      "replicated-log", "the Mesos master's replicated log is not recovered",
      cause: "the master has not caught up with a majority of the others",
      fix: "wait a minute; if it stays, look at the other masters first",
      command: "dcosforge logs NODE --component mesos-master",
      source: "dcos-checks: mesos_master_replog_synchronized"),
    KnownFault(
      "registry-not-recovered", "the elected Mesos master cannot read its registry",
      signs: [
        .init(.journal(.mesosMaster), "Failed to recover registrar"),
        .init(.error, "has not finished recovery"),
      ],
      cause:
        "the replicated log has no quorum: ZooKeeper elected this master, but too few Mesos "
        + "masters run or reach each other; it lists no agents, and aborts after 60 s",
      fix:
        "start dcos-mesos-master on the other masters and open port 5050 between them; do not "
        + "delete a replicated log",
      command: "dcosforge exec --role master -- systemctl is-active dcos-mesos-master",
      source: "apache/mesos src/master/registrar.cpp; DC/OS: MESOS_REGISTRY_FETCH_TIMEOUT=60secs"),
    KnownFault(
      "no-mesos-leader", "no Mesos master is elected",
      cause: "the masters do not reach ZooKeeper, or an election is under way",
      fix: "see that ZooKeeper has a quorum; then restart the masters one by one",
      command: "dcosforge logs --component mesos-master", source: "Mesos: leader election"),
    KnownFault(
      "mesos-master-down", "the Mesos master does not run",
      cause: "the unit was stopped or fails; another master takes the lead",
      fix: "start it, and read its journal if it does not stay up",
      command: "dcosforge exec --node NODE -- systemctl restart dcos-mesos-master",
      source: "DC/OS troubleshooting: Mesos master second"),
    KnownFault(
      "agent-incompatible", "the agent refuses to start with other resources than before",
      signs: [
        // DC/OS sets --reconfiguration_policy=additive; the last text is that of `equal`.
        .init(
          .journal(.mesosAgent), "Configuration change not permitted under",
          "Failed to perform recovery: Previous value of", "Incompatible agent info")
      ],
      cause: "a resource shrank, or an attribute or the host name changed, since it registered",
      fix: "remove /var/lib/mesos/slave/meta/slaves/latest on the node; its tasks are lost",
      command: "dcosforge logs NODE --component mesos-agent",
      source: "apache/mesos src/slave/compatibility.cpp"),
    KnownFault(
      "agent-not-registered", "the agent is not registered with a master",
      signs: [
        .init(.error, "the leader did not list it")
      ],
      cause: "it does not reach the leading master on 5050, or the masters cannot reach it on 5051",
      fix: "see the masters first; then names and ports from the agent",
      command: "dcosforge logs NODE --component mesos-agent",
      source: "dcos-checks: mesos_agent_registered_with_masters"),
    KnownFault(
      "agent-down", "the Mesos agent does not run or does not answer",
      cause:
        "the unit was stopped or fails, or its process hangs; after five minutes without an answer "
        + "the masters give up its tasks",
      fix: "start it, and read its journal if it does not stay up",
      command: "dcosforge exec --node NODE -- systemctl restart dcos-mesos-slave",
      source: "DC/OS: MESOS_MAX_SLAVE_PING_TIMEOUTS=20; Mesos: agent_ping_timeout, 15 s"),
  ]
}
