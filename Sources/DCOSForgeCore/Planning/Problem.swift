package import ForgeModel

/// Something about a cluster's objects that is not as dcosforge left it, with what repairs it.
package struct Problem: Hashable, Sendable {
  /// The kinds of problem, by the names that `repair` prints.
  package enum Kind: String, CaseIterable, Sendable {
    /// The domain exists and does not run.
    case machineStopped = "machine-stopped"
    /// The domain's network interface is disconnected.
    case linkDown = "link-down"
    /// The node's clock differs from the others.
    case clockApart = "clock-apart"
    /// A master's ZooKeeper cannot load its data.
    case zooKeeperData = "zookeeper-data"
    /// Too few masters have Mesos's replicated log.
    case replicatedLogLost = "replicated-log-lost"
    /// Too few masters have their data for a quorum, or their rebuild is unfinished.
    case majorityLost = "majority-lost"
    /// No master has its data.
    case mastersLost = "masters-lost"
    /// An agent cannot read its checkpoint.
    case agentCheckpoint = "agent-checkpoint"
    /// An agent's ID is marked gone.
    case agentGone = "agent-gone"
    /// There is no domain, although the cluster has others.
    case machineMissing = "machine-missing"
    /// A wipe was decided and has not come to its end.
    case wipeUnfinished = "wipe-unfinished"
    /// One of the domain's disks is not in its pool.
    case volumeMissing = "volume-missing"
    /// DC/OS's set-up was cut off, or is there for another role.
    case halfInstalled = "half-installed"
    /// The machine runs, but under another address than the planned one.
    case addressElsewhere = "address-elsewhere"
    /// The file wants a machine that is otherwise made.
    case machineChanged = "machine-changed"
    /// Something that is not ours has the name or UUID of an object of ours.
    case foreignObject = "foreign-object"
    /// The network is stopped, gone, or lacks a fixed host.
    case network
    /// The storage pool is stopped or gone.
    case pool
    /// All objects are in place, and the cluster is not healthy.
    case unhealthy
  }

  /// What repairs a problem.
  package enum Resolution: String, CaseIterable, Sendable {
    /// Starts what is stopped, paused or disconnected.
    case start
    /// Steps the clock to its time source.
    case stepClock = "step-clock"
    /// Moves ZooKeeper's data aside, so that it synchronizes from the other masters.
    case resync
    /// Copies a surviving replica of Mesos's log to other masters.
    case copyLog = "copy-log"
    /// Lets an agent that runs no task register with a new ID.
    case reregister
    /// Makes what is missing, and installs it.
    case make
    /// Stops the machine and starts it again, so that it takes its planned address.
    case restart
    /// Makes the machine again, unless that would cost the quorum.
    case reimage
    /// Replaces the lost masters, with the data of a survivor if there is one.
    case rebuild
    /// Nothing that dcosforge does by itself; the advice says what.
    case byHand = "by-hand"

    /// Whether it works inside a running node, not on VMs.
    package var isInsideNode: Bool { [.stepClock, .resync, .copyLog, .reregister].contains(self) }
  }

  package var kind: Kind
  /// The node, or nil for what all share.
  package var node: NodeName?
  /// What was seen.
  package var seen: String
  /// What repairs it.
  package var resolution: Resolution
  /// What the operator can do about it.
  package var next: [Move]
  /// What to do where dcosforge does nothing by itself.
  package var advice: String { resolution == .byHand ? next.text : "" }
  /// The masters that get the node's replica, for ``Resolution/copyLog``.
  package var recipients: [NodeName] = []
  /// False if a ``Resolution/resync`` takes the data of a minority.
  package var hasQuorum = true

  package init(
    _ kind: Kind, on node: NodeName? = nil, seen: String, _ resolution: Resolution,
    next: [Move] = [.repair]
  ) {
    self.kind = kind
    self.node = node
    self.seen = seen
    self.resolution = resolution
    self.next = next
  }
}

extension Planner {
  /// What is not as dcosforge left it; empty where nothing of the cluster was ever made.
  ///
  /// `addresses` are those under which the hypervisor knows running machines that did not answer.
  package func problems(addresses: [NodeName: [IPv4Address]] = [:]) -> [Problem] {
    guard hasObjects else { return [] }
    return spec.hypervisors.map(\.name).flatMap(sharedProblems) + rebuildProblems
      + blueprint.wanted.spec.nodes.flatMap { nodeProblems(situation($0), addresses) }
  }

