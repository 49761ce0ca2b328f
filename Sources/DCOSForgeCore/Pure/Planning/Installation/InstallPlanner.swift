import ForgeModel
import ForgeNodeProtocol

/// The planner that takes a node from being reachable over SSH to running DC/OS.
struct InstallPlanner {
  let blueprint: Blueprint
  let placement: Placement
  let nodeStates: [NodeState]
  let upgrade: UpgradeDecision
  let defersUpgrade: Bool
  let needsQuorumVerification: Bool
  let step: StepFactory
  private var spec: ClusterSpec { blueprint.spec }

  /// The most agents on new VMs to install at once, without first trying one alone (a canary).
  /// Waiting for that one would take longer than wiping them all after a failure.
  private static let maxAgentsWithoutCanary = 5

  var packagesForLayers: LayerPlanner.Packages {
    // During an upgrade, layers are built without DC/OS's packages. Waiting would deadlock, because
    // the packages are generated only after a health check that needs the new VMs.
    guard upgrade.nodes.isEmpty, !defersUpgrade,
      let bootstrap = nodeStates.first(where: { $0.node.role == .bootstrap }),
      !bootstrap.isAssumedInstalled
    else { return .unavailable }
    guard let serve = bootstrapSteps(bootstrap).last else { return .served }
    // With several hypervisors, layers are built without waiting for DC/OS's packages. Waiting
    // would deadlock, because the masters' `reach-peers` step waits for an agent, which waits for
    // its layer.
    return blueprint.request.extent.lastStage < .bootstrap || spansHosts
      ? .unavailable : .servedBy(serve.id)
  }

  private var spansHosts: Bool { spec.hypervisors.count > 1 || !spec.existingNodes.isEmpty }

  func preparationSteps(_ nodeState: NodeState) -> [PlannedStep] {
    guard !nodeState.isAssumedInstalled else { return [] }
    let node = nodeState.node
    var steps: [PlannedStep] = []
    let isPrepared = nodeState.keepsSystemSetup
    if !isPrepared, let reason = prerequisiteReason(nodeState) {
      // ip-detect runs before anything else, so that a machine that dcosforge did not create is
      // left unchanged if it has an unexpected address.
      let addressCheck = node.existing == nil ? [] : [StepID(.ipDetect, node.name)]
      steps.append(step(.prerequisites, node.name, reason: reason, requires: addressCheck))
    }
    let servesTime = blueprint.timeSettings(node).clientNetwork != nil
    if !isPrepared || servesTime, let reason = timeReason(nodeState) {
      let server = blueprint.timeSettings(node).servers.isEmpty ? nil : spec.bootstrap?.name
      steps.append(
        step(
          .time, node.name, reason: reason,
          after: server == node.name ? [] : [StepID(.time, server)]))
    }
    if let reason = nodeState.installReason {
      steps.append(step(.ipDetect, node.name, reason: reason))
      if spansHosts {
        steps.append(
          step(
            .reachPeers, node.name, reason: "must reach nodes on other hosts",
            after: placement.peers(of: node, in: spec).map { StepID(.reachable, $0.name) }))
      }
    }
    return steps + (node.role == .bootstrap ? bootstrapSteps(nodeState) : [])
  }

  private func prerequisiteReason(_ nodeState: NodeState) -> String? {
    guard let facts = nodeState.facts else { return nodeState.missingFactsReason }
    // `repair` does not start Docker on an installed node, as someone must have stopped it there.
    let spares = step.request.command == .repair && facts.dcos.isFinished
    let missing = facts.prerequisites.filter {
      $0.needsFix && !(spares && $0.item == "docker:service")
    }
    return missing.isEmpty ? nil : "to fix: " + missing.map(\.item).joined(separator: ", ")
  }

  private func timeReason(_ nodeState: NodeState) -> String? {
    guard let facts = nodeState.facts else { return nodeState.missingFactsReason }
    guard facts.isTimeSet else { return "time configuration does not match time.servers" }
    guard let clock = facts.clock else { return "clock status could not be read" }
    let serves = blueprint.timeSettings(nodeState.node).clientNetwork != nil
    let servesOwnClock = serves && clock.source == ClockRecord.local
    return clock.isGood || servesOwnClock
      ? nil : "the clock is not synchronized (\(clock.source))"
  }

  private func bootstrapSteps(_ nodeState: NodeState) -> [PlannedStep] {
    let node = nodeState.node.name
    let current = nodeState.facts?.generated == blueprint.generation.inputs
    // Do not run `dcos_generate_config.sh` if an upgrade is due but this run cannot perform it.
    // Later runs would take the generated files as proof that the backup before the upgrade has
    // been made.
    guard current || !defersUpgrade else { return [] }
    var steps: [PlannedStep] = []
    if !current || !upgrade.nodes.isEmpty {
      let reason =
        nodeState.missingFactsReason ?? (current ? "needed by the nodes to upgrade" : nil)
        ?? (nodeState.facts?.generated == nil
          ? "DC/OS has not been generated"
          : "configuration or installer changed since the last run")
      let asked = referenceNodes.map { StepID(.reachable, $0) }
      // On a machine that dcosforge did not create, the prerequisites step checks the free space
      // before the installer is uploaded.
      let spaceCheck = nodeState.node.existing == nil ? [] : [StepID(.prerequisites, node)]
      steps.append(step(.uploadInstaller, node, reason: reason, requires: spaceCheck))
      steps.append(
        step(
          .generate(node, referenceNodes: referenceNodes, upgradesFrom: upgrade.releases.sorted()),
          reason: reason, after: asked))
    }
    let served = nodeState.facts?.served
    if !current || served?.coversPackages != true || !upgrade.nodes.isEmpty {
      let reason =
        switch served?.coversPackages {
        case nil: "install files are not being served"
        case false?: "record the checksums of the install files"
        case true?: "nodes fetch the newly generated files"
        }
      steps.append(step(.serve, node, reason: nodeState.missingFactsReason ?? reason))
    }
    return steps
  }

