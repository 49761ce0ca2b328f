package import ForgeEngine
package import ForgeModel
package import ForgePlanning

/// The caller's part in a command that runs a plan: the terminal and the state directory, or their
/// stand-ins in a simulation.
package protocol RunDelegate: Sendable {
  typealias Run = @Sendable (_ show: @escaping @Sendable (Plan) -> Void) async throws -> RunReport

  /// Whether an operator is there to be asked, and has not said `--yes`.
  var isAttended: Bool { get }

  /// Whether the command has `--yes`.
  var isPreapproved: Bool { get }

  /// False if ``confirm(_:)`` is certain to throw.
  var canConfirm: Bool { get }

  func showRefusals(of plan: Plan)

  /// Shows what a run is about to take away.
  func show(_ losses: [Loss])

  /// Throws unless the operator agrees to the plan; returns whether it waited for an answer.
  func confirm(_ plan: Plan) async throws(ForgeError) -> Bool

  /// Durably increments the generation of each node past the given one, and returns the keys of the
  /// cluster from then on.
  func renewKeys(past generations: [NodeName: Int]) throws(ForgeError) -> ClusterKeys

  /// Durably returns nodes to these earlier generations, and returns the keys from then on.
  func restoreKeys(of generations: [NodeName: Int]) throws(ForgeError) -> ClusterKeys

  /// Executes a run, which calls `show` with its plan before the first step starts.
  func supervise(_ run: @escaping Run) async throws -> RunReport
}

extension RunDelegate {
  package var canConfirm: Bool { true }
}
