package import ForgeEngine
package import ForgeModel
import ForgePlanning

extension Workflow {
  /// `wipe --keep-data-disks`: asks once for all agents, then runs a request for each.
  ///
  /// Returns the last agent's report; `stopped` gets the way to go on if that is a failure.
  package func runAgentByAgent(
    delegate: some RunDelegate, stopped: (Remedy) -> Void = { _ in }
  ) async throws -> RunReport? {
    let runner = PlanRunner(context, delegate)
    let (agreed, consent) = try await runner.confirm(try await prepare())
    await agreed.abandon()
    // A repeated command must not take a second agent down beside the one that it left.
    let vms = agreed.blueprint.identity.owned(among: agreed.observed.domains)
    let names = request.reimaging
    let unfinished = Set(vms.map(\.metadata).filter(\.isReimaging).map(\.node))
    var remaining = (names.filter(unfinished.contains) + names.filter { !unfinished.contains($0) })[
      ...]
    defer {
      if let next = remaining.first {
        let names = remaining.map(\.description).joined(separator: " ")
        stopped(.reimage(names, to: "continue from \(next)"))
      }
    }
    var report: RunReport?
    while let name = remaining.first {
      var next = agreed.workflow
      next.request.action = .reimage([name])
      let earlier = report == nil ? agreed.observed : nil
      report = try await delegate.supervise { [next] show in
        try await runner.run(try await next.prepare(reusing: earlier), within: consent, show: show)
      }
      guard report?.status == .success else { break }
      remaining.removeFirst()
    }
    return report
  }
}
