import ForgeClusterAccess
package import ForgeEngine
import ForgeModel
import ForgePlanning
import ForgePorts

extension Workflow {
  /// Returns the request's nodes to their old disks and starts them, for `wipe --undo`. It can be
  /// interrupted at any point and repeated, because it does not modify the old disks.
  /// `betweenRuns` is called if the undo takes two runs.
  package func undoWipe(delegate: some RunDelegate, betweenRuns: () -> Void = {}) async throws
    -> RunReport
  {
    let runner = PlanRunner(context, delegate)
    let (prepared, consent) = try await runner.confirm(try await prepare())
    if prepared.plan.steps.isEmpty {
      await prepared.closeConnections()
    } else {
      let report = try await delegate.supervise { show in
        try await runner.execute(prepared, within: consent, show: show)
      }
      guard report.status == .success else { return report }
      betweenRuns()
    }
    var wanted = wanted
    let generations = prepared.plan.restoredGenerations
    // The old generations are restored in the state directory before the VMs' metadata is updated,
    // because a pending replacement in that metadata has no effect unless the state directory has a
    // later generation.
    wanted.keys = try delegate.restoreKeys(of: generations)
    for var vm in prepared.blueprint.identity.owned(among: try await context.hypervisors.domains())
    where vm.metadata.isPendingReplacement && generations[vm.metadata.node] != nil {
      vm.metadata.cancelReplacement()
      try await context.hypervisors.named(vm.record.hypervisor).setMetadata(
        vm.metadata, uuid: vm.record.uuid)
    }
    let resumed = Set(prepared.plan.steps.compactMap(\.id.node))
    let nodes = request.undoing.filter { generations[$0] != nil || resumed.contains($0) }
    let start = Request(.up(.machines(of: nodes)), usesPreparedLayer: false)
    var next = try await Workflow(start, wanted, context: context).prepare()
    next.plan.warnings += prepared.plan.warnings
    return try await runner.run(next)
  }
}
