package import ForgeEngine
package import ForgeModel
package import ForgePlanning

/// The way in which the operator approved a plan. Declining is thrown as an error.
package enum Approval: Sendable {
  /// Approval by `--yes`, so that no time has passed since planning.
  case preapproved
  /// A typed answer, before which the cluster may have changed.
  case confirmedAtPrompt
}

/// A run's access to the terminal and the state directory. The simulation has its own delegate, so
/// that `rehearse` and the tests run the same code as a real command.
package protocol RunDelegate: Sendable {
  typealias Run = @Sendable (_ show: @escaping @Sendable (Plan) -> Void) async throws -> RunReport

  /// Whether an operator is at a terminal and did not pass `--yes`.
  var isAttended: Bool { get }

  /// Whether the operator passed `--yes`.
  var isPreapproved: Bool { get }

  /// Whether the operator can approve a plan. If not, ``confirm(_:)`` is certain to throw.
  var canConfirm: Bool { get }

  func showRefusals(of plan: Plan)

  func show(_ losses: [Loss])

  func show(_ outlooks: [WorkloadOutlook])

  /// Says that the run that has just ended was only the first of an undo.
  func showUndoContinues()

  /// Shows how to continue a request that has stopped before its last part.
  func showResumption(_ remedy: Remedy)

  /// Throws unless the operator agrees to the plan.
  func confirm(_ plan: Plan) async throws(ForgeError) -> Approval

  /// Returns the SSH keys for each node's generation after the given one, without advancing it.
  func nextKeys(past generations: [NodeName: Int]) throws(ForgeError) -> ClusterKeys
  /// Sets each node's generation to one more than the given one, on disk before returning.
  func commitNextGenerations(past generations: [NodeName: Int]) throws(ForgeError)

  /// Durably sets the nodes back to these generations, and returns their SSH keys.
  func restoreKeys(of generations: [NodeName: Int]) throws(ForgeError) -> ClusterKeys

  /// Executes `run` and displays its progress. `run` shows its plan before the first step starts.
  func supervise(_ run: @escaping Run) async throws -> RunReport
}

extension RunDelegate {
  package var canConfirm: Bool { true }
  package func show(_ outlooks: [WorkloadOutlook]) {}
  package func showUndoContinues() {}
  package func showResumption(_ remedy: Remedy) {}
}
