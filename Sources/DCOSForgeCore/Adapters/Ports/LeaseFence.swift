package import ForgeModel

/// Blocks a run from starting new operations while the renewal of one of its leases is overdue.
/// Fences are stored in a task-local value, so they apply to all hypervisor calls and node
/// connections that are made under the lease.
package struct LeaseFence: Sendable {
  /// These block new operations while a lease renewal is overdue, one for each lease that the
  /// current task holds.
  @TaskLocal package static var all: [LeaseFence] = []

  private static let pollInterval = Duration.milliseconds(250)

  private let clock: any ForgeClock
  private let openUntil: @Sendable () -> Moment

  package init(on clock: any ForgeClock, openUntil: @escaping @Sendable () -> Moment) {
    self.clock = clock
    self.openUntil = openUntil
  }

  /// Waits until no lease renewal is overdue. If a renewal stays overdue, the lease's holder
  /// cancels the task, and this method throws.
  package static func pass() async throws(ForgeError) {
    while let closed = all.first(where: { $0.clock.now >= $0.openUntil() }) {
      do { try await closed.clock.sleep(for: pollInterval) } catch { throw .stopped }
    }
  }
}
