import ForgeEvents
import ForgeModel
import ForgeNodeProtocol
import ForgePlanning
import ForgePorts
import ForgeRedaction
import ForgeSupport

extension StepRunner {
  /// How long an existing machine may take to answer.
  private static let existingLimit = Duration.seconds(60)

  /// Waits until the node answers, and notes it.
  func reachable(
    _ id: StepID, _ node: NodeSpec, _ deadline: Moment
  ) async throws(ForgeError) -> StepOutcome {
    let began = context.clock.now
    // Nothing was started there.
    let deadline =
      node.existing == nil ? deadline : min(deadline, began.advanced(by: Self.existingLimit))
    let cloudInit = try await untilReachable(id, node, deadline) { () async throws(ForgeError) in
      try await note(on: [node]) { $0.hasAnswered = true }
    }
    return .unchanged(
      "answered after \(context.clock.now.since(began).brief)",
      warnings: cloudInit.warnings.map(Redaction().text))
  }

  /// Waits for an SSH login with the planned host key, then for the end of cloud-init; does `then`,
  /// and all of it again when the connection breaks.
  func untilReachable(
    _ id: StepID, _ node: NodeSpec, _ deadline: Moment, then: () async throws(ForgeError) -> Void
  ) async throws(ForgeError) -> CloudInitReport {
    while true {
      do throws(ForgeError) {
        _ = try await connections.connection(to: node)
        let result = try await run(
          .awaitCloudInit, on: node, timeout: deadline.since(context.clock.now))
        let report = try CloudInitReport(result, on: node)
        try await then()
        return report
      } catch {
        guard error.disposition == .retry else { throw error }
        let seen = error.observed.isEmpty ? error.summary : error.observed
        progress(id, seen)
        try await pause(.seconds(2), before: deadline) { await notReachable(node, after: error) }
      }
    }
  }

  private func notReachable(_ node: NodeSpec, after last: ForgeError) async -> ForgeError {
    let lastSeen = [last.summary, last.observed].filter { !$0.isEmpty }.joined(separator: ": ")
    guard node.existing == nil else {
      return ForgeError(
        .timeout, "the existing machine lets nobody in", on: node.name.description,
        observed: lastSeen,
        advice: "see that it runs; dcosforge adopt --identity FILE lets the cluster's key in",
        disposition: .final, code: last.code)
    }
    let domains = try? await context.hypervisors.domains()
    let own = blueprint.identity.domain(of: node.name, among: domains ?? [])
    let console = await context.hypervisors.consoleTail(of: own?.record, lines: 5)
    return ForgeError(
      .timeout, "no login with the planned host key within \(limits.boot.brief)",
      on: node.name.description,
      observed: lastSeen + (console.isEmpty ? "" : "\nlast on its console:\n" + console),
      advice: last.code == .loginSlow
        ? last.advice : "limits.boot in the cluster file sets the wait", disposition: .final,
      code: last.code ?? .nodeSilent)
  }
}
