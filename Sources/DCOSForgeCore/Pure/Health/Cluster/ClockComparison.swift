import ForgeModel
import ForgeNodeProtocol
import ForgeSupport

/// Judges a node's clock against the other nodes, its time source and this machine.
package struct ClockComparison {
  /// How far one may be from the others; DC/OS's own limit on the error is 100 ms, and what is
  /// reported here is certain.
  private static let limitMilliseconds: Int64 = 1000

  /// How far the nodes may be from this machine, whose own clock need not be exact.
  private static let workstationLimitMilliseconds: Int64 = 60_000

  private let reference: ClosedRange<Int64>?
  /// How far most nodes are certainly ahead of this machine (behind: negative); nil within the limit.
  let offsetFromWorkstation: Int64?

  /// Takes the median of the nodes' offsets for the right time; with fewer than three there is
  /// none.
  ///
  /// A clock that knows itself to be wrong has no vote.
  init(_ observations: [NodeObservation]) {
    let offsets = observations.filter { Self.lag(of: try? $0.reading.get().clock) == nil }
      .compactMap(\.clockOffset)
    let sorted = offsets.sorted {
      $0.lowerBound + $0.upperBound < $1.lowerBound + $1.upperBound
    }
    reference = sorted.count < 3 ? nil : sorted[sorted.count / 2]
    let median = sorted.isEmpty ? 0...0 : sorted[sorted.count / 2]
    let certain = max(median.lowerBound, min(0, median.upperBound))
    offsetFromWorkstation = abs(certain) > Self.workstationLimitMilliseconds ? certain : nil
  }

  /// `offset` is how far the node is ahead of this machine.
  func observation(of reading: HealthReport, offset: ClosedRange<Int64>?) -> Observation {
    if let clock = reading.clock, let lag = Self.lag(of: clock) {
      return .fail("\(Self.text(-lag)) its time source: \(clock.source)", .clockOffset)
    }
    if let error = error(of: offset) {
      return .fail("at least \(Self.text(error)) the other nodes", .clockApart)
    }
    guard let clock = reading.clock, reading.time != nil else {
      return reading.failures[.timedatectl]?.failure(of: "timedatectl") ?? .unknown("was not read")
    }
    let outside = offsetFromWorkstation.map { "\(Self.text($0)) this machine" }
    // The cluster's own time server trusts itself; the kernel's flag says nothing there.
    if clock.isGood || clock.source == ClockRecord.local {
      // Only a warning, because this machine may be the one that is wrong.
      return outside.map { .warn("the nodes agree, but are \($0)", .clockDiffers) }
        ?? .ok(clock.source)
    }
    let error = clock.errorMilliseconds.map { ", error \(Int($0)) ms" } ?? ""
    let details = error + ", source: \(clock.source)" + (outside.map { "; \($0)" } ?? "")
    return clock.isSynchronised
      ? .fail("too inaccurate" + details, .clockInaccurate)
      : .fail("not synchronized" + details, .clockUnsynchronised)
  }

  /// How far chronyd says that the clock is behind, in milliseconds; nil within the limit.
  private static func lag(of clock: ClockRecord?) -> Int64? {
    guard let clock, !clock.isGood, let seconds = clock.lagSeconds else { return nil }
    let lag = Int64(seconds * 1000)
    return abs(lag) > limitMilliseconds ? lag : nil
  }

  /// Such as `8h00m behind`.
  private static func text(_ milliseconds: Int64) -> String {
    let size = Duration.milliseconds(abs(milliseconds)).brief
    return size + (milliseconds > 0 ? " ahead of" : " behind")
  }

  /// How far a clock is certainly ahead of the others (behind: negative) beyond the limit; nil when
  /// it is not.
  private func error(of offset: ClosedRange<Int64>?) -> Int64? {
    guard let offset, let reference else { return nil }
    let ahead = offset.lowerBound - reference.upperBound
    let behind = reference.lowerBound - offset.upperBound
    if ahead > Self.limitMilliseconds { return ahead }
    return behind > Self.limitMilliseconds ? -behind : nil
  }
}
