package import ForgeHealth
package import ForgeModel
package import ForgePlanning

package struct RunReport: Sendable {
  package var plan: Plan
  /// There is one result per step, in the order in which the steps finished.
  package var records: [StepRecord]
  package var elapsed: Duration
  /// This lists what the run actually destroyed or interrupted, such as erased disks.
  package var losses: [Loss] = []
  /// This is the result of the run's health check if it found all nodes healthy, and nil otherwise.
  package var health: ClusterHealth?

  /// Throws if the run was interrupted or a step failed. It is meant for commands that report only
  /// the first error.
  package func check() throws(ForgeError) {
    if status == .interrupted { throw .stopped }
    if let failure = records.lazy.compactMap(\.failure).first { throw failure }
  }

  /// Returns the run's exit status. An interruption takes precedence, followed by the status of the
  /// first step that failed.
  package var status: ExitStatus {
    if records.contains(where: { $0.outcome == .stopped }) { return .interrupted }
    return records.lazy.compactMap(\.failure).first?.exitStatus ?? .success
  }
}
