import ForgeModel

extension StepCatalog {
  static let bootstrap = [
    // The health check before an upgrade waits for the steps that boot, configure and reactivate
    // the nodes. Otherwise it could use up the concurrency limit and block the very steps that make
    // the cluster healthy.
    StepRow(
      .upgradeGate, .once, "the cluster is healthy enough to be upgraded", commands: [.up, .wipe],
      retry: .never, typicalDuration: .seconds(5), limit: \.preflight, changes: false,
      after: [
        .all(.reachable, of: .nodes), .all(.preScripts, of: .nodes), .all(.time, of: .nodes),
        .all(.prerequisites, of: .nodes), .all(.reactivate, of: .agents),
        .all(.resolvers, of: .nodes), .all(.filter, of: .nodes),
      ]),
    StepRow(
      .backup, .once, "what an upgrade could lose is in the state directory",
      commands: [.up, .wipe], retry: .node, typicalDuration: .seconds(50),
      limit: { $0.transfer + $0.quorum }, requires: [.step(.upgradeGate)]),
    // A data disk or an operator's script may mount a file system at the installer's directory.
    // Waiting for the backup ensures that a refused upgrade keeps the old installer.
    StepRow(
      .uploadInstaller, .each(.bootstrap), "`dcos_generate_config.sh` is on the bootstrap node",
      commands: [.up, .wipe, .repair], lane: .transfers, retry: .node, typicalDuration: .seconds(5),
      limit: \.transfer,
      requires: [.step(.reachable), .step(.disks), .step(.preScripts), .step(.backup)]),
    // Generating the DC/OS configuration must follow the backup, because later runs take the
    // generated files as proof that the backup exists. From then on, a filter needs consent.
    StepRow(
      .generate, .each(.bootstrap),
      "`dcos_generate_config.sh` has run on the bootstrap node, with the current `genconf/`",
      commands: [.up, .wipe, .repair], usesPreparationSlot: true, retry: .node,
      typicalDuration: .seconds(150), limit: { $0.generate + $0.transfer },
      requires: [
        .step(.reachable), .step(.prerequisites), .step(.filter), .step(.backup),
        .step(.uploadInstaller),
      ],
      after: [
        .some(.reachable, of: .members, "reachable of the nodes that verify a recovered installer")
      ],
      output: .upgradeScripts),
    StepRow(
      .serve, .each(.bootstrap), "an nginx container serves the installation files",
      commands: [.up, .wipe, .repair], usesPreparationSlot: true, retry: .node,
      typicalDuration: .seconds(5), limit: \.generate,
      requires: [.step(.reachable), .step(.prerequisites), .step(.filter), .step(.generate)],
      output: .checksums),
    StepRow(
      .verifyServed, .once,
      "the original bootstrap node of an imported cluster serves what the masters run",
      commands: [.up, .wipe, .repair], retry: .node, typicalDuration: .seconds(1),
      limit: \.transfer, changes: false, output: .checksums),
    StepRow(
      .fetch, .each(.members), "the served files arrive on the node",
      commands: [.up, .wipe, .repair], retry: .node, typicalDuration: .seconds(1),
      limit: \.preflight, changes: false,
      requires: [
        .step(.reachable), .step(.prerequisites), .all(.serve, of: .bootstrap),
        .step(.verifyServed),
      ] + admitted),
  ]
}
