package import ForgeEngine
package import ForgeEvents
package import ForgeModel
package import ForgePlanning
import ForgeSupport

/// Describes a plan, for JSON output.
package struct PlanRecord: Codable, Sendable {
  package struct Step: Codable, Sendable {
    /// This is the kind of step, such as `install-master`.
    package var step: String
    /// This is the name of the step's node, and is absent for a cluster-wide step.
    package var node: String?
    /// This is the name of the step's hypervisor, and is present only if the step applies to one of
    /// several hypervisors.
    package var hypervisor: String?
    package var stage: String
    package var reason: String
    /// This is true if the step is known to change something.
    package var changes: Bool
    /// These steps must succeed before this step starts.
    package var requires: [String]
    /// These steps must finish, successfully or not, before this step starts.
    package var after: [String]
    /// This is the step's timeout.
    package var limitMilliseconds: Int64

    enum CodingKeys: String, CodingKey {
      case step, node, hypervisor, stage, reason, changes, requires, after
      case limitMilliseconds = "limit_ms"
    }
  }

  package struct Loss: Codable, Sendable {
    /// This says what the plan does to the affected object: `erase`, `detach`, `mark-gone`,
    /// `power-off` or `interrupt`.
    package var kind: String
    /// This is the kind of object that the plan destroys or interrupts, followed by its name if it
    /// has one, such as `vm` or `disk NAME`.
    package var object: String
    package var node: String?
    package var detail: String
    /// For a persistent volume, `app` is its Marathon app and `size` is its size in bytes. Each is
    /// absent if unknown.
    package var app: String?
    package var size: Int64?

    enum CodingKeys: String, CodingKey { case kind, object, node, detail, app, size = "size_bytes" }
  }

  /// Gives the estimated duration of the run, in milliseconds.
  package struct Estimate: Codable, Sendable {
    package var likely: Int64
    /// Eight out of ten runs are expected to take between `least` and `most`.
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
  /// This is true if the plan is known to change something.
  package var changes: Bool
  /// These nodes did not respond, so it is unknown which steps they need.
  package var unseen: [String]
  package var steps: [Step]
  package var losses: [Loss]
  /// This lists the cluster's disks that are not attached to any VM.
  package var kept: [KeptDisksRecord.Disk]
  /// Any of these errors prevents the plan from running.
  package var refusals: [EventRecord.Failure]
  package var warnings: [String]
  /// Maps each node to its hypervisor. The field is absent if the cluster has only one hypervisor.
  package var placement: [String: String]?
  /// This is the run's estimated duration, and is absent if it cannot be estimated.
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
    warnings = plan.warnings
    if let placed = plan.placement, spec.hypervisors.count > 1 {
      placement = Dictionary(
        uniqueKeysWithValues: spec.nodes.map { ($0.name.description, placed[$0.name]) })
    }
  }
}
