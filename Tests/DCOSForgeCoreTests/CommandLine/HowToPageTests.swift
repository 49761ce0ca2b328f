import Foundation
import Testing

@testable import ForgeModel
@testable import ForgeTestBasics
@testable import ForgeTestHosts

/// Tests that run the examples in the manual. Each `##` section runs in a new directory with the
/// files that `init` writes.
///
/// A `yaml` block is appended to the file that its first line names, or replaces the file if it has
/// a `version` key. An `sh` block is run, and an `sh exit=3` block must exit with that code. A
/// `text` block after it is the complete expected output, where `…` matches any text.
///
/// An `sh lab` block needs a cluster, so only `lab/run pages` runs it. A `bash` block is not run,
/// and neither is a section without an `sh` block.
@Suite(.limited(.io)) struct HowToPageTests {
  @Test(arguments: ["tutorial.md", "recipes.md", "hosts.md", "upgrading.md"])
  func manualExamplesProduceTheDocumentedOutput(_ page: String) async throws {
    let text = try String(contentsOfFile: ProjectTree.root + "/docs/" + page, encoding: .utf8)
    let sections: [String] = text.components(separatedBy: "\n## ").filter { section in
      section.contains("\n```sh\n") || section.contains("\n```sh exit=")
    }
    #expect(!sections.isEmpty)
    for section in sections {
      #expect(try await Self.mismatches(of: section) == [], "\(page): \(section.prefix(30))")
    }
  }

  @Test(arguments: [
    "# No block", "```sh\nfalse\ntrue\n```", "```sh exit=3\ntrue\n```",
    "```sh\necho a b\n```\n\n```text\na…c\n```", "```sh\necho a b\n```\n\n```text\n…a\n```",
  ])
  func manualExampleCheckReportsMissingBlockWrongExitCodeOrWrongOutput(_ page: String) async throws
  {
    #expect(try await Self.mismatches(of: page) != [])
  }

  @Test func ellipsisInExpectedOutputMatchesAnyText() async throws {
    let page = "```sh exit=3\necho a b c >&2; exit 3\n```\n\n```text\na…c\n```"
    #expect(try await Self.mismatches(of: page) == [])
  }

  /// Runs the examples in `page` and describes each difference from the documented result.
  private static func mismatches(of page: String) async throws -> [String] {
    // Splitting the page at its code fences makes every second piece a code block, which consists
    // of its info string followed by its lines.
    let parts = "\n\(page)".components(separatedBy: "\n```")
    var mismatches = parts.count < 3 ? ["it has no block"] : []
    try await Executable.inDirectory { tool in
      #expect(try await tool.run("init").succeeded)
      var printed: String?
      for part in stride(from: 1, to: parts.count, by: 2).map({ parts[$0] }) {
        let kind = part.prefix { $0 != "\n" }
        let text = String(part.dropFirst(kind.count + 1)) + "\n"
        if kind == "text", let printed, !matchesPattern(printed, text) {
          mismatches.append("it prints: \(printed)")
        }
        printed = nil
        if kind == "yaml" {
          let file = String(text.prefix { $0 != "\n" }.dropFirst("# ".count))
          try tool.write((text.contains("\nversion: ") ? "" : tool.read(file)) + text, to: file)
        } else if kind.hasPrefix("sh"), !kind.hasPrefix("sh lab") {
          let result = try await tool.runScriptWithToolOnPath(in: text)
          printed = result.standardOutput
          let wanted = Int32(kind.dropFirst("sh exit=".count)) ?? 0
          if result.status != .exited(wanted) {
            mismatches.append("\(result.status): \(text)\(result.standardOutput)")
          }
        }
      }
    }
    return mismatches
  }

  /// Returns whether `text` matches the pattern `wanted`, in which `…` matches any text.
  private static func matchesPattern(_ text: String, _ wanted: String) -> Bool {
    // A NUL character at both ends makes the pattern match from the very start of the text to its
    // very end.
    var rest = "\0\(text)\0"[...]
    return "\0\(wanted)\0".split(separator: "…").allSatisfy { part in
      guard let range = rest.firstRange(of: part) else { return false }
      rest = rest[range.upperBound...]
      return true
    }
  }
}
