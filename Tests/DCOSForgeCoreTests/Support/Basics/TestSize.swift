import Foundation

/// How much the tests try; the long make targets raise it through the environment.
enum TestSize {
  private static let environment = ProcessInfo.processInfo.environment

  /// `DCOSFORGE_TEST_LARGE`: large inputs, and assertions on time, which need an idle machine.
  static let isLarge = environment["DCOSFORGE_TEST_LARGE"] != nil

  /// `DCOSFORGE_EXHAUSTIVE`: every scenario instead of a sample.
  static let isExhaustive = environment["DCOSFORGE_EXHAUSTIVE"] != nil

  /// `DCOSFORGE_SEEDS`: the number of simulation seeds.
  static func seeds(default count: Int) -> Int {
    environment["DCOSFORGE_SEEDS"].flatMap { Int($0) } ?? count
  }

  /// Evenly spaced points of a sweep, as many as there are seeds.
  static func sample<Point>(_ points: some Sequence<Point>) -> [Point] {
    let all = Array(points)
    let count = min(all.count, seeds(default: 1))
    return (0..<count).map { all[(2 * $0 + 1) * all.count / (2 * count)] }
  }

  /// Every nth row of a long table; with `DCOSFORGE_SEEDS` or `DCOSFORGE_TEST_LARGE`, all rows.
  static func every<Row>(_ nth: Int, of rows: some Sequence<Row>) -> [Row] {
    guard !isLarge, environment["DCOSFORGE_SEEDS"] == nil else { return Array(rows) }
    return rows.enumerated().filter { $0.offset.isMultiple(of: nth) }.map(\.element)
  }

  /// `DCOSFORGE_FUZZ`: the number of generated inputs.
  static func fuzzInputs(default count: Int) -> Int {
    environment["DCOSFORGE_FUZZ"].flatMap { Int($0) } ?? count
  }
}