  /// The plan for the problems that are repaired inside running nodes.
  package static func repairPlan(
    _ problems: [Problem], of wanted: WantedCluster, awaitsHealth: Bool
  ) -> Plan {
    let planner = Planner(wanted, observed: ObservedCluster(hypervisors: [:]), for: .repair)
    var steps = problems.compactMap { problem -> PlannedStep? in
      guard let node = problem.node.flatMap(wanted.spec.node) else { return nil }
      switch problem.resolution {
      case .stepClock: return planner.clockStep(node, reason: problem.seen)
      case .resync:
        var step = planner.step(.resyncZooKeeper, node.name, reason: problem.seen)
        if !problem.hasQuorum {
          step.losses.append(
            Loss(.detach, .data, of: node.name, "changes that the intact masters missed"))
        }
        return step.with(.resync(awaitsQuorum: problem.hasQuorum))
      case .reregister: return planner.step(.resetAgent, node.name, reason: problem.seen)
      case .copyLog:
        var step = planner.step(.copyReplicatedLog, reason: problem.seen)
        step.losses = ([node.name] + problem.recipients).map {
          Loss(.interrupt, .services, of: $0, "the Mesos master, for the copy")
        }
        return step
      case .start, .make, .restart, .reimage, .rebuild, .byHand: return nil
      }
    }
    if awaitsHealth {
      if steps.contains(where: { $0.id.kind == .resyncZooKeeper }) {
        steps.append(planner.step(.quorum, reason: "every master must serve again"))
      }
      steps.append(
        planner.step(
          .health, reason: "verify that every component is healthy", requires: steps.map(\.id)))
    }
    var plan = Plan(ordering: steps, refusals: [], warnings: [])
    plan.needsConfirmation = !problems.allSatisfy(\.hasQuorum)
    return plan
  }

  /// Whether a hypervisor has anything of the cluster.
  package var hasObjects: Bool {
    !owned.isEmpty || spec.hypervisors.contains { pool(on: $0.name) != nil }
  }

  private func sharedProblems(on name: String) -> [Problem] {
    var problems = sharedRefusals(on: name).map {
      Problem(
        emptyPools.contains(name) || $0.category == .hypervisor ? .pool : .foreignObject,
        seen: "\($0.subject): \($0.summary), \($0.observed)", .byHand,
        next: $0.next)
    }
    if problems.isEmpty, let reason = networkReason(on: name) {
      problems.append(Problem(.network, seen: reason, .make))
    }
    if let reason = poolReason(on: name), spec.nodes.contains(where: { placement[$0.name] == name })
    {
      problems.append(Problem(.pool, seen: reason, .start))
    }
    return problems
  }

  private func nodeProblems(
    _ situation: Situation, _ addresses: [NodeName: [IPv4Address]]
  ) -> [Problem] {
    let node = situation.node
    if let (error, kind) = brokenRefusal(situation) {
      let seen = "\(error.summary): \(error.observed)"
      return [
        node.existing == nil
          ? Problem(kind, on: node.name, seen: seen, .reimage)
          : Problem(kind, on: node.name, seen: seen, .byHand, next: error.next)
      ]
    }
    let starts = if case .start = situation.transition { true } else { situation.returns }
    if let error = (starts ? missingDataRefusal(situation) : nil) ?? strayRefusal(node) {
      let kind: Problem.Kind =
        observed.strays.contains(node.name) ? .machineMissing : .volumeMissing
      let seen = "\(error.summary): \(error.observed)"
      return [Problem(kind, on: node.name, seen: seen, .byHand, next: error.next)]
    }
    if let error = starts ? machineRefusal(situation) : nil {
      let kind: Problem.Kind = situation.returns ? .machineMissing : .machineStopped
      let seen = "\(error.summary): \(error.observed)"
      return [Problem(kind, on: node.name, seen: seen, .byHand, next: error.next)]
    }
    return transitionProblems(situation, addresses)
  }

  private func transitionProblems(
    _ situation: Situation, _ addresses: [NodeName: [IPv4Address]]
  ) -> [Problem] {
    let node = situation.node
    switch situation.transition {
    case .create:
      let seen = "VM does not exist" + (situation.returns ? "; its disks are kept" : "")
      return [Problem(.machineMissing, on: node.name, seen: seen, .make)]
    case .start(let state, _):
      let kind: Problem.Kind = state == .running ? .linkDown : .machineStopped
      return [Problem(kind, on: node.name, seen: startReason(situation), .start)]
    case .restart(let changes):
      return [
        Problem(
          .machineChanged, on: node.name, seen: changes.map(\.description).joined(separator: "\n"),
          .byHand, next: [.revert(), .run("up", to: "apply it with a restart")])
      ]
    case .remake(let record, let why):
      return [
        Problem(
          .machineStopped, on: node.name,
          seen: "VM is \(record.state.rawValue), \(why)", .make)
      ]
    case .replace:
      return [
        Problem(
          .wipeUnfinished, on: node.name, seen: "VM is from an earlier generation", .make)
      ]
    case .changed, .foreign:
      guard let error = machineRefusal(situation) else { return [] }
      let isForeign = if case .foreign = situation.transition { true } else { false }
      return [
        Problem(
          isForeign ? .foreignObject : .machineChanged, on: node.name,
          seen: (error.code == .keysMissing ? "\(error.summary): " : "") + error.observed,
          .byHand, next: error.next)
      ]
    case .keep:
      if situation.facts != nil, keepsDataDisks(situation) {
        return [Problem(.wipeUnfinished, on: node.name, seen: "reimage was interrupted", .make)]
      }
      if situation.facts != nil, let reason = keysReason(situation) {
        return [Problem(.machineChanged, on: node.name, seen: reason, .make)]
      }
      guard case .unreachable = situation.inside, let known = addresses[node.name],
        !known.isEmpty, !known.contains(node.address)
      else { return [] }
      let seen = known.map(\.description).joined(separator: ", ")
      return [
        Problem(
          .addressElsewhere, on: node.name, seen: "expected \(node.address), found at \(seen)",
          .restart)
      ]
    }
  }
}
