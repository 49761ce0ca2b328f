package import ForgePorts
internal import FoundationEssentials

/// The workstation's real time, measured from the clock's creation.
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

/// A clock that stops during suspension, so that closing a laptop does not time a step out.
package typealias SystemClock = HostClock<SuspendingClock>

/// A clock that keeps counting during suspension, as other runs that wait for a lease do.
package typealias ContinuousSystemClock = HostClock<ContinuousClock>

extension SystemClock {
  package init() { self.init(SuspendingClock()) }
}

extension ContinuousSystemClock {
  package init() { self.init(ContinuousClock()) }
}
