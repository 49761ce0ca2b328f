package import ForgeEngine
package import ForgeModel
import ForgePlanning

extension Workflow {
  /// Runs `wipe --keep-data-disks` one agent at a time, and returns the last agent's report. It
  /// asks for confirmation once. After a failure, `stopped` receives the command that resumes it.
  package func runAgentByAgent(
    delegate: some RunDelegate, stopped: (Remedy) -> Void = { _ in }
  ) async throws -> RunReport? {
    let runner = PlanRunner(context, delegate)
    let (agreed, consent) = try await runner.confirm(try await prepare())
    await agreed.closeConnections()
    // An agent whose system disk an earlier run did not finish replacing goes first, so that only
    // one agent is ever down.
    let vms = agreed.blueprint.identity.owned(among: agreed.observed.domains)
    let names = request.reimaging
    let unfinished = Set(vms.map(\.metadata).filter(\.isReimaging).map(\.node))
    var remaining = names.filter(unfinished.contains) + names.filter { !unfinished.contains($0) }
    defer {
      if let next = remaining.first {
        stopped(.reimage(remaining, to: "continue from \(next)"))
      }
    }
    var report: RunReport?
    while let name = remaining.first {
      let next = Workflow(
        request.with(action: .reimage([name])), agreed.workflow.wanted, context: context)
      let earlier = report == nil ? agreed.observed : nil
      report = try await delegate.supervise { show in
        try await runner.execute(
          try await next.prepare(reusing: earlier), within: consent, show: show)
      }
      guard report?.status == .success else { break }
      remaining.removeFirst()
    }
    return report
  }
}
