import ForgeModel

extension StepCatalog {
  static let masters = [
    StepRow(
      .fenceMaster, .each(.masters),
      "a new master cannot start its services before it has the survivor's data",
      commands: [.wipe, .repair], retry: .node, typicalDuration: .seconds(1), limit: \.install,
      requires: [.step(.saveSurvivor), .step(.preflight)]),
    // The masters need not wait for the agents' preflight, because a problem that all nodes share
    // also fails the masters' preflight.
    StepRow(
      .installMaster, .each(.masters), "`dcos_install.sh` has run on a master",
      commands: [.up, .wipe, .repair], lane: .installs, retry: .install,
      typicalDuration: .seconds(80), limit: \.install,
      requires: [.all(.preflight, of: .masters), .step(.stagePackages), .step(.fenceMaster)],
      inputs: [.checksums]),
    StepRow(
      .upgradeMasters, .once, "DC/OS on the masters is upgraded, one at a time",
      commands: [.up, .wipe], effects: [.interruptsMarathon], retry: .install,
      typicalDuration: .seconds(220),
      limit: { $0.install + $0.quorum }, losses: [.interrupt, .erase],
      requires: [
        .step(.backup), .all(.fetchPackages, of: .members), .all(.installMaster, of: .masters),
      ],
      inputs: [.upgradeScripts, .checksums]),
    StepRow(
      .stageBackup, .each(.masters),
      "a backup, or the data of a surviving master, is unpacked on a master",
      commands: [.wipe, .repair, .restore], lane: .transfers, retry: .node,
      typicalDuration: .seconds(10), limit: \.transfer,
      requires: [.step(.saveSurvivor), .all(.fenceMaster, of: .masters), .step(.installMaster)]),
    StepRow(
      .stopServices, .each(.masters),
      "the master's services are stopped, and stay so across a reboot", commands: [.restore],
      effects: [.interruptsMarathon],
      retry: .install, typicalDuration: .seconds(10), limit: \.install, losses: [.interrupt],
      requires: [.all(.stageBackup, of: .masters)]),
    StepRow(
      .compareVolumes, .once, "no persistent volume is lost beyond those that the plan has listed",
      commands: [.wipe, .repair, .restore], retry: .hypervisor, typicalDuration: .seconds(1),
      limit: { $0.transfer + $0.install },
      requires: [.all(.stageBackup, of: .masters), .all(.stopServices, of: .masters)]),
    StepRow(
      .replaceData, .each(.masters), "a master's data are those that were unpacked",
      commands: [.wipe, .repair, .restore], retry: .install, typicalDuration: .seconds(10),
      limit: \.install, losses: [.erase, .interrupt],
      requires: [.step(.reachable), .all(.stopServices, of: .masters), .step(.compareVolumes)]),
    StepRow(
      .resumeServices, .each(.masters), "the master's services are started again",
      commands: [.wipe, .repair, .restore], retry: .install, typicalDuration: .seconds(1),
      limit: \.install, losses: [.erase, .interrupt], requires: [.all(.replaceData, of: .masters)]),
    StepRow(
      .repairEpoch, .each(.masters), "ZooKeeper loads its data again after an epoch file was torn",
      commands: [.repair], retry: .node, typicalDuration: .seconds(10), limit: \.quorum,
      losses: [.interrupt], requires: [.step(.stepClock)]),
    StepRow(
      .resyncZooKeeper, .each(.masters),
      "a master's corrupt ZooKeeper data are replaced by those of the others", commands: [.repair],
      effects: [.interruptsMarathon],
      retry: .node, typicalDuration: .seconds(10), limit: \.quorum, losses: [.detach, .interrupt],
      requires: [.step(.stepClock)]),
    StepRow(
      .copyReplicatedLog, .once,
      "a quorum of masters has Mesos's replicated log again, from one that kept it",
      commands: [.repair], retry: .node, typicalDuration: .seconds(10), limit: \.transfer,
      losses: [.detach, .interrupt]),
  ]
}
