/// An enum without associated values whose cases compare in the order of their declaration. Swift
/// derives that order only for an enum without raw values.
package protocol DeclarationOrdered: Comparable, CaseIterable, BitwiseCopyable {}

extension DeclarationOrdered {
  package static func < (one: Self, other: Self) -> Bool { one.ordinal < other.ordinal }

  /// The position of the case, which is how Swift stores it; `DeclarationOrderTests` checks that.
  /// A search of `allCases` would compare the raw values.
  private var ordinal: UInt8 { unsafe unsafeBitCast(self, to: UInt8.self) }
}
