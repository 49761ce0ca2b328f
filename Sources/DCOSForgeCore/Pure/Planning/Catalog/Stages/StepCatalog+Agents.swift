import ForgeModel

extension StepCatalog {
  static let agents = [
    StepRow(
      .restartClients, .each(.members),
      "Bouncer, Admin Router and Calico, which cache restored data, are restarted",
      commands: [.wipe, .repair, .restore], retry: .node, typicalDuration: .seconds(5),
      limit: \.install, losses: [.interrupt],
      requires: [
        .all(.stageBackup, of: .masters), .all(.resumeServices, of: .masters), .step(.quorum),
        .step(.reachable),
      ],
      after: [.step(.restoreEtcdKeys), .step(.restoreUsers)]),
    StepRow(
      .finishRebuild, .each(.masters), "the master no longer records an unfinished rebuild",
      commands: [.wipe, .repair], retry: .node, typicalDuration: .seconds(1), limit: \.install,
      requires: [.step(.quorum), .step(.restoreEtcdKeys), .step(.restartClients)],
      after: [.all(.restartClients, of: .agents)]),
    StepRow(
      .finishRestore, .each(.masters), "the master no longer records an unfinished restore",
      commands: [.restore], retry: .node, typicalDuration: .seconds(1), limit: \.install,
      requires: [
        .step(.restoreEtcdKeys), .step(.restoreUsers), .step(.restoreMesos),
        .all(.restartClients, of: .masters),
        .some(.finishRestore, of: .masters, "finish-restore of the others (on the first master)"),
      ],
      after: [.all(.restartClients, of: .agents)]),
    StepRow(
      .resetAgent, .each(.agents),
      "an agent that cannot use its ID, and runs no task, registers with a new one",
      commands: [.repair], retry: .node, typicalDuration: .seconds(5), limit: \.join,
      losses: [.detach]),
    StepRow(
      .upgradeAgent, .each(.agents), "DC/OS on an agent is upgraded", commands: [.up, .wipe],
      effects: [.drainsAgent], lane: .installs, retry: .install, typicalDuration: .seconds(50),
      limit: { $0.install + $0.join }, losses: [.interrupt, .erase],
      requires: [
        .step(.fetchPackages), .step(.quorum),
        .some(.upgradeAgent, of: .agents, "the agents of the previous batch"),
      ],
      inputs: [.upgradeScripts, .checksums]),
    StepRow(
      .markGone, .each(.agents),
      "Mesos and its frameworks have given up the agent whose disks this run erases",
      commands: [.wipe], retry: .never, typicalDuration: .seconds(2), limit: \.join,
      losses: [.markGone],
      requires: [
        .step(.remove), .some(.reachable, of: .agents, "reachable of its new VM"),
        .some(.preflight, of: .agents, "its preflight"),
      ],
      after: [.some(.reachable, of: .masters, "reachable of the masters that are started")]),
    StepRow(
      .installAgent, .each(.agents), "`dcos_install.sh` has run on an agent",
      commands: [.up, .wipe, .repair], lane: .installs, retry: .install,
      typicalDuration: .seconds(80), limit: \.install,
      requires: [
        .step(.preflight), .step(.stagePackages), .step(.quorum), .all(.upgradeAgent, of: .agents),
        .step(.markGone), .some(.join, of: .agents, "join of the canary (if there is one)"),
      ],
      after: [.some(.join, of: .privateAgents, "join of the private agents (for public ones)")],
      inputs: [.checksums]),
    StepRow(
      .recoverAgent, .each(.agents),
      "a reimaged agent is active again, with its persistent volumes",
      commands: [.up, .wipe, .repair], retry: .node, typicalDuration: .seconds(15),
      limit: { $0.quorum + $0.join * 2 },
      requires: [.step(.reachable), .step(.disks), .step(.installAgent)],
      after: [.all(.reachable, of: .masters)]),
    StepRow(
      .join, .each(.agents), "the Mesos leader lists the agent", commands: [.up, .wipe, .repair],
      retry: .never, typicalDuration: .seconds(30), limit: \.join, changes: false,
      requires: [.step(.installAgent), .step(.recoverAgent)]),
    StepRow(
      .postScripts, .each(.nodes), "the operator's scripts that follow the installation have run",
      commands: [.up, .wipe, .repair], retry: .node, typicalDuration: .seconds(15),
      limit: \.scripts, losses: [.interrupt],
      requires: [
        .step(.reachable), .step(.preScripts), .step(.prerequisites), .all(.serve, of: .bootstrap),
        .step(.quorum), .step(.upgradeAgent), .step(.join),
        .some(.postScripts, of: .masters, "post-scripts of the previous master"),
      ],
      after: [
        .some(.upgradeAgent, of: .agents, "all upgraded agents (except on agents)"),
        .some(.join, of: .agents, "all joins (except on agents)"),
      ]),
    StepRow(
      .attributes, .each(.agents),
      "an agent has registered with the attributes of the cluster file", commands: [.up],
      effects: [.drainsAgent], retry: .node, typicalDuration: .seconds(15),
      limit: { $0.quorum * 2 + $0.install + $0.join * 4 }, losses: [.detach, .interrupt],
      requires: [
        .step(.reachable), .step(.disks), .step(.reactivate), .step(.preScripts),
        .step(.prerequisites), .step(.quorum), .step(.recoverAgent), .step(.join),
        .step(.postScripts), .some(.upgradeAgent, of: .agents, "all upgraded agents"),
        .some(.attributes, of: .agents, "attributes of the previous agent"),
      ]),
    StepRow(
      .restartServices, .each(.members),
      "Docker and DC/OS's services use the proxy and the CA certificates", commands: [.up],
      effects: [.drainsAgent], retry: .node, typicalDuration: .seconds(10),
      limit: { $0.quorum + $0.install + $0.join * 2 }, losses: [.interrupt],
      requires: [
        .step(.prerequisites), .step(.quorum), .step(.upgradeAgent), .step(.attributes),
        .some(.restartServices, of: .members, "restart-services of the previous master or batch"),
      ]),
    StepRow(
      .rejoin, .each(.members), "a node that an earlier run resized is back in the cluster",
      commands: [.up], retry: .never, typicalDuration: .seconds(10), limit: { $0.quorum + $0.join },
      changes: false,
      requires: [.step(.reachable), .step(.disks), .step(.reactivate), .step(.quorum)]),
    StepRow(
      .check, .each(.nodes),
      "the command of `restart --check` passes before the first node restarts",
      commands: [.restart], retry: .never, typicalDuration: .seconds(1), limit: \.scripts,
      changes: false),
    StepRow(
      .restart, .each(.nodes),
      "a node is rebooted, with its new size if it has one, and is back in the cluster",
      commands: [.up, .restart], effects: [.drainsAgent, .interruptsMarathon, .bootsVM],
      retry: .hypervisor,
      typicalDuration: .seconds(80),
      limit: { LimitSpec.powerOff + $0.boot + $0.quorum * 2 + $0.join * 2 }, losses: powerOff,
      requires: [
        .everything(but: [
          .layerBuilder, .preparedLayer, .retire, .pruneFilters, .health, .trial, .eraseDisks,
          .finishPatch, .workloads,
        ]), .some(.restart, of: .nodes, "restart of the previous master or batch of agents"),
      ]),
    StepRow(
      .retire, .each(.departed),
      "an agent that was removed from the cluster file has no VM; its disks stay", commands: [.up],
      effects: [.drainsAgent, .leavesAgentOut, .bootsVM], retry: .never,
      typicalDuration: .seconds(15), limit: { $0.quorum + LimitSpec.powerOff + $0.join * 2 },
      losses: powerOff.union([.erase]),
      requires: [
        .everything(but: [
          .layerBuilder, .preparedLayer, .pruneFilters, .health, .trial, .eraseDisks, .finishPatch,
          .workloads,
        ])
      ]),
    StepRow(
      .pruneFilters, .once,
      "the running nodes refuse the addresses of the VMs that the run has removed",
      commands: [.up, .wipe, .repair], retry: .node, typicalDuration: .seconds(1), limit: \.boot,
      requires: [
        .everything(but: [
          .layerBuilder, .preparedLayer, .health, .trial, .eraseDisks, .finishPatch, .workloads,
        ])
      ]),
  ]
}
