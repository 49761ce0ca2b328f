import Foundation
import Testing

@testable import ForgeDCOS
@testable import ForgeModel
@testable import ForgeTestBasics

/// Tests that the tables in `docs/upgrading.md` match the code.
@Suite(.limited(.cpu)) struct UpgradePageTests {
  private static let page = "docs/upgrading.md"

  /// Formats consecutive patch releases as ranges, such as `1.13.0 to 1.13.7, 1.13.9`.
  private func spans(_ releases: [DCOSVersion]) -> String {
    var spans: [ClosedRange<DCOSVersion>] = []
    for release in releases.sorted() {
      if let last = spans.last, last.upperBound.hasSameMinorVersion(release),
        last.upperBound.patch + 1 == release.patch
      {
        spans[spans.count - 1] = last.lowerBound...release
      } else {
        spans.append(release...release)
      }
    }
    return spans.map { span in
      span.lowerBound == span.upperBound
        ? "\(span.lowerBound)" : "\(span.lowerBound) to \(span.upperBound)"
    }.joined(separator: ", ")
  }

  private var paths: String {
    let newest = DCOSVersion(2, 2, 1)
    let rows = UpgradePaths.releases.sorted().filter { $0 != newest }.map { from in
      let targets = UpgradePaths.releases.filter {
        $0 != from && UpgradePaths.isDocumented(from: from, to: $0)
          && UpgradePaths.refusal(from: from, to: $0) == nil
      }
      let path = UpgradePaths.path(from: from, to: newest)?.dropFirst().map(\.description)
      let cells = [spans(targets), path?.joined(separator: " → ") ?? ""]
      return "| \(from) | " + cells.map { $0.isEmpty ? "–" : $0 }.joined(separator: " | ") + " |"
    }
    return """
      | from | direct upgrade to | shortest path to \(newest) |
      |---|---|---|
      \(rows.joined(separator: "\n"))
      """
  }

  private var parameters: String {
    let rows = ParameterChange.rows.map { row in
      let (label, reason) =
        switch row.change {
        case .documented: ("in place", "documented by DC/OS")
        case .risky(let reason): ("risky", reason)
        case .newNodesOnly(let reason): ("new nodes only", reason)
        case .forbidden(let reason): ("not allowed", reason)
        }
      let names = row.names.map { "`\($0)`" }.joined(separator: ", ")
      return "| \(label) | \(names) | \(reason) |"
    }
    return """
      | change | parameters (`*` matches any suffix) | reason |
      |---|---|---|
      \(rows.joined(separator: "\n"))
      """
  }

  @Test func upgradePathAndParameterTablesInTheManualAreUpToDate() throws {
    try GeneratedPage.expect(paths, is: "paths", of: Self.page)
    try GeneratedPage.expect(parameters, is: "parameters", of: Self.page)
  }
}
