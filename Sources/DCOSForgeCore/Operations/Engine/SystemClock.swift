package import ForgePorts
internal import FoundationEssentials

/// Reads the workstation's real time, measured from the moment at which the clock is created.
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

/// This clock stops while the workstation is suspended, so that closing a laptop does not make a
/// step time out.
package typealias SystemClock = HostClock<SuspendingClock>

/// This clock keeps counting while the workstation is suspended. It suits leases, because other
/// runs that wait for a lease to expire keep counting too.
package typealias ContinuousSystemClock = HostClock<ContinuousClock>

extension SystemClock {
  package init() { self.init(SuspendingClock()) }
}

extension ContinuousSystemClock {
  package init() { self.init(ContinuousClock()) }
}
