import ForgeClusterAccess
import ForgeDCOS
import ForgeEngine
import ForgeHealth
import ForgeModel
import ForgeNodeProtocol
import ForgePlanning
import ForgeSupport

/// A step that verifies that an upgrade may start: the cluster is healthy, Marathon is not
/// deploying, and no agent is deactivated or missing from the cluster file.
struct UpgradeGateStep: Step {
  let leaving: Set<IPv4Address>
  /// The agents that the health check skips, because only this upgrade can make them healthy.
  let excused: Set<IPv4Address>

  func run(_ context: StepContext) async throws(ForgeError) -> StepOutcome {
    let spec = context.spec
    let reader = context.healthReader(for: spec.nodes.filter { !excused.contains($0.address) })
    return try await context.wait(timeout: refusal("unhealthy", "", on: spec.name)) {
      if let node = await nodeWithInterruptedUpgrade(context) {
        return .failed(
          ForgeError(
            .step, "found an interrupted upgrade", on: node.description,
            next: [.run("up", to: "resume")], disposition: .replan))
      }
      let health = await reader.read()
      guard health.verdict == .healthy else {
        context.promptMasters(and: health.causes.compactMap { spec.node($0.node) })
        let node = health.firstCause?.node.description ?? spec.name
        var error = refusal(
          "unhealthy", health.summary, on: node, note: health.ignoreAdvice(except: [.marathon]))
        error.code = health.faultCode
        return .pending(health.summary, error)
      }
      if let path = QuorumGuard(spec.nodes(.master), health: health).blockedPaths.first {
        return .pending(path, refusal("not ready", path, on: spec.name))
      }
      return await blocker(health, context)
        ?? .done(.unchanged("\(health.summary); no deployments"))
    }
  }

  private func blocker(_ health: ClusterHealth, _ context: StepContext) async -> PollResult<
    StepOutcome
  >? {
    func pending(_ status: String, on subject: String) -> PollResult<StepOutcome> {
      .pending(status, refusal("not ready", status, on: subject))
    }
    do throws(ForgeError) {
      let deployments = try await context.mesos.deployments()
      if let first = deployments.ids.first {
        let status = "Marathon is deploying \(deployments.apps.joined(separator: ", "))"
        var error = refusal("not ready", status, on: "Marathon")
        // A rollback is not advised, because it can leave an app without instances.
        error.next = [
          .retry("run it again once the deployment has ended"),
          .external(
            .fixNode,
            "if it cannot end, correct the app's definition, which stays in force, or stop it",
            command: .local(["dcos", "marathon", "deployment", "stop", first.shortened(to: 64)])),
          .revert(),
        ]
        return .pending(status, error)
      }
      // Only `drain` may have deactivated an agent, because the upgrade reactivates all others.
      let list = try await context.mesos.agents(via: context.spec.nodes(.master)[0])
      guard let agents = list.agents else { return pending(list.source, on: "Mesos") }
      let unlisted = list.unlisted(in: context.spec, leaving: leaving)
      if !context.blueprint.request.acceptsRisk,
        let error = context.spec.refusal(ofUnlisted: unlisted)
      {
        return .failed(error)
      }
      let drained = health.nodes.filter { $0.drain != nil }.compactMap {
        context.spec.node($0.node)
      }
      let hosts = Set((excused + drained.map(\.address)).map(\.description))
      return agents.first { $0.isDeactivated && !hosts.contains($0.hostname) }.map { agent in
        let status = "\(agent.hostname) is deactivated and gets no tasks"
        var error = refusal("not ready", status, on: "Mesos")
        if let name = context.spec.nodes.first(where: { "\($0.address)" == agent.hostname })?.name {
          error.next = [
            .run(["drain", name], to: "keep it out of service"),
            .run(["drain", name, "--undo"], to: "return it"),
          ]
        }
        return .pending(status, error)
      }
    } catch {
      return .pending(error.summary, refusal("not ready", error.description, on: "Marathon"))
    }
  }

  /// Returns a node that was unreachable during planning and is in the middle of the same upgrade.
  private func nodeWithInterruptedUpgrade(_ context: StepContext) async -> NodeName? {
    let facts = await context.connections.onEach(context.spec.members) {
      (node) async throws(ForgeError) in try await context.facts(of: node)
    }
    return context.blueprint.nodeShowingUpgradeBegan(
      among: facts.compactMapValues { try? $0.get() })
  }

  private func refusal(_ state: String, _ observed: String, on subject: String, note: String = "")
    -> ForgeError
  {
    ForgeError(
      .refused, "\(state); upgrade not started", on: subject, observed: observed,
      next: [.external(.fixNode, "fix it first (\(dcosforge: "diagnose"))"), .revert()],
      note: "nothing was changed" + note, disposition: .final)
  }
}
