import Foundation

/// The number of cases that the tests try, which the long-running make targets raise.
enum TestSize {
  private static let environment = ProcessInfo.processInfo.environment

  /// Whether to use large inputs and timing assertions, which need an idle machine.
  static let isLarge = environment["DCOSFORGE_TEST_LARGE"] != nil

  /// Whether to try every row of each table.
  static let isWhole = isLarge || isExhaustive || environment["DCOSFORGE_SEEDS"] != nil

  /// Whether to run every scenario instead of a sample.
  static let isExhaustive = environment["DCOSFORGE_EXHAUSTIVE"] != nil

  /// The seed that selects the sample of a set that is too large even then.
  static let sampleSeed = environment["DCOSFORGE_EXHAUSTIVE"].flatMap { UInt32($0) } ?? 0

  static func seeds(default count: Int) -> Int {
    environment["DCOSFORGE_SEEDS"].flatMap { Int($0) } ?? count
  }

  /// Returns the middle point, or for a whole run `DCOSFORGE_SEEDS` or 20 evenly spaced ones.
  static func sample<Point>(_ points: some Sequence<Point>) -> [Point] {
    let all = Array(points)
    let count = min(all.count, seeds(default: isWhole ? 20 : 1))
    return (0..<count).map { all[(2 * $0 + 1) * all.count / (2 * count)] }
  }

  /// Returns every nth row, or all rows of a whole run.
  static func every<Row>(_ nth: Int, of rows: some Sequence<Row>) -> [Row] {
    rows.enumerated().filter { $0.offset.isMultiple(of: step(nth)) }.map(\.element)
  }

  /// Returns the few rows that stand for the others, or all rows of a whole run.
  static func only<Row>(_ few: [Row], of rows: some Sequence<Row>) -> [Row] {
    isWhole ? Array(rows) : few
  }

  /// Returns the distance between the points of a sweep that finds its own end.
  static func step(_ distance: Int) -> Int { isWhole ? 1 : distance }

  static func fuzzInputs(default count: Int) -> Int {
    environment["DCOSFORGE_FUZZ"].flatMap { Int($0) } ?? count
  }
}
