/// A SplitMix64 generator, which gives the same sequence for a seed on every platform.
package struct SeededGenerator: Sendable {
  private var state: UInt64

  package init(seed: UInt64) { state = seed }

  /// Creates a separate sequence for `stream`, so that components do not affect each other's draws.
  package init(seed: UInt64, stream: String) {
    var digest = TraceDigest()
    digest.combine(stream)
    state = seed &* 0x9E37_79B9_7F4A_7C15 ^ digest.value
  }

  package mutating func next() -> UInt64 {
    state &+= 0x9E37_79B9_7F4A_7C15
    var mixed = state
    mixed = (mixed ^ mixed >> 30) &* 0xBF58_476D_1CE4_E5B9
    mixed = (mixed ^ mixed >> 27) &* 0x94D0_49BB_1331_11EB
    return mixed ^ mixed >> 31
  }

  /// Returns a random index in `0..<count`. `count` must be at least 1.
  package mutating func index(below count: Int) -> Int { Int(next() % UInt64(count)) }

  package mutating func chance(percent: Int) -> Bool { index(below: 100) < percent }

  /// Returns a random duration in the range, with a resolution of one millisecond.
  package mutating func duration(in range: ClosedRange<Duration>) -> Duration {
    let span = (range.upperBound - range.lowerBound).wholeMilliseconds
    return range.lowerBound + .milliseconds(Int64(next() % UInt64(span + 1)))
  }
}

/// A 64-bit FNV-1a digest of the events of a simulation.
package struct TraceDigest: Sendable {
  package private(set) var value: UInt64 = 0xCBF2_9CE4_8422_2325

  package init() {}

  package mutating func combine(_ byte: UInt8) {
    value = (value ^ UInt64(byte)) &* 0x0000_0100_0000_01B3
  }

  package mutating func combine(_ text: String) {
    for byte in text.utf8 { combine(byte) }
    combine(0)
  }

  package mutating func combine(small number: Int) {
    combine(UInt8(truncatingIfNeeded: number))
    combine(UInt8(truncatingIfNeeded: number >> 8))
  }
}