  var installSteps: [PlannedStep] {
    let due = nodeStates.filter { $0.installReason != nil }
    let masters = due.filter { $0.node.role == .master }
    let agents =
      due.filter { $0.node.role == .agent } + due.filter { $0.node.role == .publicAgent }
    var steps = due.flatMap { nodeState in
      [StepKind.fetch, .preflight].map {
        step($0, nodeState.node.name, reason: nodeState.installReason ?? "")
      }
    }
    steps += stagingSteps(due)
    if !due.isEmpty, spec.bootstrap == nil {
      steps.append(step(.verifyServed, reason: "new nodes install from \(spec.bootstrapURL)"))
    }
    steps += masters.map { step(.installMaster, $0.node.name, reason: $0.installReason ?? "") }
    guard
      !due.isEmpty || needsQuorumVerification || !upgrade.nodes.isEmpty
        || !nodeStates.startingMasterSteps.isEmpty
    else {
      return steps
    }
    steps.append(
      step(
        .quorum,
        reason: due.isEmpty
          ? "all masters must be in the quorum" : "agents need a verified quorum"))
    return steps + agentSteps(agents)
  }

  /// Returns the steps that unpack the packages in advance. The masters go first so that they have
  /// the bootstrap node to themselves, and the agents unpack while the quorum forms.
  private func stagingSteps(_ due: [NodeState]) -> [PlannedStep] {
    guard spec.dcos.stagesPackages else { return [] }
    let masters = due.masters.map { StepID(.stagePackages, $0.node.name) }
    return due.filter { $0.facts?.dcos != .installing }.map {
      step(
        .stagePackages, $0.node.name, reason: $0.installReason ?? "",
        after: $0.node.role.isAgent ? masters : [])
    }
  }

  /// Returns the steps that install the agents, public ones last. Unless they are few and all have
  /// new disks, the first is a canary, and the others wait until the Mesos leader lists it.
  private func agentSteps(_ agents: [NodeState]) -> [PlannedStep] {
    let needsCanary =
      agents.count > Self.maxAgentsWithoutCanary || !agents.allSatisfy(\.hasOnlyNewDisks)
    let canary = needsCanary && agents.count > 1 ? agents[0].node.name : nil
    let privateJoins = agents.filter { $0.node.role == .agent }.map { StepID(.join, $0.node.name) }
    return agents.flatMap { nodeState -> [PlannedStep] in
      let node = nodeState.node
      let isCanary = node.name == canary
      return [
        step(
          .installAgent, node.name, reason: nodeState.installReason ?? "",
          requires: isCanary ? [] : canary.map { [StepID(.join, $0)] } ?? [],
          after: node.role == .publicAgent ? privateJoins : []),
        step(
          .join, node.name,
          reason: isCanary
            ? "canary: the other agents wait for it" : "must register with the leading master"),
      ]
    }
  }

  /// The nodes whose configuration an installer rebuilt from a node's packages must reproduce.
  private var referenceNodes: [NodeName] {
    guard blueprint.wanted.installer.isRecovered else { return [] }
    let staying = nodeStates.filter {
      $0.node.role != .bootstrap && (!$0.transition.createsVM || $0.reusesSystemDisk)
    }
    let known = staying.filter { $0.facts?.dcos.isFinished == true }
    let candidates = known.isEmpty ? staying.filter { $0.facts == nil } : known
    let masters = candidates.filter { $0.node.role == .master }
    return (masters + candidates.filter(\.node.role.isAgent).prefix(2)).map(\.node.name)
  }

  /// The steps for the operator's scripts that have not yet succeeded. A script may restart
  /// anything, so installed masters run theirs one at a time and stop at the first failure. The
  /// post-installation scripts of the masters and the bootstrap node also wait for the agents,
  /// which depend on those nodes.
  var scriptSteps: [PlannedStep] {
    guard !spec.site.scripts.isEmpty else { return [] }
    let agents = spec.nodes.filter(\.role.isAgent).flatMap {
      [StepID(.upgradeAgent, $0.name), StepID(.join, $0.name)]
    }
    return ScriptSpec.Phase.allCases.flatMap { phase in
      let isAfter = phase == .afterInstall
      var lastMaster: [StepID] = []
      return nodeStates.compactMap { nodeState -> PlannedStep? in
        let node = nodeState.node
        let action = StepAction.plain(StepID(isAfter ? .postScripts : .preScripts, node.name))
        let due = blueprint.scripts(phase, on: node).filter {
          nodeState.facts?.scripts.contains($0.digest) != true
        }
        guard !due.isEmpty, !nodeState.isAssumedInstalled else { return nil }
        // ip-detect runs before the operator's scripts, so that a machine that dcosforge did not
        // create is left unchanged if it has an unexpected address.
        var requires = isAfter || node.existing == nil ? [] : [StepID(.ipDetect, node.name)]
        if node.role == .master, isAfter || nodeState.facts?.dcos.isFinished == true {
          requires += lastMaster
          lastMaster = [action.id]
        }
        let names = due.map(\.name).joined(separator: ", ")
        return step(
          action, reason: "to run: \(names)", requires: requires,
          after: isAfter && !node.role.isAgent ? agents : [])
      }
    }
  }
}
