import ForgeModel

extension StepCatalog {
  /// The steps of a wipe's agents that must succeed before the same wipe removes a master.
  private static let wipedAgents: [StepRow.Wait] = [
    .some(.drain, of: .agents, "for a master: all drains"),
    .some(.remove, of: .agents, "the agents' removal"), .some(.markGone, of: .agents, "mark-gone"),
  ]

  static let machines = [
    // The timeout covers five attempts. In each, logging in, reading a host key and writing a user
    // key take at most 90 s.
    StepRow(
      .adopt, .each(.nodes),
      "the state directory has a node's host key and generation, and the node has the user key",
      commands: [.adopt], retry: .node, typicalDuration: .seconds(1),
      limit: { _ in .seconds(480) }),
    StepRow(
      .network, .eachHypervisor, "the libvirt network runs, with its fixed hosts",
      commands: [.up, .wipe, .repair, .start, .restart, .drain, .snapshot], retry: .hypervisor,
      typicalDuration: .seconds(1), limit: { _ in .seconds(60) }),
    StepRow(
      .pool, .eachHypervisor, "the storage pool is active",
      commands: [.up, .wipe, .repair, .start, .restart, .drain, .snapshot], retry: .hypervisor,
      typicalDuration: .seconds(1), limit: { _ in .seconds(60) }),
    StepRow(
      .baseImage, .eachHypervisor, "the base image is in the pool, named by its SHA-256",
      commands: [.up, .wipe, .repair], lane: .transfers, retry: .hypervisor,
      typicalDuration: .seconds(5), limit: \.transfer, requires: [.step(.pool)]),
    StepRow(
      .recordAccess, .once,
      "every VM's metadata has the keys, addresses and resolvers of the cluster file",
      commands: [.up, .wipe, .repair], retry: .hypervisor, typicalDuration: .seconds(1),
      limit: \.boot, losses: [.readmit, .interrupt]),
    StepRow(
      .drain, .each(.agents),
      "an agent that is to be stopped, removed or kept out of service has moved its tasks",
      commands: [.up, .wipe, .repair, .stop, .drain], effects: [.drainsAgent, .leavesAgentOut],
      retry: .never, typicalDuration: .seconds(15), limit: { $0.join * 2 }, losses: [.interrupt],
      requires: [.rejoinGates],
      after: [.some(.reachable, of: .masters, "reachable of the masters that are started")]),
    StepRow(
      .quorumGuard, .each(.masters), "the remaining masters keep the quorum without the node",
      commands: [.up, .wipe, .repair], retry: .never, typicalDuration: .seconds(1), limit: \.boot,
      changes: false, requires: wipedAgents + [.rejoinGates],
      after: [.some(.reachable, of: .masters, "reachable of the masters that are started")]),
    StepRow(
      .saveSurvivor, .once,
      "the surviving masters are stopped, and the newest one's data are saved locally",
      commands: [.wipe, .repair], retry: .node, typicalDuration: .seconds(50),
      limit: { $0.transfer + $0.install },
      requires: [.some(.reachable, of: .masters, "reachable of the surviving masters")]),
    StepRow(
      .remove, .each(.nodes),
      "a wiped node's old VM is gone; its disks stay, unless the losses say so",
      commands: [.up, .wipe, .repair], effects: [.leavesAgentOut, .interruptsMarathon],
      lane: .machines,
      retry: .hypervisor, typicalDuration: .seconds(1), limit: { _ in .seconds(60) },
      losses: [.erase, .detach, .markGone, .powerOff, .interrupt],
      requires: [
        .step(.pool), .step(.saveSurvivor), .step(.drain),
        .some(.quorumGuard, of: .masters, "for a master: all quorum guards"),
      ] + wipedAgents + [.rejoinGates],
      after: [.step(.recordAccess)]),
    StepRow(
      .systemDiskWipe, .each(.nodes),
      "an agent's checkpoint is saved and its system disk erased; its data disks stay",
      commands: [.up, .wipe, .repair], effects: [.drainsAgent, .bootsVM], retry: .node,
      typicalDuration: .seconds(30),
      limit: { $0.quorum + $0.boot + $0.join + $0.transfer + LimitSpec.powerOff },
      losses: powerOff.union([.erase]),
      requires: [
        .step(.network), .step(.pool), .step(.baseImage), .all(.reachable, of: .bootstrap),
        .rejoinGates,
      ],
      after: [.step(.recordAccess), .all(.reachable, of: .masters)]),
    StepRow(
      .resumeAgent, .each(.agents),
      "an agent runs again on the system disk that an interrupted reimage was to erase",
      commands: [.wipe], retry: .node, typicalDuration: .seconds(15), limit: { $0.boot + $0.join }),
    StepRow(
      .updateFilters, .once, "the packet filters of the running nodes match the record of access",
      commands: [.up, .wipe, .repair], retry: .node, typicalDuration: .seconds(1), limit: \.boot,
      after: [.step(.recordAccess)]),
    StepRow(
      .layerBuilder, .each(.nodes), "the VM that builds a prepared layer has the prerequisites",
      commands: [.up, .wipe, .repair], effects: [.bootsVM], usesPreparationSlot: true,
      retry: .layer, typicalDuration: .seconds(130), limit: { $0.boot + $0.prerequisites },
      requires: [.step(.network), .step(.pool), .step(.baseImage), .step(.remove)],
      inputs: [.checksums]),
    StepRow(
      .preparedLayer, .each(.nodes),
      "a disk with the prerequisites and the staged packages can back the disks of later VMs",
      commands: [.up, .wipe, .repair], effects: [.bootsVM], usesPreparationSlot: true,
      retry: .layer, typicalDuration: .seconds(100),
      limit: { $0.boot * 2 + $0.prerequisites + $0.install },
      requires: [
        .step(.network), .step(.pool), .step(.baseImage), .step(.remove), .step(.layerBuilder),
        .some(.serve, of: .bootstrap, "serve (if it stages packages)"),
      ],
      after: [.some(.preparedLayer, of: .nodes, "the same layer on the previous hypervisor")]
        + admitted,
      inputs: [.checksums]),
    StepRow(
      .stop, .each(.nodes), "a VM is shut down", commands: [.repair, .stop, .snapshot],
      effects: [.leavesAgentOut, .interruptsMarathon, .bootsVM], retry: .hypervisor,
      typicalDuration: .seconds(10),
      limit: { _ in LimitSpec.powerOff + .seconds(60) }, losses: powerOff,
      requires: [
        .step(.drain), .some(.stop, of: .nodes, "stop of the agents, then followers, then leader"),
      ]),
    StepRow(
      .createSnapshot, .once, "every VM has a part of the snapshot", commands: [.snapshot],
      retry: .never, typicalDuration: .seconds(5), limit: \.transfer,
      requires: [.all(.stop, of: .nodes)]),
    StepRow(
      .revertSnapshot, .once, "every VM has the disks and the definition of the snapshot",
      commands: [.snapshot], retry: .never, typicalDuration: .seconds(5), limit: \.transfer,
      losses: [.erase, .detach, .readmit], requires: [.step(.pool), .all(.stop, of: .nodes)]),
    StepRow(
      .deleteSnapshot, .once, "no VM has a part of the snapshot", commands: [.snapshot],
      retry: .hypervisor, typicalDuration: .seconds(5), limit: \.transfer, losses: [.erase]),
    StepRow(
      .deleteDisks, .eachHypervisor, "the selected kept disks of a hypervisor are deleted",
      commands: [.disks], retry: .hypervisor, typicalDuration: .seconds(5), limit: \.transfer,
      losses: [.erase, .markGone]),
    StepRow(
      .destroy, .eachHypervisor, "nothing of the cluster is left on a hypervisor",
      commands: [.destroy], retry: .hypervisor, typicalDuration: .seconds(5), limit: \.transfer,
      losses: powerOff.union([.erase])),
    StepRow(
      .machine, .each(.nodes), "a node has its system disk, its seed image and a running VM",
      commands: [.up, .wipe, .repair], effects: [.bootsVM], lane: .machines,
      usesPreparationSlot: true, retry: .hypervisor, typicalDuration: .seconds(1), limit: \.boot,
      losses: powerOff.union([.erase]),
      requires: [
        .step(.network), .step(.pool), .step(.baseImage), .step(.remove), .step(.stop),
        .step(.systemDiskWipe),
        .some(.reachable, of: .masters, "for a new master, reachable of the stopped ones"),
        .some(.serve, of: .bootstrap, "serve (if its layer waits for that)"),
      ],
      after: [
        .step(.recordAccess),
        .some(.preparedLayer, of: .nodes, "prepared-layer that it starts from"),
      ]),
    StepRow(
      .start, .each(.nodes),
      "the VM of an installed node is started or resumed, with its network link up",
      commands: [.up, .wipe, .repair, .start, .drain, .snapshot], effects: [.bootsVM],
      lane: .machines, retry: .hypervisor, typicalDuration: .seconds(1), limit: \.boot,
      requires: [
        .step(.network), .step(.pool), .step(.baseImage), .step(.stop), .step(.revertSnapshot),
      ],
      after: [.step(.recordAccess)]),
    StepRow(
      .reachable, .each(.nodes),
      "SSH works, cloud-init is done, and the node has the recorded keys, filter and resolvers",
      commands: [.up, .wipe, .repair, .start, .restart, .drain, .snapshot],
      usesPreparationSlot: true, retry: .never, typicalDuration: .seconds(50), limit: \.boot,
      changes: false, requires: [.step(.machine), .step(.start)]),
    StepRow(
      .authorizedKeys, .each(.nodes), "a node accepts the recorded keys, and none that was revoked",
      commands: [.up, .wipe, .repair, .keys], retry: .node, typicalDuration: .seconds(1),
      limit: \.boot, after: [.step(.recordAccess)]),
    StepRow(
      .hostKey, .each(.nodes), "a VM presents its new SSH host key", commands: [.snapshot, .keys],
      retry: .node, typicalDuration: .seconds(1), limit: \.boot,
      requires: [.step(.reachable), .step(.authorizedKeys)]),
    StepRow(
      .resolvers, .each(.nodes), "a VM's network configuration has `network.resolvers`",
      commands: [.up, .wipe, .repair], retry: .node, typicalDuration: .seconds(1), limit: \.boot),
    StepRow(
      .disks, .each(.nodes),
      "data disks are formatted and mounted, and file systems fill their disks",
      commands: [.up, .wipe, .repair, .start, .drain], retry: .node, typicalDuration: .seconds(10),
      limit: \.prerequisites, losses: [.interrupt], requires: [.step(.reachable)]),
    StepRow(
      .autostart, .eachHypervisor,
      "the VMs start with their host, or not, as the cluster file says",
      commands: [.up, .wipe, .repair], retry: .hypervisor, typicalDuration: .seconds(1),
      limit: \.boot, after: [.all(.reachable, of: .nodes)]),
    StepRow(
      .recordMigration, .each(.nodes),
      "the disks that a migration left are marked, so that no VM boots from them", commands: [.up],
      lane: .machines, retry: .hypervisor, typicalDuration: .seconds(1),
      limit: { _ in .seconds(60) }),
    StepRow(
      .stepClock, .each(.nodes), "a clock that has fallen behind or jumped is stepped",
      commands: [.up, .wipe, .repair, .start, .drain], retry: .node, typicalDuration: .seconds(1),
      limit: \.timeSync, requires: [.step(.reachable)],
      after: [.some(.stepClock, of: .bootstrap, "step-clock of the bootstrap node")]),
    StepRow(
      .reactivate, .each(.agents), "an agent that was drained gets tasks again",
      commands: [.up, .wipe, .repair, .start, .drain], retry: .hypervisor,
      typicalDuration: .seconds(10), limit: { $0.quorum + $0.join },
      requires: [.step(.reachable), .step(.disks)],
      after: [.all(.reachable, of: .masters), .all(.resumeServices, of: .masters)] + admitted),
  ]
}
