package import ForgeModel
import ForgeNodeProtocol

/// Turns a request into a plan, given what is wanted and what there is: a pure function.
///
/// It composes the planners of single jobs, and asks every guard.
package struct Planner: Sendable {
  private let file: ClusterSpec
  private let beforeCommit: ObservedCluster
  private let wipe: WipeCommit?
  private let observed: ObservedCluster
  private let inventory: ClusterInventory
  /// The nodes that the request is about.
  private let situations: [Situation]
  private let recovery: RebuildPlanner
  private let settings: SettingsPlanner
  let step: StepFactory

  package init(_ wanted: WantedCluster, observed: ObservedCluster, _ request: Request = Request()) {
    (file, beforeCommit, wipe) = (wanted.spec, observed, WipeCommit(wanted, request, observed))
    var (wanted, observed) = (wanted, observed)
    wipe?.anticipate(&wanted, &observed)
    // A snapshot takes every VM, also one whose node has left the file.
    if request.command == .snapshot {
      wanted.spec.nodes += ClusterIdentity(file).departed(among: observed.domains).map {
        NodeSpec(name: $0.mark.node, role: $0.mark.role, address: $0.mark.address)
      }
    }
    wanted = wanted.completed(from: observed).honoringRevocations(
      in: observed, for: request.command)
    let (blueprint, spec) = (Blueprint(wanted, request), wanted.spec)
    let inventory = ClusterInventory(blueprint, observed)
    observed = observed.translated(for: blueprint)
    (self.inventory, self.observed) = (inventory, observed)
    situations = spec.nodes.filter { !observed.unasked.contains($0.name) }.map {
      Situation($0, inventory, observed)
    }
    step = StepFactory(
      spec: spec, request: request, placement: inventory.placement,
      assessor: LossAssessor(inventory: inventory, observed: observed))
    let census = MasterCensus(
      inventory: inventory, masters: situations.masters, nodes: observed.nodes)
    recovery = RebuildPlanner(
      spec: spec, request: request, lostMajority: census.lostMajority,
      doomed: observed.doomedVolumes, step: step)
    settings = SettingsPlanner(
      blueprint: blueprint, owned: inventory.owned, seedKeys: observed.seedKeys, step: step)
  }

  package var blueprint: Blueprint { inventory.blueprint }
  package var ownership: ClusterOwnership { inventory.ownership }
  package var hasObjects: Bool { inventory.hasObjects }

  /// The checksum of the installer that the bootstrap node serves.
  package var servedInstaller: SHA256Sum? {
    if case .facts(let facts)? = file.bootstrap.flatMap({ observed.nodes[$0.name] }) {
      facts.served
    } else {
      nil
    }
  }

  package func plan() -> Plan {
    var plan = draft
    if let wipe { plan.commit = .wipe(wipe) }
    plan.needsConfirmation = blueprint.request.needsConfirmation(plan.losses)
    if let refusal = Guards(inventory: inventory, observed: beforeCommit, plan: plan).refusal {
      (plan.refusals, plan.reimages) = ([refusal], [])
    }
    return plan
  }

  private var draft: Plan {
    let power = PowerPlanner(
      inventory: inventory, observed: observed, situations: situations,
      lostMajorityRefusal: recovery.refusal, settings: settings, step: step)
    let erasure = DestroyPlanner(inventory: inventory, assessor: step.assessor, step: step)
    return switch blueprint.request.action {
    case .up, .wipe, .reimage, .repair(.machines):
      ConvergencePlanner(inventory, observed, situations, recovery, settings, step).plan()
    case .undoWipe: UndoPlanner(inventory: inventory, observed: observed, step: step).plan()
    case .power(let action, let nodes): power.plan(action, of: nodes)
    case .repair(.start): power.startPlan()
    case .repair(.insideNodes(let problems, let awaitsHealth)):
      RepairPlanner(spec: file, step: step).plan(problems, awaitsHealth: awaitsHealth)
    case .restore(let restoration):
      RestorePlanner(spec: file, restoration: restoration, step: step)
        .plan(masters: observed.descriptions, agents: observed.survey)
        .skippingUnlocated(observed, of: file)
    case .snapshot(let phase, let name):
      SnapshotPlanner(
        file: file, inventory: inventory, situations: situations,
        stops: power.stopSteps(situations, .graceful), settings: settings, assessor: step.assessor,
        step: step
      ).plan(phase, of: name)
    case .deleteDisks(let disks): erasure.plan(deleting: disks, unreachable: observed.unreachable)
    case .destroy(let keepsImage): erasure.destroyPlan(keepingImage: keepsImage)
    }
  }

  package func moves(avoiding file: InputFile) -> [Move] { inventory.moves(avoiding: file) }

  package func problems(addresses: [NodeName: [IPv4Address]] = [:]) -> [Problem] {
    ProblemFinder(
      inventory: inventory, situations: situations, recovery: recovery,
      hosts: HypervisorPlanner(inventory: inventory, step: step),
      starts: StartPlanner(blueprint: blueprint, step: step), settings: settings
    ).problems(addresses: addresses)
  }

  /// What `doctor` lists of a hypervisor; empty when it was not observed.
  package func hostChecks(on name: String) -> [HostCheck] {
    HostChecks(inventory: inventory).checks(situations, on: name)
  }

  /// What `doctor` lists of the machines: names, addresses and the values that they were made from.
  package var placeRefusals: [ForgeError] {
    let machines = MachineRefusals(inventory: inventory)
    return situations.compactMap {
      MissingDiskReview($0, inventory).lastCopyError ?? machines.machineRefusal($0)
    }
      + ImageReview(inventory: inventory, situations: situations, isUpgrading: false).refusals
      + machines.majorityRefusals(situations) + machines.departureRefusals
  }
}
