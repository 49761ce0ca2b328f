package import ForgeEngine
package import ForgeModel
package import ForgePlanning

/// The caller's part in `up`, `wipe` and `repair`: the terminal and the state directory, or their
/// stand-ins in a simulation.
package protocol RunDelegate: Sendable {
  typealias Run = @Sendable (_ show: @escaping @Sendable (Plan) -> Void) async throws -> RunReport

  /// Shows the refusals of a plan that a reimage is about to resolve.
  func showRefusals(of plan: Plan)

  /// Throws unless the operator agrees to lose the disks of these VMs, each described by one line.
  ///
  /// Returns whether it waited for an answer.
  func confirmReimage(of vms: [String]) async throws(ForgeError) -> Bool

  /// Durably increments the generation of each node past the given one, and returns the keys of the
  /// cluster from then on.
  func renewKeys(past generations: [NodeName: Int]) throws(ForgeError) -> ClusterKeys

  /// Executes a run, which calls `show` with its plan before the first step starts.
  func supervise(_ run: @escaping Run) async throws -> RunReport
}

/// Confirms everything and shows nothing.
package struct Unattended: RunDelegate {
  private let renew: @Sendable ([NodeName: Int]) throws(ForgeError) -> ClusterKeys

  package init(renew: @escaping @Sendable ([NodeName: Int]) throws(ForgeError) -> ClusterKeys) {
    self.renew = renew
  }

  package func showRefusals(of plan: Plan) {}

  package func confirmReimage(of vms: [String]) -> Bool { false }

  package func renewKeys(past generations: [NodeName: Int]) throws(ForgeError) -> ClusterKeys {
    try renew(generations)
  }

  package func supervise(_ run: @escaping Run) async throws -> RunReport { try await run { _ in } }
}
