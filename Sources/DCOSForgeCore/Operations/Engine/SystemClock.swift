package import ForgePorts
internal import FoundationEssentials

/// A clock of this host that starts at zero when it is created.
package struct HostClock<Base: Clock<Duration>>: ForgeClock {
  private let base: Base
  private let origin: Base.Instant

  fileprivate init(_ base: Base) {
    self.base = base
    origin = base.now
  }

  package var now: Moment { Moment(sinceStart: origin.duration(to: base.now)) }

  package var wallMilliseconds: Int64 { Int64(Date.now.timeIntervalSince1970 * 1000) }

  package func sleep(until moment: Moment) async throws {
    try await base.sleep(until: origin.advanced(by: moment.sinceStart), tolerance: nil)
  }
}

/// Stops during suspend, so that a closed laptop does not time out a step.
package typealias SystemClock = HostClock<SuspendingClock>

/// Keeps counting during suspend, as the clocks of those who wait for our lease do.
package typealias ContinuousSystemClock = HostClock<ContinuousClock>

extension SystemClock {
  package init() { self.init(SuspendingClock()) }
}

extension ContinuousSystemClock {
  package init() { self.init(ContinuousClock()) }
}
