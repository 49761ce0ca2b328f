import Foundation
import Testing

@testable import ForgeConfiguration
@testable import ForgeTestBasics

/// Tests that the configuration reference matches the keys that the reader defines.
@Suite(.limited(.cpu)) struct ConfigurationPageTests {
  private static let page = "docs/reference/configuration.md"

  private func rows(_ keys: [KeyDescription], _ prefix: String) -> [String] {
    keys.flatMap { key -> [String] in
      let isRole: Bool = prefix == "sizes." && key.name != "default"
      let path: String = prefix + (isRole ? "<role>" : key.name)
      if !key.children.isEmpty { return rows(key.children, path + (key.isList ? "[]." : ".")) }
      let value =
        if key.isRequired {
          "required"
        } else {
          key.value.map { "`\(ClusterFileText.flow($0))`" } ?? "–"
        }
      return ["| `\(path)` | \(key.summary) | \(kind(of: key)) | \(value) |"]
    }
  }

  /// Returns the key's type, without examples of the notations that the page explains once.
  private func kind(of key: KeyDescription) -> String {
    guard key.kind.hasPrefix("a size ") || key.kind.hasPrefix("a duration ") else {
      return key.kind
    }
    return key.kind.components(separatedBy: " such as ")[0]
  }

  private var reference: String {
    ClusterFile.description.map { key -> String in
      // The roles under `sizes` have the same rows.
      var seen: Set<String> = []
      let keys = rows([key], "").filter { seen.insert($0).inserted }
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
