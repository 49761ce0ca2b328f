package import ForgeClusterAccess
package import ForgeEngine
package import ForgeHealth
package import ForgeModel
package import ForgeNodeProtocol
package import ForgePlanning
package import ForgePorts
import ForgeSupport

/// The runner of a plan's steps, which passes their results to later steps.
package struct StepRunner: Sendable {
  let plan: Plan
  let blueprint: Blueprint
  private let forge: ForgeContext
  private let connections: NodeConnections
  private let mesos: MesosClient
  private let machines: Provisioner
  private let gate: LossGate
  private let commit: PendingCommit
  private let rebuild: Locked<Restoration>
  private let agentGuard = Locked(SharedPoll())
  private let drains: SharedDrains
  private let postponedAgents = Locked<[VMMetadata]>([])
  let readyBuilders = Locked<Set<NodeName>>([])
  private let verdict = Locked<ClusterHealth?>(nil)
  let healthOutcome: HealthOutcome
  private let prompter: Prompter
  let files: StepOutput<ServedFiles>
  let upgradeScripts = StepOutput<[UpgradeScript]>(.upgradeScripts)

  /// Creates a runner. `hosts`, `domains` and `servedFiles` are as observed during planning.
  package init(
    _ plan: Plan, blueprint: Blueprint, context: ForgeContext, connections: NodeConnections,
    hosts: [String: HostFacts], domains: [DomainRecord] = [], servedFiles: ServedFiles?,
    commit: PendingCommit = PendingCommit()
  ) {
    self.commit = commit
    let spec = blueprint.wanted.spec
    var context = context
    context.hypervisors = context.hypervisors.excluding(plan.unreachable)
    self.plan = plan
    self.blueprint = blueprint
    forge = context
    self.connections = connections
    mesos = MesosClient(spec, connections: connections)
    gate = LossGate(plan.losses, identity: blueprint.identity, context: context)
    machines = Provisioner(
      blueprint, context: context, connections: connections, gate: gate,
      placement: plan.placement ?? Placement(spec, fixedHypervisors: [:], room: [:]), hosts: hosts)
    rebuild = Locked(Restoration(rebuilding: spec))
    drains = SharedDrains(
      plan, blueprint, vms: domains.compactMap(\.metadata), mesos: mesos, context: context)
    files = StepOutput(.checksums, observed: servedFiles)
    healthOutcome = HealthOutcome(context)
    prompter = Prompter(
      spec, in: .init(plan, blueprint, domains: domains), forge: context, connections: connections)
  }

  var spec: ClusterSpec { blueprint.wanted.spec }

  package var incurredLosses: [Loss] { gate.incurred }

  /// The nodes whose old disks a step has booted, and that no step has waited for.
  package var unawaitedBoots: [NodeName] { gate.unawaitedBoots }

  /// The cluster's health, once a `health` step has found all nodes healthy.
  package var health: ClusterHealth? { verdict.withLock(\.self) }

  package var comeback: Comeback { drains.comeback }

  /// Prompts DC/OS on the nodes that the steps wait for, until the task is canceled.
  @Sendable package func sendPrompts() async { await prompter.run() }

  package func run(
    _ planned: PlannedStep, until deadline: Moment
  ) async throws(ForgeError) -> StepOutcome {
    let id = planned.id
    // Invalidate the cached state of the hypervisors even if the step fails, because a failed
    // attempt may have changed something.
    defer { machines.inventory.invalidate(id.kind == .preparedLayer ? nil : id.node) }
    defer { prompter.stopPrompting(for: id) }
    let context = StepContext(
      id: id, deadline: deadline, blueprint: blueprint, forge: forge, connections: connections,
      mesos: mesos, machines: machines, gate: gate, commit: commit, rebuild: rebuild,
      agentGuard: agentGuard, drains: drains, postponedAgents: postponedAgents, verdict: verdict,
      prompter: prompter, packetFilter: plan.packetFilter)
    do throws(ForgeError) {
      // A wipe is committed in the `remove` step, or here if the node has no VM to remove.
      if [.layerBuilder, .preparedLayer, .machine, .markGone].contains(id.kind), let node = id.node
      {
        try await commit.store(for: node, context)
      }
      let outcome = try await step(for: planned).run(context)
      if id.kind == .health { healthOutcome.end(with: nil) }
      return outcome
    } catch {
      var error = error
      if id.kind == .health { healthOutcome.end(with: error) }
      guard let node = id.node.flatMap(spec.node) else { throw error }
      if let departure = drains.departures[node.name] {
        drains.ledger.withLock {
          $0.end(
            departure, hasFailed: error.disposition != .retry && error.category != .interrupted)
        }
      }
      error = await context.addingVMFault(of: [node], to: error)
      // Advise reinstalling the machine by hand instead of suggesting a command, because dcosforge
      // cannot wipe a machine that it did not create.
      if [.leftovers, .installationFailed].contains(error.code), node.existing != nil {
        error.next = error.next.filter { $0.action != .run } + [.reimageMachine]
      }
      if id.kind == .installAgent { error.next = error.next.keepingDataDisks(of: node) }
      throw Self.addingHostFirewall(to: error, of: node, spec.network.mode, in: id.kind)
    }
  }

  /// Adds advice about the hypervisor's firewall if blocked VM traffic could cause the error.
  /// Docker sets the forwarding policy to drop, which libvirt's nftables rules cannot override
  /// (moby/moby issue 52612).
  static func addingHostFirewall(
    to error: ForgeError, of node: NodeSpec, _ mode: NetworkSpec.Mode, in step: StepKind? = nil
  ) -> ForgeError {
    let outbound = [
      "clock-unsynchronised", "repositories", "yum-failed", "proxy-unreachable", "pull-unreachable",
    ]
    // On a bridge, br_netfilter also applies the host's forwarding policy to the traffic between
    // VMs.
    let isBetweenVMs = mode == .bridge && [.reachPeers, .fetch].contains(step)
    guard mode != .isolated, node.existing == nil,
      isBetweenVMs || outbound.contains(KnownFaults.of(error)?.id ?? "")
    else { return error }
    return error.addingAdvice(
      "if no VM gets out, check the hypervisor host's firewall: Docker or ufw there makes it drop "
        + "forwarded packets; see \(dcosforge: "explain forwarding-dropped")")
  }
}
