package import ForgeHealth
package import ForgeModel
package import ForgePlanning

/// What a run came to.
package struct RunReport: Sendable {
  /// The plan that was run.
  package var plan: Plan
  /// How each step went, in the order in which they ended.
  package var records: [StepRecord]
  /// How long it took.
  package var elapsed: Duration
  /// The losses that have happened.
  package var losses: [Loss] = []
  /// The reading that found all nodes healthy, if there was one.
  package var health: ClusterHealth?

  /// Throws what ended the run, for commands that report no more than that.
  package func check() throws(ForgeError) {
    if status == .interrupted { throw .stopped }
    if let failure = records.lazy.compactMap(\.failure).first { throw failure }
  }

  /// The exit code: an interruption, else that of the first failure, else success.
  package var status: ExitStatus {
    if records.contains(where: { $0.outcome == .stopped }) { return .interrupted }
    return records.lazy.compactMap(\.failure).first?.exitStatus ?? .success
  }
}
