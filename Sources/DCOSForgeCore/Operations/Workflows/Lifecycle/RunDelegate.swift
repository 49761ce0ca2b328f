package import ForgeEngine
package import ForgeModel
package import ForgePlanning

/// Tells how the operator approved a plan. A declined confirmation has no case here, because it is
/// thrown as an error.
package enum Approval: Sendable {
  /// The operator passed `--yes`, so no time has passed since planning.
  case preapproved
  /// The operator typed an answer, and the cluster may have changed in the meantime.
  case confirmedAtPrompt
}

/// Gives a run access to the terminal and the state directory. The simulation has its own delegate,
/// so that `rehearse` and the tests run the same code as a real command.
package protocol RunDelegate: Sendable {
  typealias Run = @Sendable (_ show: @escaping @Sendable (Plan) -> Void) async throws -> RunReport

  /// This is true if an operator is at a terminal and did not pass `--yes`.
  var isAttended: Bool { get }

  /// This is true if the operator passed `--yes` to dcosforge.
  var isPreapproved: Bool { get }

  /// This is false if the operator cannot approve a plan, so that asking for confirmation is
  /// certain to throw.
  var canConfirm: Bool { get }

  func showRefusals(of plan: Plan)

  func show(_ losses: [Loss])

  /// Throws unless the operator agrees to the plan.
  func confirm(_ plan: Plan) async throws(ForgeError) -> Approval

  /// Returns the SSH keys that the cluster will have once each node has gone past its generation in
  /// `generations`, without changing any generation.
  func nextKeys(past generations: [NodeName: Int]) throws(ForgeError) -> ClusterKeys
  /// Sets each node's generation to one more than its value in `generations`. The change must be on
  /// disk before this returns.
  func commitNextGenerations(past generations: [NodeName: Int]) throws(ForgeError)

  /// Undoes a wipe's increment of each node's wipe counter by setting it to the value in
  /// `generations`, and returns the cluster's SSH keys for those values. The change must be on disk
  /// before this returns.
  func restoreKeys(of generations: [NodeName: Int]) throws(ForgeError) -> ClusterKeys

  /// Executes `run`, so that the delegate can display its progress. `run` passes its plan to the
  /// closure that it receives before the first step starts.
  func supervise(_ run: @escaping Run) async throws -> RunReport
}

extension RunDelegate {
  package var canConfirm: Bool { true }
}
