package import ForgeEngine
package import ForgeEvents
package import ForgeModel
package import ForgePlanning
import ForgeSupport

/// A plan as a JSON value, schema 1.
package struct PlanRecord: Codable, Sendable {
  package struct Step: Codable, Sendable {
    /// The kind.
    package var step: String
    /// The node; absent for a step of the whole cluster.
    package var node: String?
    /// The hypervisor; absent unless the step is for one of several.
    package var hypervisor: String?
    package var stage: String
    /// Why it is planned.
    package var reason: String
    /// Whether it is known to change something.
    package var changes: Bool
    /// The names of the steps that must have succeeded.
    package var requires: [String]
    /// The names of the steps that must have ended.
    package var after: [String]
    /// The longest it may take, in milliseconds.
    package var limitMilliseconds: Int64

    enum CodingKeys: String, CodingKey {
      case step, node, hypervisor, stage, reason, changes, requires, after
      case limitMilliseconds = "limit_ms"
    }
  }

  package struct Loss: Codable, Sendable {
    /// `erase`, `detach`, `mark-gone`, `power-off` or `interrupt`.
    package var kind: String
    /// Its kind, and the name of one that has a name: `vm`, `disk NAME`.
    package var object: String
    package var node: String?
    package var detail: String
    /// For a persistent volume: its Marathon app and its size in bytes, if they are known.
    package var app: String?
    package var size: Int64?

    enum CodingKeys: String, CodingKey { case kind, object, node, detail, app, size = "size_bytes" }
  }

  /// How long the run probably takes, in milliseconds.
  package struct Estimate: Codable, Sendable {
    package var likely: Int64
    /// Between these lie eight of ten runs.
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

  /// The version of this form.
  package var schema = 1
  package var cluster: String
  /// Whether anything is known that would be changed.
  package var changes: Bool
  /// The nodes that did not answer: what they need is not known.
  package var unseen: [String]
  /// The steps in order.
  package var steps: [Step]
  /// What the steps take away.
  package var losses: [Loss]
  /// The disks that no VM has.
  package var kept: [KeptDisksRecord.Disk]
  /// What stands in the way.
  package var refusals: [EventRecord.Failure]
  /// Doubts that do not stop the run.
  package var warnings: [String]
  /// The hypervisor of each node; absent with only one.
  package var placement: [String: String]?
  /// Absent where no earlier run had such steps.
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
    kept = plan.keptDisks.map(KeptDisksRecord.Disk.init)
    refusals = plan.refusals.map(EventRecord.Failure.init)
    warnings = plan.warnings.map(\.advised)
    if let placed = plan.placement, spec.hypervisors.count > 1 {
      placement = Dictionary(
        uniqueKeysWithValues: spec.nodes.map { ($0.name.description, placed[$0.name]) })
    }
  }
}
