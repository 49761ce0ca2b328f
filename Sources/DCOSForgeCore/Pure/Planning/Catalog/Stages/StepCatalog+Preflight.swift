import ForgeModel

extension StepCatalog {
  static let preflight = [
    StepRow(
      .preflight, .each(.members),
      "a node passes DC/OS's own preflight checks and those of dcosforge",
      commands: [.up, .wipe, .repair], retry: .node, typicalDuration: .seconds(5),
      limit: \.preflight, changes: false,
      requires: [
        .step(.fetch), .step(.prerequisites), .step(.time), .step(.ipDetect), .step(.reachPeers),
        .step(.filter),
      ],
      inputs: [.checksums]),
    // The command that unpacks the packages in advance times out before the step does, and the node
    // is then installed without them.
    StepRow(
      .stagePackages, .each(.members),
      "the packages of an installation are unpacked beside /opt/mesosphere",
      commands: [.up, .wipe, .repair], lane: .installs, retry: .never,
      typicalDuration: .seconds(70), limit: { $0.install + $0.answer + .seconds(60) },
      requires: [.step(.preflight)],
      after: [.some(.stagePackages, of: .masters, "stage-packages of the masters (for agents)")],
      inputs: [.checksums]),
    StepRow(
      .fetchPackages, .each(.members), "the packages of an upgrade are on the node",
      commands: [.up, .wipe], retry: .install, typicalDuration: .seconds(50), limit: \.transfer,
      requires: [.step(.prerequisites), .step(.ipDetect), .all(.serve, of: .bootstrap)],
      inputs: [.upgradeScripts, .checksums]),
  ]
}
