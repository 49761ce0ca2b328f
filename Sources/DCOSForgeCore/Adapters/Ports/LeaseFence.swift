package import ForgeModel

/// Keeps a run from starting anything while the renewal of one of its leases is late.
///
/// It is task-local, so that no context or connection made under a lease can be without it.
package struct LeaseFence: Sendable {
  /// Those of the leases that the current task works under.
  @TaskLocal package static var all: [LeaseFence] = []

  private static let pollInterval = Duration.milliseconds(250)

  private let clock: any ForgeClock
  private let openUntil: @Sendable () -> Moment

  package init(on clock: any ForgeClock, openUntil: @escaping @Sendable () -> Moment) {
    self.clock = clock
    self.openUntil = openUntil
  }

  /// Waits until all are open at once; the holder of a lease that stays late cancels the task.
  package static func pass() async throws(ForgeError) {
    while let closed = all.first(where: { $0.clock.now >= $0.openUntil() }) {
      do { try await closed.clock.sleep(for: pollInterval) } catch { throw .stopped }
    }
  }
}
