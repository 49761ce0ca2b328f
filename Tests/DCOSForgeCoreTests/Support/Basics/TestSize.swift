import Foundation

/// The number of cases that the tests try, which the long-running make targets raise.
enum TestSize {
  private static let environment = ProcessInfo.processInfo.environment

  /// Whether to use large inputs and timing assertions, which need an idle machine.
  static let isLarge = environment["DCOSFORGE_TEST_LARGE"] != nil

  /// Whether to run every scenario instead of a sample.
  static let isExhaustive = environment["DCOSFORGE_EXHAUSTIVE"] != nil

  /// The seed that selects the sample of a set that is too large even then.
  static let sampleSeed = environment["DCOSFORGE_EXHAUSTIVE"].flatMap { UInt32($0) } ?? 0

  static func seeds(default count: Int) -> Int {
    environment["DCOSFORGE_SEEDS"].flatMap { Int($0) } ?? count
  }

  /// Returns an evenly spaced sample, of one point unless `DCOSFORGE_SEEDS` asks for more.
  static func sample<Point>(_ points: some Sequence<Point>) -> [Point] {
    let all = Array(points)
    let count = min(all.count, seeds(default: 1))
    return (0..<count).map { all[(2 * $0 + 1) * all.count / (2 * count)] }
  }

  /// Returns every nth row, or all rows if `DCOSFORGE_SEEDS` or `DCOSFORGE_TEST_LARGE` is set.
  static func every<Row>(_ nth: Int, of rows: some Sequence<Row>) -> [Row] {
    guard !isLarge, environment["DCOSFORGE_SEEDS"] == nil else { return Array(rows) }
    return rows.enumerated().filter { $0.offset.isMultiple(of: nth) }.map(\.element)
  }

  static func fuzzInputs(default count: Int) -> Int {
    environment["DCOSFORGE_FUZZ"].flatMap { Int($0) } ?? count
  }
}
