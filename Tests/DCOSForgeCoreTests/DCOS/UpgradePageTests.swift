import Testing

@testable import ForgeDCOS
@testable import ForgeTestBasics

/// Tests that the table in `docs/upgrading.md` matches the code.
@Suite(.limited(.cpu)) struct UpgradePageTests {
  private var parameters: String {
    var classes: [(label: String, names: [String])] = []
    for row in ParameterChange.rows {
      let label: String =
        switch row.change {
        case .documented: "in place"
        case .risky: "risky"
        case .newNodesOnly: "new nodes only"
        case .forbidden: "not allowed"
        }
      if classes.last?.label != label { classes.append((label: label, names: [])) }
      classes[classes.count - 1].names += row.names.map { "`\($0)`" }
    }
    let rows: [String] = classes.map { "| \($0.label) | \($0.names.joined(separator: ", ")) |" }
    return """
      | change | parameters (`*` matches any suffix) |
      |---|---|
      \(rows.joined(separator: "\n"))
      """
  }

  @Test func parameterTableInTheManualIsUpToDate() throws {
    try GeneratedPage.expect(parameters, is: "parameters", of: "docs/upgrading.md")
  }
}
