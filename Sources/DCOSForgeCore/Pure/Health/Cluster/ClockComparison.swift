import ForgeModel
import ForgeNodeProtocol
import ForgeSupport

/// A comparison of a node's clock with the other nodes, its time source and the workstation.
package struct ClockComparison {
  /// The tolerance between clocks. It is well above DC/OS's own limit of 100 ms, so a reported
  /// offset is certain to be a problem.
  private static let limitMilliseconds: Int64 = 1000

  /// The tolerance toward the workstation, which is generous because its clock may be inexact.
  private static let workstationLimitMilliseconds: Int64 = 60_000

  private let reference: ClosedRange<Int64>?
  /// The minimum lead of the median node over the workstation in milliseconds, negative if it is
  /// behind, or nil if that is within the limit.
  let offsetFromWorkstation: Int64?

  /// Takes the median of three or more clocks as the reference, without those that chronyd reports
  /// as wrong.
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

  /// Evaluates a clock. `offset` bounds its lead over the workstation, in milliseconds.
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
    // A node that is the cluster's time server uses its local clock as the source, so the kernel's
    // synchronization flag is meaningless on that node.
    if clock.isGood || clock.source == ClockRecord.local {
      // This is only a warning, because the workstation's clock may be the wrong one.
      return outside.map { .warn("the nodes agree, but are \($0)", .clockDiffers) }
        ?? .ok(clock.source)
    }
    let error = clock.errorMilliseconds.map { ", error \(Int($0)) ms" } ?? ""
    let details = error + ", source: \(clock.source)" + (outside.map { "; \($0)" } ?? "")
    return clock.isSynchronised
      ? .fail("too inaccurate" + details, .clockInaccurate)
      : .fail("not synchronized" + details, .clockUnsynchronised)
  }

  /// Returns the lag that chronyd reports, in milliseconds, or nil if it is within the limit.
  private static func lag(of clock: ClockRecord?) -> Int64? {
    guard let clock, !clock.isGood, let seconds = clock.lagSeconds else { return nil }
    let lag = Int64(seconds * 1000)
    return abs(lag) > limitMilliseconds ? lag : nil
  }

  private static func text(_ milliseconds: Int64) -> String {
    let size = Duration.milliseconds(abs(milliseconds)).brief
    return size + (milliseconds > 0 ? " ahead of" : " behind")
  }

  /// Returns a clock's minimum lead over the other nodes in milliseconds, negative if it is behind,
  /// or nil if that is within the limit or unknown.
  private func error(of offset: ClosedRange<Int64>?) -> Int64? {
    guard let offset, let reference else { return nil }
    let ahead = offset.lowerBound - reference.upperBound
    let behind = reference.lowerBound - offset.upperBound
    if ahead > Self.limitMilliseconds { return ahead }
    return behind > Self.limitMilliseconds ? -behind : nil
  }
}
