package import ForgeModel

/// A barrier to new hypervisor calls and node connections while a lease's renewal is overdue.
package struct LeaseFence: Sendable {
  /// The fences of the leases that the current task holds.
  @TaskLocal package static var all: [LeaseFence] = []

  private static let pollInterval = Duration.milliseconds(250)

  private let clock: any ForgeClock
  private let openUntil: @Sendable () -> Moment

  package init(on clock: any ForgeClock, openUntil: @escaping @Sendable () -> Moment) {
    self.clock = clock
    self.openUntil = openUntil
  }

  /// Waits until no renewal is overdue. If one stays overdue, the lease's holder cancels the task.
  package static func pass() async throws(ForgeError) {
    while let closed = all.first(where: { $0.clock.now >= $0.openUntil() }) {
      do { try await closed.clock.sleep(for: pollInterval) } catch { throw .stopped }
    }
  }
}
