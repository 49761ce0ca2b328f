import Algorithms

extension StringProtocol {
  package var trimmed: String { String(trimming(while: \.isWhitespace)) }
}
