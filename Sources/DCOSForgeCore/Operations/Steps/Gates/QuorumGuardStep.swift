import ForgeClusterAccess
import ForgeEngine
import ForgeHealth
import ForgeModel
import ForgePlanning
import ForgePorts

/// A step that verifies that the other masters keep the quorum, just before one loses its VM or
/// disks. It waits for masters that are still starting.
struct QuorumGuardStep: Step {
  let master: NodeSpec

  func run(_ context: StepContext) async throws(ForgeError) -> StepOutcome {
    let spec = context.spec
    let masters = spec.nodes(.master)
    let domains = try await context.forge.hypervisors.domains()
    let leaving = [master.name] + context.blueprint.replacement.nodes
    let leavingMasters = masters.filter {
      leaving.contains($0.name) || context.blueprint.transition($0, among: domains).createsVM
    }.map(\.name)
    let staying = masters.filter { !leavingMasters.contains($0.name) }
    let metadata = context.blueprint.identity.domain(of: master.name, among: domains)?.metadata
    let isUninstalled =
      context.commit.wipe?.mastersWithoutData.contains(master.name)
      ?? (metadata?.lifecycle.replacement?.wasUninstalled == true)
    let unverified = QuorumGuard(masters, [:]).refusal(wiping: [master.name], of: spec)
    return try await context.wait(timeout: unverified ?? .stopped) {
      let round = await context.connections.readQuorum(masters, on: staying)
      let standings = QuorumGuard.standings(masters, wiping: leavingMasters, round)
      let isEnsemble = await mayHaveFormedEnsemble(context)
      var replicas =
        isEnsemble
        ? await context.healthReader().replicas(after: round, removing: leavingMasters) : [:]
      // Mesos's replicated log is not required if it has not formed and this master is not
      // installed. The log needs all masters to form for the first time, so a master with a broken
      // installation would otherwise block its own wipe.
      let hasLog = replicas.values.contains(where: \.isLogRecovered)
      if !hasLog, isUninstalled { replicas = [:] }
      replicas[master.name] = .wiped
      let survivors = QuorumGuard(
        masters, standings, isEnsemble: isEnsemble || QuorumGuard.mayBeServing(round),
        replicas: replicas)
      if let refusal = survivors.refusal(wiping: [master.name], of: spec) {
        return .pending(refusal.observed, refusal)
      }
      return .done(.unchanged("\(staying.count) of \(masters.count) masters keep the quorum"))
    }
  }

  /// Returns whether an ensemble may have formed, which is assumed if a hypervisor is unreachable.
  private func mayHaveFormedEnsemble(_ context: StepContext) async -> Bool {
    let blueprint = context.blueprint
    let hypervisors = context.forge.hypervisors
    do throws(ForgeError) {
      let domains = try await hypervisors.domains()
      let volumes = try await hypervisors.volumes(inPool: blueprint.identity.poolUUID)
      return blueprint.mayHaveFormedEnsemble(among: domains, volumes: volumes)
    } catch {
      return true
    }
  }
}
