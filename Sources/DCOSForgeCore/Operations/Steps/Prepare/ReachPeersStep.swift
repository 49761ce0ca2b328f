import ForgeModel
import ForgeNodeProtocol
import ForgePlanning
import ForgeSupport

/// A step that verifies that small and large packets reach a node's peers on other hypervisors.
struct ReachPeersStep: Step {
  let node: NodeSpec
  /// The agents that the run leaves alone, and so does not start.
  let uninspected: Set<NodeName>

  func run(_ context: StepContext) async throws(ForgeError) -> StepOutcome {
    let placement = context.machines.placement
    let peers = placement.peers(of: node, in: context.spec).filter {
      !uninspected.contains($0.name)
    }
    let next = [placement.nextAgents[node.name].flatMap(context.spec.node)].compactMap(\.self)
      .filter { !peers.contains($0) }
    let report = try await context.run(
      ReachRequest((peers + next).map(\.address)), on: node, timeout: context.limits.preflight)
    if let failure = report.failure(on: node.name, to: peers, mayBeOff: next) { throw failure }
    return .unchanged(
      "reaches \(peers.count.of("node")), also with \(ReachReport.largePacket)-byte packets")
  }
}
