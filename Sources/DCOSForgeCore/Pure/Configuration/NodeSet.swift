package import ForgeModel
import ForgeSupport

/// Node names in the notation of cluster tools, such as `lxzk0[1-3]`, `n[08-11]` or `a,b[1,3]`.
/// Several brackets in one item expand from left to right. A range must ascend, and leading zeros
/// in its first number set the width of all its numbers.
package struct NodeSet: Hashable, Sendable, CustomStringConvertible {
  package static let maximumCount = 8192
  /// The limit for the text of a set, in bytes.
  static let maximumLength = 4096

  package struct Fault: Error, Hashable, Sendable {
    package var reason: String
  }

  private enum Piece: Hashable {
    case text(Substring)
    case numbers([Numbers])

    var count: Int {
      switch self {
      case .text: 1
      case .numbers(let numbers): numbers.reduce(0) { $0 + $1.range.count }
      }
    }

    var texts: [String] {
      switch self {
      case .text(let text): [String(text)]
      case .numbers(let numbers): numbers.flatMap(\.texts)
      }
    }

    /// The piece's longest text. If a node name is valid with it, it is valid with the others too.
    var longest: String {
      switch self {
      case .text(let text): String(text)
      case .numbers(let numbers):
        numbers.map { $0.text(of: $0.range.upperBound) }.max { $0.utf8.count < $1.utf8.count } ?? ""
      }
    }
  }

  private struct Numbers: Hashable {
    var range: ClosedRange<Int>
    var width: Int

    var texts: [String] { range.map(text(of:)) }

    func text(of number: Int) -> String { number.zeroPadded(to: width) }
  }

  package let description: String
  package let count: Int
  private let items: [[Piece]]

  /// The names in the order written, including duplicates.
  package var names: [NodeName] { texts.compactMap { NodeName($0) } }

  var texts: [String] {
    items.flatMap { pieces in
      pieces.reduce([""]) { heads, piece in
        let tails = piece.texts
        return heads.flatMap { head in tails.map { head + $0 } }
      }
    }
  }

  /// Parses a set without expanding it, so the cost does not depend on the number of names.
  package init(_ text: some StringProtocol, onlyNames: Bool = true) throws(Fault) {
    guard text.utf8.count <= Self.maximumLength else {
      throw Fault(reason: "longer than \(Self.maximumLength) bytes")
    }
    description = String(text)
    var items: [[Piece]] = []
    var total = 0
    for item in try Self.split(description) {
      let pieces = try Self.pieces(of: item)
      let longest = pieces.map(\.longest).joined()
      guard !onlyNames || NodeName(longest) != nil else {
        throw Fault(
          reason: IPv4Address(longest) != nil
            ? "\(longest) is an IP address: put it under address, and use a host name here"
            : longest.contains(".")
              ? "\"\(longest.excerpt)\" has a domain: set it once for all nodes in network.domain"
              : "\"\(longest.excerpt)\" is not a valid host name: use lower-case letters, digits "
                + "and hyphens"
        )
      }
      var count = 1
      for piece in pieces { count = min(count * piece.count, Self.maximumCount + 1) }
      total += count
      guard total <= Self.maximumCount else {
        throw Fault(reason: "more than \(Self.maximumCount) names")
      }
      items.append(pieces)
    }
    self.items = items
    self.count = total
  }

  private static func split(_ text: String) throws(Fault) -> [Substring] {
    var items: [Substring] = []
    var start = text.startIndex
    var isInside = false
    for index in text.indices {
      switch text[index] {
      case "[" where isInside: throw Fault(reason: "brackets cannot be nested")
      case "]" where !isInside: throw Fault(reason: "a closing bracket without an opening one")
      case "[", "]": isInside.toggle()
      case "," where !isInside:
        items.append(text[start..<index])
        start = text.index(after: index)
      default: break
      }
    }
    items.append(text[start...])
    guard !isInside else { throw Fault(reason: "an opening bracket without a closing one") }
    guard !items.contains("") else { throw Fault(reason: "an empty name") }
    return items
  }

  private static func pieces(of item: Substring) throws(Fault) -> [Piece] {
    var pieces: [Piece] = []
    var rest = item
    while let opening = rest.firstIndex(of: "["), let closing = rest.firstIndex(of: "]") {
      pieces.append(.text(rest[..<opening]))
      pieces.append(.numbers(try numbers(in: rest[rest.index(after: opening)..<closing])))
      rest = rest[rest.index(after: closing)...]
    }
    return pieces + [.text(rest)]
  }

  private static func numbers(in text: Substring) throws(Fault) -> [Numbers] {
    var all: [Numbers] = []
    for range in text.split(separator: ",", omittingEmptySubsequences: false) {
      let ends = range.split(separator: "-", omittingEmptySubsequences: false)
      guard (1...2).contains(ends.count), let first = number(ends[0]),
        let last = number(ends[ends.count - 1])
      else { throw Fault(reason: "\"\(range.excerpt)\" is not a number or a range such as 1-3") }
      guard first <= last else {
        throw Fault(reason: "the range \(range) is descending: use \(ends[1])-\(ends[0])")
      }
      let isPadded = ends.contains { $0.hasPrefix("0") && $0.utf8.count > 1 }
      let width = isPadded ? ends.map(\.utf8.count).max() ?? 0 : 0
      let numbers = Numbers(range: first...last, width: width)
      guard !isPadded || ends.allSatisfy({ $0.utf8.count == width }) else {
        let right = "\(numbers.text(of: first))-\(numbers.text(of: last))"
        throw Fault(reason: "the ends of \(range) have different widths: use \(right)")
      }
      all.append(numbers)
    }
    return all
  }

  private static func number(_ text: Substring) -> Int? {
    let isNumber =
      (1...9).contains(text.utf8.count) && text.utf8.allSatisfy { (0x30...0x39).contains($0) }
    return isNumber ? Int(text) : nil
  }
}
