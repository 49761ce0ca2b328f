import Testing

@testable import ForgeConfiguration
@testable import ForgeTestBasics

/// Tests that the configuration reference matches the keys that the reader defines.
@Suite(.limited(.cpu)) struct ConfigurationPageTests {
  private static let page = "docs/reference/configuration.md"

  private func rows(_ keys: [KeyDescription], _ prefix: String) -> [String] {
    keys.flatMap { key -> [String] in
      let path = prefix + key.name
      if !key.children.isEmpty { return rows(key.children, path + (key.isList ? "[]." : ".")) }
      let value =
        if key.isRequired {
          "required"
        } else {
          key.value.map { "`\(ClusterFileText.flow($0))`" } ?? "–"
        }
      return ["| `\(path)` | \(key.summary) | \(key.kind) | \(value) |"]
    }
  }

  private var reference: String {
    ClusterFile.description.map { key in
      let keys = rows([key], "")
      let head =
        "### \(key.name)\n\n\(key.summary).\n\n"
        + "| key | description | type | default |\n|---|---|---|---|\n"
      return head + keys.joined(separator: "\n")
    }.joined(separator: "\n\n")
  }

  @Test func configurationReferenceIsUpToDate() throws {
    try GeneratedPage.expect(reference, is: "keys", of: Self.page)
  }
}
