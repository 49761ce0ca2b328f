package struct ClockRequest: NodeTask {
  package typealias Report = ClockRecord
  package static let name = "clock"
  package var action: String { "reading the clock" }

  package init() {}
}

/// The state of a node's clock according to `adjtimex`, which DC/OS's check-time also uses.
package struct ClockRecord: Hashable, SingleRecordReport {
  private enum CodingKeys: String, CodingKey {
    case isSynchronised = "synchronised"
    case errorMilliseconds, source, lagSeconds
  }

  package static let kind = "clock"
  /// The ``source`` of a time server that trusts its own clock, as the bootstrap node may.
  package static let local = "local"

  package var isSynchronised: Bool
  /// The kernel's error estimate, or nil if it could not be read. DC/OS rejects more than 100 ms.
  package var errorMilliseconds: Double?
  /// The name of the time source, for messages.
  package var source: String
  /// The time by which chronyd still has to move the clock forward, or nil if it was not queried.
  package var lagSeconds: Double?

  package init(isSynchronised: Bool, errorMilliseconds: Double?, source: String) {
    self.isSynchronised = isSynchronised
    self.errorMilliseconds = errorMilliseconds
    self.source = source
  }

  package init(from decoder: any Decoder) throws {
    let fields = try decoder.container(keyedBy: CodingKeys.self)
    isSynchronised = try fields.decode(Bool.self, forKey: .isSynchronised)
    errorMilliseconds = try fields.decodeIfPresent(
      InRange<NodeNumbers.ClockError>.self, forKey: .errorMilliseconds)?.wrappedValue
    source = try fields.decode(String.self, forKey: .source)
    // A lag of more than a century is treated as invalid.
    lagSeconds = try fields.decodeIfPresent(Double.self, forKey: .lagSeconds)
      .flatMap { abs($0) < 3.2e9 ? $0 : nil }
  }

  /// Whether DC/OS would accept the clock.
  package var isGood: Bool { isSynchronised && (errorMilliseconds ?? 0) <= 100 }
}
