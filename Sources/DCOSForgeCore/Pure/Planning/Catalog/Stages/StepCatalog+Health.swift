import ForgeModel

extension StepCatalog {
  static let health = [
    StepRow(
      .health, .once, "every component is healthy",
      commands: [.up, .wipe, .repair, .start, .restart, .drain, .restore], retry: .never,
      typicalDuration: .seconds(15), limit: \.health, changes: false,
      requires: [
        .everything(but: [
          .layerBuilder, .preparedLayer, .trial, .eraseDisks, .finishPatch, .workloads,
        ])
      ]),
    StepRow(
      .trial, .once, "a task runs on each new agent", commands: [.up, .wipe], retry: .hypervisor,
      typicalDuration: .seconds(15), limit: { (LimitSpec.trialLimit + $0.health) * 2 },
      changes: false,
      requires: [
        .everything(but: [
          .layerBuilder, .preparedLayer, .health, .eraseDisks, .finishPatch, .workloads,
        ])
      ]),
    StepRow(
      .eraseDisks, .once, "the old disks of the nodes that this run has wiped are erased",
      commands: [.wipe], retry: .hypervisor, typicalDuration: .seconds(1),
      limit: { $0.boot + $0.transfer }, losses: [.erase],
      requires: [.everything(but: [.layerBuilder, .preparedLayer, .finishPatch, .workloads])]),
    StepRow(
      .finishPatch, .once, "no node records an unfinished `restart --run`", commands: [.restart],
      retry: .hypervisor, typicalDuration: .seconds(1), limit: \.boot,
      requires: [.all(.restart, of: .nodes), .step(.health)]),
    StepRow(
      .workloads, .once, "each workload that the run has disturbed is back, or is down as planned",
      commands: [.up, .wipe, .repair, .stop, .start, .restart, .drain, .restore], retry: .never,
      typicalDuration: .seconds(1), limit: { $0.join * 2 }, changes: false,
      requires: [.everything(but: [])]),
  ]
}
