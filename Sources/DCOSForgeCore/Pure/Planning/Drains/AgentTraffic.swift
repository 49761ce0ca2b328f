import ForgeDCOS
import ForgeModel
import ForgeNodeProtocol

/// The agents that a plan takes out of service, and those that it brings back.
struct AgentTraffic {
  private let inventory: ClusterInventory
  private let plan: Plan
  private let kinds: [NodeName?: Set<StepKind>]
  /// The nodes that lose disks or data, which may be where their persistent volumes are.
  private let losingData: Set<NodeName>
  private var spec: ClusterSpec { inventory.spec }
  private var request: Request { inventory.request }

  init(inventory: ClusterInventory, plan: Plan) {
    self.inventory = inventory
    self.plan = plan
    kinds = Dictionary(grouping: plan.steps, by: \.id.node).mapValues { Set($0.map(\.id.kind)) }
    let losses = plan.steps.filter { ![.retire, .systemDiskWipe].contains($0.id.kind) }
      .lazy.flatMap(\.losses).map(\.key)
    losingData = Set(
      losses.filter { $0.kind.isPermanent && [.vm, .data].contains($0.object) }.compactMap(\.node))
  }

  private func has(_ wanted: StepKind..., on node: NodeName) -> Bool {
    kinds[node]?.isDisjoint(with: wanted) == false
  }

  var departures: [NodeName: Departure] {
    var departures: [NodeName: Departure] = [:]
    var roles: [NodeName: NodeRole] = [:]
    for step in plan.steps {
      for loss in step.losses where loss.endsTasks {
        guard let name = loss.key.node, let agent = agent(name) else { continue }
        var departure = departures[name] ?? first(of: agent)
        if loss.key.object == .tasks { departure.endsOnlyDocker = false }
        if step.id.kind.has(.leavesAgentOut) || step.id.node != name { departure.returns = false }
        departure.isBackAtEnd =
          departure.returns || [.snapshot, .restore].contains(request.command)
          || has(.installAgent, .start, on: name)
        departures[name] = departure
        roles[name] = agent.role
      }
    }
    guard !departures.isEmpty else { return [:] }
    let staying = spec.nodes.filter {
      $0.role.isAgent && departures[$0.name]?.returns != false && isInService($0)
    }
    let names = Dictionary(grouping: staying, by: \.role).mapValues { $0.prefix(2).map(\.name) }
    for (name, role) in roles {
      departures[name]?.isLast = names[role, default: []].allSatisfy { $0 == name }
    }
    return departures
  }

  private func first(of agent: NodeSpec) -> Departure {
    var departure = Departure(agent.name, at: agent.address)
    departure.endsOnlyDocker = true
    departure.isDrained =
      kinds[agent.name]?.contains { $0.has(.drainsAgent) } == true
      && !(request.force && request.command == .wipe)
    departure.erasesVolumes = request.erasesDisks(of: agent.name)
    let isReleased = departure.erasesVolumes && !request.force
    departure.losesVolumes = losingData.contains(agent.name) && !isReleased
    // A maintenance window is recorded in the VM's metadata, which an existing machine lacks.
    let version = spec.dcos.version
    departure.canClose = version.drainsAgents || version.honorsMaintenance && agent.existing == nil
    return departure
  }

  /// The agents that have no tasks to end, but whose persistent volumes may not return.
  var stoppedAgentsLosingVolumes: [Departure] {
    // An interrupted wipe leaves the next run an agent to install, and no loss to list.
    let blank = kinds.keys.compactMap(\.self).filter {
      has(.installAgent, on: $0) && !has(.recoverAgent, .systemDiskWipe, on: $0)
    }
    return losingData.union(blank).sorted().compactMap(agent).map { agent in
      var departure = first(of: agent)
      departure.losesVolumes = !departure.erasesVolumes || request.force
      (departure.isDrained, departure.returns, departure.endsOnlyDocker) = (false, false, false)
      departure.isBackAtEnd = has(.installAgent, on: agent.name)
      return departure
    }
  }

  /// The addresses of the agents that were out and that take tasks again, or nil if the plan wakes
  /// no workload.
  var revived: Set<IPv4Address>? {
    let agents = spec.nodes.filter { agent in
      guard agent.role.isAgent else { return false }
      let vm = inventory.vm(of: agent.name)?.metadata
      switch request.action {
      case .undoDrain(let names): return names.contains(agent.name)
      case _ where vm?.drain != nil: return false
      case .power(.start, _):
        return has(.reachable, .start, on: agent.name) || awaitsHealth(of: agent)
      case .restore(let restoration): return restoration.stores.contains(.zooKeeper)
      case .snapshot: return true
      default:
        let wasInstalled =
          vm.map { !$0.hasNeverJoined } ?? (inventory.keptDisksByNode[agent.name] != nil)
        let isOff = inventory.vm(of: agent.name)?.record.state != .running
        return losingData.contains(agent.name)
          || wasInstalled && isOff && has(.restart, on: agent.name)
          || wasInstalled
            && has(.machine, .start, .reactivate, .resumeAgent, .resetAgent, on: agent.name)
      }
    }
    let endsRepair = request.command == .repair && kinds[nil]?.contains(.health) == true
    return agents.isEmpty && !endsRepair ? nil : Set(agents.map(\.address))
  }

  private func awaitsHealth(of agent: NodeSpec) -> Bool {
    kinds[nil]?.contains(.health) == true && !plan.uninspected.contains(agent.name)
  }

  /// Whether an agent begins to take tasks before others leave, so that today's room says nothing.
  var addsRoom: Bool {
    request.command == .up
      && spec.nodes.contains {
        $0.role.isAgent
          && has(.installAgent, .start, .machine, .reactivate, .attributes, on: $0.name)
      }
  }

  /// Returns the agent as Mesos knows it, which the cluster file may no longer describe.
  private func agent(_ name: NodeName) -> NodeSpec? {
    let node =
      inventory.vm(of: name).map {
        NodeSpec(name: name, role: $0.metadata.role, address: $0.metadata.address)
      } ?? spec.node(name)
    return node?.role.isAgent == true ? node : nil
  }

  private func isInService(_ agent: NodeSpec) -> Bool {
    guard agent.existing == nil else { return true }
    let vm = inventory.vm(of: agent.name)
    guard vm?.metadata.drain == nil else { return false }
    // `up` starts and installs every agent before it restarts or retires another.
    return vm?.record.state == .running && vm?.metadata.awaitsInstallation == false
      || request.command == .up && !plan.uninspected.contains(agent.name)
  }
}
