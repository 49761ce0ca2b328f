import ForgeClusterAccess
package import ForgeEngine
package import ForgeHealth
package import ForgeModel
package import ForgeNodeProtocol
import ForgePlanning
import ForgePorts
package import ForgeRedaction

/// A trial task on every agent, for `diagnose --trial`.
package struct Trial: Sendable {
  private let spec: ClusterSpec
  private let context: ForgeContext
  private let connections: NodeConnections
  private let redaction: Redaction

  package init(_ spec: ClusterSpec, keys: ClusterKeys, context: ForgeContext, redaction: Redaction)
  {
    self.spec = spec
    self.context = context
    self.redaction = redaction
    connections = NodeConnections(spec, keys: keys, shell: context.shell)
  }

  package func run(given health: ClusterHealth) async throws(ForgeError) -> [TrialResult] {
    let drained = Set(health.nodes.filter { $0.drain != nil }.map(\.node))
    let agents = spec.nodes.filter { $0.role.isAgent && !drained.contains($0.name) }
    if let reason = await obstacle(health) {
      return agents.map { TrialResult($0.name, .notTested, reason) }
    }
    let results = try await connections.closing { () async throws(ForgeError) -> [TrialResult] in
      var runner = TrialRunner(spec, for: .diagnose, context: context, connections: connections)
      return try await runner.run(on: agents)
    }
    return results.map { TrialResult($0.node, $0.outcome, redaction.text($0.reason)) }
  }

  private func obstacle(_ health: ClusterHealth) async -> String? {
    if let error = health.obstacle { return error.summary }
    if spec.imported != nil {
      let masters = await connections.closing { await connections.describe(spec.nodes(.master)) }
      let claims = masters.values.compactMap { try? $0.get().about.claim }
      if claims.contains("") {
        return "a trial changes the cluster, so run \(dcosforge: "adopt") first"
      }
      if claims.isEmpty { return "no master can say whether the cluster is adopted" }
    }
    let answers = await context.hypervisors.onEach { (name, hypervisor) async throws(ForgeError) in
      try await hypervisor.domains(as: name)
    }
    var domains: [DomainRecord] = []
    for (name, answer) in answers.sorted(by: { $0.key < $1.key }) {
      guard let found = try? answer.get() else {
        let host = name.isEmpty ? "the hypervisor" : "hypervisor \(name)"
        return "\(host) cannot be asked whether a restore or reimage is pending"
      }
      domains += found
    }
    for (_, metadata) in ClusterIdentity(spec).owned(among: domains)
    where metadata.pendingSnapshotRestore != nil || metadata.isWipingSystemDisk {
      let work = metadata.isWipingSystemDisk ? "reimage" : "restore"
      return "a \(work) is pending on \(metadata.node)"
    }
    return health.verdict == .down ? "the cluster is down" : nil
  }
}
