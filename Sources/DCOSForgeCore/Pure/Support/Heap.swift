/// A binary min-heap. Equal elements are removed in no particular order.
@usableFromInline package struct Heap<Element: Comparable> {
  /// The tree, in which the children at `2 * i + 1` and `2 * i + 2` are not less than element `i`.
  @usableFromInline var elements: [Element] = []

  package init() {}

  @inlinable package var first: Element? { elements.first }

  @inlinable package mutating func insert(_ element: Element) {
    var place = elements.count
    elements.append(element)
    while place > 0, elements[place] < elements[(place - 1) / 2] {
      elements.swapAt(place, (place - 1) / 2)
      place = (place - 1) / 2
    }
  }

  @inlinable package mutating func removeFirst() -> Element? {
    guard let least = elements.first, let last = elements.popLast() else { return nil }
    guard !elements.isEmpty else { return least }
    elements[0] = last
    var place = 0
    while true {
      var next = place * 2 + 1
      if next + 1 < elements.count, elements[next + 1] < elements[next] { next += 1 }
      guard next < elements.count, elements[next] < elements[place] else { return least }
      elements.swapAt(place, next)
      place = next
    }
  }
}

extension Heap: Sendable where Element: Sendable {}
