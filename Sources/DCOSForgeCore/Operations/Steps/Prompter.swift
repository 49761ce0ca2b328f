package import ForgeClusterAccess
package import ForgeDCOS
package import ForgeEngine
import ForgeEvents
package import ForgeModel
import ForgeNodeProtocol
package import ForgePlanning
import ForgePorts
import ForgeSupport

/// The sender of a run's ``StartupPrompt``s, to the nodes that its steps are waiting for.
///
/// It runs beside the steps, so that many steps can wait for the same master and each prompt is
/// still counted once. None of its failures reaches a step: DC/OS then takes its usual time.
package final class Prompter: Sendable {
  private struct Node {
    /// The number of steps that are waiting for the node.
    var waiters = 0
    var isWatched = false
    var sent: [StartupPrompt: Int] = [:]
    var failures = 0
  }

  private struct State {
    var awaited: [StepID: [NodeName]] = [:]
    var nodes: [NodeName: Node] = [:]
  }

  /// The most agents that one step has prompted at a time.
  private static let maxAgents = 64
  /// The number of failed exchanges after which a node gets no more prompts.
  private static let maxFailures = 3

  private let prompts: [NodeRole: [StartupPrompt]]
  private let masters: [NodeSpec]
  private let forge: ForgeContext
  private let connections: NodeConnections
  private let state = Locked(State())
  private let queue = AsyncStream<NodeSpec>.makeStream()

  package init(
    _ spec: ClusterSpec, in situation: StartupPrompt.Situation, forge: ForgeContext,
    connections: NodeConnections
  ) {
    prompts = Dictionary(
      uniqueKeysWithValues: NodeRole.allCases.map {
        ($0, StartupPrompt.list(for: $0, spec.dcos.version, in: situation))
      })
    masters = spec.nodes(.master)
    self.forge = forge
    self.connections = connections
  }

  /// Prompts the nodes until the task is canceled.
  package func run() async {
    await withDiscardingTaskGroup { group in
      for await node in queue.stream { group.addTask { await self.watch(node) } }
    }
  }

  /// Prompts the masters and the agents among `others`, in place of the step's earlier nodes.
  package func promptMasters(and others: some Sequence<NodeSpec>, for step: StepID) {
    setAwaited(masters + others.lazy.filter(\.role.isAgent).prefix(Self.maxAgents), of: step)
  }

  func stopPrompting(for step: StepID) { setAwaited([], of: step) }

  private func setAwaited(_ nodes: [NodeSpec], of step: StepID) {
    let unwatched = state.withLock { state in
      for name in state.awaited[step] ?? [] { state.nodes[name]?.waiters -= 1 }
      state.awaited[step] = nodes.isEmpty ? nil : nodes.map(\.name)
      return nodes.filter { node in
        state.nodes[node.name, default: Node()].waiters += 1
        defer { state.nodes[node.name]?.isWatched = true }
        return state.nodes[node.name]?.isWatched == false
      }
    }
    for node in unwatched { queue.continuation.yield(node) }
  }

  /// Allows each prompt again, because the run is starting DC/OS on the node once more.
  func reset(_ node: NodeName) {
    state.withLock { state in
      state.nodes[node]?.sent = [:]
      state.nodes[node]?.failures = 0
    }
  }

  private func watch(_ node: NodeSpec) async {
    // A node that has just needed a prompt stays watched, which bridges the gap between two steps.
    var isStarting = false
    // Logging in is left to the steps, which know whether the node is booting or being replaced.
    while let left = remainingPrompts(
      of: node, isStarting: isStarting, canSend: await connections.isOpen(node.name))
    {
      let began = forge.clock.now
      do throws(ForgeError) {
        isStarting = false
        let request = PromptRequest(left, masters: masters.map(\.address))
        let result = try await connections.result(
          of: request, on: node, timeout: PromptRequest.duration + connections.queryTimeout)
        isStarting = record(request.report(of: result, on: node.name), among: left, on: node.name)
        guard result.succeeded else { throw NodeReport.failure(result, of: request.action) }
        guard isStarting || forge.clock.now.since(began) > PromptRequest.duration / 2 else {
          throw ForgeError(.step, "the watch ended early")
        }
      } catch {
        let failures = state.withLock { state in
          state.nodes[node.name]?.failures += 1
          return state.nodes[node.name]?.failures
        }
        guard failures == Self.maxFailures, !Task.isCancelled else { continue }
        forge.emit(.prompted(node.name, detail: "no more prompts: \(error.summaryWithCause)"))
      }
    }
  }

  /// Counts and reports the prompts that the node has sent, and returns whether there were any.
  private func record(_ records: [PromptRecord], among asked: [StartupPrompt], on node: NodeName)
    -> Bool
  {
    let sent = asked.compactMap { prompt in
      records.first { $0.describes(prompt) }.map { (prompt: prompt, error: $0.reason) }
    }
    for (prompt, error) in sent {
      state.withLock { $0.nodes[node]?.sent[prompt, default: 0] += 1 }
      let detail = error.isEmpty ? prompt.summary : "\(prompt.summary), which failed: \(error)"
      forge.emit(.prompted(node, detail: detail))
    }
    if !sent.isEmpty { forge.nudge.send(at: forge.clock.now) }
    return !sent.isEmpty
  }

  /// Returns the prompts that may still be sent, or ends the node's watch and returns nil.
  private func remainingPrompts(of spec: NodeSpec, isStarting: Bool, canSend: Bool)
    -> [StartupPrompt]?
  {
    state.withLock { state in
      let node = state.nodes[spec.name, default: Node()]
      let left = prompts[spec.role, default: []].filter { node.sent[$0, default: 0] < $0.limit }
      guard canSend, node.waiters > 0 || isStarting, node.failures < Self.maxFailures,
        !left.isEmpty,
        !forge.stop.isRaised, !Task.isCancelled
      else {
        state.nodes[spec.name]?.isWatched = false
        return nil
      }
      return left
    }
  }
}

extension StartupPrompt.Situation {
  /// Creates the situation of a plan. `domains` are as observed during planning.
  init(_ plan: Plan, _ blueprint: Blueprint, domains: [DomainRecord]) {
    func nodes(in kinds: StepKind...) -> Set<NodeName> {
      Set(plan.steps.filter { kinds.contains($0.id.kind) }.compactMap(\.id.node))
    }
    let vms = blueprint.identity.owned(among: domains)
    let off = vms.filter { !$0.record.state.hasLiveMemoryState }
    let started = nodes(in: .installAgent, .stop).union(off.map(\.metadata.node))
    let masters = blueprint.wanted.spec.nodes(.master).count
    // An agent that has left the cluster file may still run apps.
    var agents = blueprint.wanted.spec.nodes.filter(\.role.isAgent).map(\.name)
    agents += vms.filter(\.metadata.role.isAgent).map(\.metadata.node)
    self.init(
      masters: masters, isNewEnsemble: nodes(in: .installMaster).count == masters,
      startsAllAgents: started.isSuperset(of: agents))
  }
}
