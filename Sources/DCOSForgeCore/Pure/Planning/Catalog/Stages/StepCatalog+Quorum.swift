import ForgeModel

extension StepCatalog {
  static let quorum = [
    StepRow(
      .quorum, .once, "the ZooKeeper quorum is verified",
      commands: [.up, .wipe, .repair, .start, .drain, .restore], retry: .hypervisor,
      typicalDuration: .seconds(30), limit: \.quorum, changes: false,
      requires: [
        .all(.installMaster, of: .masters), .step(.upgradeMasters),
        .all(.resumeServices, of: .masters), .all(.repairEpoch, of: .masters),
        .all(.resyncZooKeeper, of: .masters), .all(.reachable, of: .masters),
        .all(.reachable, of: .bootstrap),
      ]),
    StepRow(
      .restoreEtcdKeys, .once, "etcd has the backup's keys of the v2 API",
      commands: [.wipe, .repair, .restore], retry: .install, typicalDuration: .seconds(5),
      limit: \.install, requires: [.all(.resumeServices, of: .masters)], after: [.step(.quorum)]),
    StepRow(
      .restoreUsers, .once, "the IAM database is that of the backup", commands: [.restore],
      retry: .install, typicalDuration: .seconds(10), limit: \.install, losses: [.erase],
      requires: [.all(.stageBackup, of: .masters), .step(.quorum)]),
    StepRow(
      .restoreMesos, .once, "Mesos has the backup's quotas, weights and maintenance schedule",
      commands: [.restore], retry: .install, typicalDuration: .seconds(5), limit: \.install,
      requires: [.all(.stageBackup, of: .masters), .step(.quorum)]),
  ]
}
