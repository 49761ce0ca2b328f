import ForgeModel
import ForgePlanning
import ForgeSupport

/// A step that erases the old disks of the nodes that this run has wiped.
struct EraseDisksStep: Step {
  let disks: [VolumeID]
  /// The wiped masters whose old disks are erased only if the others have a quorum. It is empty if
  /// the run has checked the cluster's health by then, as `wipe --rejoin` does.
  let masters: [NodeSpec]

  func run(_ context: StepContext) async throws(ForgeError) -> StepOutcome {
    for master in masters {
      _ = try await QuorumGuardStep(master: master).run(context.limited(to: context.limits.boot))
    }
    let agents = context.postponedAgents.withLock(\.self)
    var warnings = try await RecordedAgent.markGone(
      agents, context.limited(to: context.limits.boot)
    ).warnings
    try await context.machines.erase(disks, of: nil)
    warnings += try await LostVolumes.advice(afterErasing: disks, context)
    return .changed("erased \(disks.count.of("disk"))", warnings: warnings)
  }
}
