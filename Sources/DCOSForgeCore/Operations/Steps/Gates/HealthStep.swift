import ForgeClusterAccess
import ForgeDCOS
import ForgeEngine
import ForgeHealth
import ForgeModel
import ForgeNodeProtocol
import ForgePlanning
import ForgeSupport

/// A step that waits until every component is healthy on every node that the run covers. A run's
/// exit code 0 guarantees that it passed.
struct HealthStep: Step {
  /// The agents that `--node` did not select, and the nodes that stay powered off.
  let excluded: Set<NodeName>
  /// The agents whose VMs are marked as still needing a trial.
  var untested: Set<NodeName> = []

  /// A short interval, so that the run finishes soon after the last component becomes healthy.
  private static let maxInterval = Duration.seconds(10)
  /// The most failures of ignored checks that the outcome lists.
  private static let maximumShownFindings = 5

  func run(_ context: StepContext) async throws(ForgeError) -> StepOutcome {
    let nodes = context.spec.nodes.filter { !excluded.contains($0.name) }
    let reader = context.healthReader(for: nodes)
    let vms = nodes.filter { $0.existing == nil }
    var unrecorded = vms
    var hasBegunRecording = false
    var watch = context.faultWatch
    var awaited: Set<NodeName> = []
    var healthy: [NodeName: NodeObservation] = [:]
    var reruns: [NodeName: Int] = [:]
    return try await context.wait(timeout: timeout(nil, context), maxInterval: Self.maxInterval) {
      let reused = healthy.keys
      var health = await reader.read(reusing: &healthy)
      if health.verdict == .healthy, !reused.isEmpty {
        // A healthy verdict that reused earlier readings is confirmed by querying those nodes
        // again, because they may have become unhealthy since.
        for node in reused { healthy[node] = nil }
        health = await reader.read(reusing: &healthy)
      }
      // What was seen is recorded in the VMs' metadata here instead of in each node's steps, so
      // that one listing of the domains and one query of Mesos serve all nodes. That does not wait
      // for health, because the cluster may never become healthy.
      let installed = Set(health.nodes.filter(\.isInstalled).map(\.node))
      // An agent that becomes healthy later may have a new ID.
      let due =
        health.isHealthy
        ? vms : unrecorded.filter { !hasBegunRecording || installed.contains($0.name) }
      let agents = due.contains(where: \.role.isAgent) ? await context.listedAgents() : nil
      var failure: ForgeError?
      do throws(ForgeError) {
        try await context.machines.updateMetadata(of: due) { (metadata) throws(ForgeError) in
          if installed.contains(metadata.node) {
            // A maintenance window outlasts the VM that was drained.
            let mayBeClosed = metadata.awaitsInstallation && metadata.has(.reactivation)
            if mayBeClosed { awaited.insert(metadata.node) }
            try metadata.apply(.installerStarted, .installed)
            if untested.contains(metadata.node) { try metadata.apply(.trialDue) }
            metadata.agentID = agents?.id(at: metadata.address) ?? metadata.agentID
          }
          // A wipe is committed by incrementing the node's generation. If that is not ahead of this
          // VM's, any wipe was killed before its commit, so the VM's mark for replacement is
          // removed.
          if let node = context.spec.node(metadata.node),
            metadata.generation >= context.blueprint.generation(node)
          {
            try metadata.apply(.replacementCanceled)
          }
          metadata.isFromFile = metadata.isFromFile || context.blueprint.wanted.isFromFile
          metadata.clusterID = context.spec.id ?? metadata.clusterID
          if metadata.has(.rejoin) || metadata.has(.gone) { awaited.insert(metadata.node) }
        }
        unrecorded.removeAll { installed.contains($0.name) }
        hasBegunRecording = true
      } catch {
        failure = error
      }
      guard health.isHealthy else {
        context.promptMasters(and: nodes.filter { healthy[$0.name] == nil })
        await context.rerunFailedServices(health, &reruns)
        return await watch.pending(
          health.summary, timeout(health, context), failing: health.causes, in: health)
      }
      var warnings: [String] = []
      do throws(ForgeError) {
        let back = nodes.filter { awaited.contains($0.name) }
        try await context.machines.record(.healthy, of: back)
        // The plan reactivates no agent that may have been marked gone.
        for agent in back where agent.role.isAgent {
          _ = try await ReactivateStep(agent: agent).run(context)
        }
        let drained = health.nodes.filter { $0.drain != nil }.compactMap {
          context.spec.node($0.node)
        }
        warnings = try await context.keepDrained(drained)
      } catch {
        failure = error
      }
      if let failure { return .pending(failure.summary, failure) }
      warnings += health.nodes.flatMap { node in
        node.runningPrograms.map { "\(node.node): \($0.stillRunning(on: node.node).summary)" }
      }
      if excluded.isEmpty { context.verdict.withLock { [health] in $0 = health } }
      let lines = [health.summary] + health.ignoredFindings.prefix(Self.maximumShownFindings)
      return .done(.unchanged(lines.joined(separator: "; "), warnings: warnings))
    }
  }

  private func timeout(_ health: ClusterHealth?, _ context: StepContext) -> ForgeError {
    ForgeError(
      .timeout, "the cluster did not become healthy within \(context.limits.health.brief)",
      on: health?.firstCause?.node.description ?? context.spec.name,
      observed: health?.summary ?? "",
      next: [.run("diagnose", to: "find the cause")],
      note: "\(dcosforge: "status") shows every component" + (health?.ignoreAdvice() ?? ""),
      disposition: .final, code: health?.faultCode)
  }
}
