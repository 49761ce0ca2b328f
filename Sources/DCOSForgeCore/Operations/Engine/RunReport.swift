package import ForgeHealth
package import ForgeModel
package import ForgePlanning

package struct RunReport: Sendable {
  package var plan: Plan
  /// One record per step, in the order in which the steps finished.
  package var records: [StepRecord]
  package var elapsed: Duration
  /// What the run actually destroyed or interrupted.
  package var losses: [Loss] = []
  /// The nodes whose wipe the run has recorded, so that a later run finishes it.
  package var held: Set<NodeName> = []
  /// The result of the run's health check, only if it found all nodes healthy.
  package var health: ClusterHealth?

  /// The workloads that the run leaves short, each with its ways out.
  package var shortages: [ForgeError] = []

  package init(plan: Plan, records: [StepRecord] = [], elapsed: Duration = .zero) {
    self.plan = plan
    self.records = records
    self.elapsed = elapsed
  }

  /// Throws if the run was interrupted or a step failed, for commands that report only one error.
  package func check() throws(ForgeError) {
    if status == .interrupted { throw .stopped }
    if let failure = records.lazy.compactMap(\.failure).first { throw failure }
  }

  package var status: ExitStatus {
    if records.contains(where: { $0.outcome == .stopped }) { return .interrupted }
    return records.lazy.compactMap(\.failure).first?.exitStatus ?? .success
  }
}
