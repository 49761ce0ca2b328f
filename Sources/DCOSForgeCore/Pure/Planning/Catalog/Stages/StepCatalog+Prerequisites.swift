import ForgeModel

extension StepCatalog {
  static let prerequisites = [
    StepRow(
      .preScripts, .each(.nodes), "the operator's scripts that precede the prerequisites have run",
      commands: [.up, .wipe, .repair], retry: .node, typicalDuration: .seconds(15),
      limit: \.scripts, losses: [.interrupt],
      requires: [
        .step(.reachable), .step(.resolvers), .step(.disks),
        .some(.ipDetect, of: .members, "ip-detect (on an existing machine)"),
        .some(.preScripts, of: .masters, "pre-scripts of the previous master (where DC/OS runs)"),
      ]),
    StepRow(
      .time, .each(.nodes), "the clock is configured and synchronized",
      commands: [.up, .wipe, .repair], retry: .node, typicalDuration: .seconds(15),
      limit: \.timeSync, requires: [.step(.reachable), .step(.resolvers), .step(.preScripts)],
      after: [.some(.time, of: .bootstrap, "time of the bootstrap node (if it is the time server)")]
        + admitted),
    StepRow(
      .prerequisites, .each(.nodes),
      "a node has the packages, Docker and system settings that DC/OS needs",
      commands: [.up, .wipe, .repair], usesPreparationSlot: true, retry: .node,
      typicalDuration: .seconds(80), limit: \.prerequisites, losses: [.interrupt],
      requires: [
        .step(.reachable), .step(.resolvers), .step(.disks), .step(.preScripts),
        .some(.ipDetect, of: .members, "ip-detect (on an existing machine)"),
      ]),
    // Stopping firewalld, which is a prerequisite, erases all rules.
    StepRow(
      .filter, .each(.nodes),
      "the node refuses machines that are neither nodes nor in `network.allow`",
      commands: [.up, .wipe, .repair], retry: .node, typicalDuration: .seconds(1), limit: \.boot,
      requires: [.step(.reachable), .step(.prerequisites)],
      after: [.step(.recordAccess), .step(.updateFilters)]),
    StepRow(
      .ipDetect, .each(.members), "ip-detect prints the node's address",
      commands: [.up, .wipe, .repair], retry: .node, typicalDuration: .seconds(1),
      limit: \.preflight, changes: false, requires: [.step(.reachable)]),
    StepRow(
      .reachPeers, .each(.members), "the node reaches the others across hypervisors",
      commands: [.up, .wipe, .repair], retry: .node, typicalDuration: .seconds(1),
      limit: \.preflight, changes: false, requires: [.step(.reachable), .step(.prerequisites)],
      after: [.some(.reachable, of: .nodes, "reachable of the nodes that it probes")]),
  ]
}
