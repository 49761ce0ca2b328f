import ForgeClusterAccess
import ForgeModel
import ForgeNodeProtocol
import ForgePlanning
import ForgeSupport

/// A step that repeats the plan's ``VolumeComparison`` once no scheduler can create a volume, and
/// ends the run before any data is replaced if the plan lacks a loss.
struct CompareVolumesStep: Step {
  let agents: [NodeSpec]
  let data: RestoredData

  private static let listedLosses = 20

  func run(_ context: StepContext) async throws(ForgeError) -> StepOutcome {
    var answers = await context.connections.checkpointedVolumes(of: agents)
    // The first question may have met a connection that broke since the plan.
    let silent = agents.filter { answers[$0.name] == nil }
    answers.merge(await context.connections.checkpointedVolumes(of: silent)) { $1 }
    let comparison = VolumeComparison(of: agents.map(\.name), answers: answers)
    let unseen = await losses(of: comparison, context).filter { !context.gate.declares($0.key) }
    guard unseen.isEmpty else { throw try await refusal(unseen, context) }
    await context.markKeptDisks()
    return .unchanged(
      "\(comparison.volumes.count.of("persistent volume")) on \(agents.count.of("agent"))")
  }

  private func losses(of comparison: VolumeComparison, _ context: StepContext) async -> [Loss] {
    switch data {
    case .backup:
      let known = context.restoration.backup.knownVolumes(among: comparison.volumes)
      return comparison.losses(on: "the backup", knowing: known)
    case .survivors(let names):
      let known = await context.connections.knownVolumes(
        among: comparison.volumes, on: names.compactMap(context.spec.node),
        timeout: context.limits.transfer)
      return comparison.losses(onSurvivors: names, knowing: known)
    }
  }

  private func refusal(_ unseen: [Loss], _ context: StepContext) async throws(ForgeError)
    -> ForgeError
  {
    let cancels = data == .backup(mayCancel: true)
    for master in context.spec.nodes(.master) where cancels {
      _ = try await context.report(of: .cancel, on: master)
    }
    return ForgeError(
      .refused, "persistent volumes that the plan did not list would be destroyed",
      on: context.spec.name, observed: unseen.listing(limit: Self.listedLosses),
      next: [.retry("run the command again to see the new plan")],
      note: cancels
        ? "the masters' services are starting again, with their own data"
        : "the masters' services stay stopped", disposition: .final)
  }
}

extension StepContext {
  /// Records beside each kept disk with unknown volumes that the masters have gone back in time, so
  /// that its return needs consent too. A failure is tolerated, because this run has listed the
  /// loss, and a full pool must not prevent a recovery.
  func markKeptDisks() async {
    guard
      let observed = try? await Observer.readHypervisorObjects(of: spec, forge, reachableOnly: true)
    else { return }
    for file in VolumeComparison(spec, observed).missingRecords(blueprint.identity) {
      try? await gate.upload(KeptVolumes(ids: nil).file, as: file.name, on: file.hypervisor)
    }
  }
}
