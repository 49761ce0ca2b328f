package import ForgeEngine
package import ForgeEvents
package import ForgeModel
import ForgeNodeProtocol
package import ForgePlanning
import ForgeSupport

package struct PlanRecord: Codable, Sendable {
  package struct Step: Codable, Sendable {
    /// The kind of step, such as `install-master`.
    package var step: String
    /// The node, or nil for a cluster-wide step.
    package var node: String?
    /// The hypervisor, if the step applies to one of several.
    package var hypervisor: String?
    package var stage: String
    package var reason: String
    /// Whether the step is known to change something.
    package var changes: Bool
    /// The steps that must succeed first.
    package var requires: [String]
    /// The steps that must finish first, successfully or not.
    package var after: [String]
    package var limitMilliseconds: Int64

    enum CodingKeys: String, CodingKey {
      case step, node, hypervisor, stage, reason, changes, requires, after
      case limitMilliseconds = "limit_ms"
    }
  }

  package struct Loss: Codable, Sendable {
    /// One of `erase`, `detach`, `readmit`, `mark-gone`, `power-off` and `interrupt`.
    package var kind: String
    /// The kind of object, followed by its name if it has one, such as `vm` or `disk NAME`.
    package var object: String
    package var node: String?
    package var detail: String
    /// The Marathon app of a persistent volume, whose `size` is in bytes.
    package var app: String?
    package var size: Int64?

    enum CodingKeys: String, CodingKey { case kind, object, node, detail, app, size = "size_bytes" }
  }

  /// A workload with members on the agents whose tasks the plan ends.
  package struct App: Codable, Sendable {
    package var id: String
    /// One of `app`, `pod`, `job` and `service`.
    package var kind: String
    /// What its members are judged by.
    package var signal: String
    package var instances: Int
    package var ready: Int
    /// The fewest ready replicas that the run leaves.
    package var minimum: Int
    /// What happens to the app, unless it stays up.
    package var gap: String?
  }

  /// The estimated duration of the run, in milliseconds.
  package struct Estimate: Codable, Sendable {
    package var likely: Int64
    /// The lower end of the range that is expected to hold eight out of ten runs.
    package var least: Int64
    package var most: Int64

    package init(_ estimate: RunEstimate) {
      likely = estimate.likely.wholeMilliseconds
      least = estimate.range.lowerBound.wholeMilliseconds
      most = estimate.range.upperBound.wholeMilliseconds
    }

    enum CodingKeys: String, CodingKey {
      case likely = "likely_ms", least = "least_ms", most = "most_ms"
    }
  }

  package var schema = 1
  package var cluster: String
  /// Whether the plan is known to change something.
  package var changes: Bool
  /// The nodes that did not respond, whose steps are therefore unknown.
  package var unseen: [String]
  package var steps: [Step]
  package var losses: [Loss]
  package var apps: [App]?
  package var kept: [KeptDisksRecord.Disk]
  /// The errors that prevent the plan from running.
  package var refusals: [EventRecord.Failure]
  package var warnings: [String]
  /// Each node's hypervisor, or nil if the cluster has only one.
  package var placement: [String: String]?
  package var estimate: Estimate?

  package init(_ spec: ClusterSpec, _ plan: Plan) {
    cluster = spec.name
    changes = plan.hasChanges
    unseen = plan.unseen.keys.sorted().map(\.description)
    steps = plan.steps.map { step in
      Step(
        step: step.id.kind.rawValue, node: step.id.node?.description,
        hypervisor: step.id.hypervisor, stage: step.id.kind.stage.rawValue, reason: step.reason,
        changes: plan.changes(step),
        requires: step.requires.map(\.description), after: step.after.map(\.description),
        limitMilliseconds: step.limit.wholeMilliseconds)
    }
    losses = plan.losses.map {
      Loss(
        kind: $0.key.kind.rawValue, object: $0.key.object.name, node: $0.key.node?.description,
        detail: $0.detail, app: $0.app, size: $0.size?.bytes)
    }
    let outlooks = plan.outlooks.map {
      App(
        id: $0.id, kind: $0.kind.rawValue, signal: $0.signal, instances: $0.wanted, ready: $0.ready,
        minimum: $0.floor, gap: $0.gap)
    }
    apps = outlooks.isEmpty ? nil : outlooks
    kept = plan.keptDisks.map(KeptDisksRecord.Disk.init)
    refusals = plan.refusals.map(EventRecord.Failure.init)
    warnings = plan.warnings
    if let placed = plan.placement, spec.hypervisors.count > 1 {
      placement = Dictionary(
        uniqueKeysWithValues: spec.nodes.map { ($0.name.description, placed[$0.name]) })
    }
  }
}
