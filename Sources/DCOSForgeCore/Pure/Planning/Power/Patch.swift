package import ForgeModel

/// The commands of `restart --run` and `--check`.
package struct Patch: Hashable, Sendable {
  /// The time after which a node's record is ignored, so that next month's run of the same command
  /// does not skip what an abandoned one had done.
  private static let recordLifetime: Int64 = 24 * 3600
  /// The time for which a failing check is repeated after a node's restart.
  package static let checkTimeout = Duration.seconds(120)

  package let run: String?
  package let check: String?

  package init(run: String? = nil, check: String? = nil) {
    self.run = run
    self.check = check
  }

  package func record(at time: Int64) -> PatchRecord? {
    run.map {
      PatchRecord(digest: Blueprint.short(Blueprint.digest([$0])), time: time, isDone: false)
    }
  }

  /// Returns the VM's record if it is of this command, and was valid at some time in `period`.
  package func record(in metadata: VMMetadata, during period: ClosedRange<Int64>) -> PatchRecord? {
    guard let found = metadata.lifecycle.patch, found.digest == record(at: 0)?.digest,
      (period.lowerBound - Self.recordLifetime...period.upperBound + 60).contains(found.time)
    else { return nil }
    return found
  }

  func isDone(on metadata: VMMetadata, at now: Int64) -> Bool {
    record(in: metadata, during: now...now)?.isDone == true
  }
}
