import Foundation
import Testing

@testable import ForgeTestBasics

@Suite struct DocumentedFieldTests {
  /// Reads the declarations, because a sample document would omit a new optional field.
  @Test(arguments: [("status", "StatusRecord"), ("plan", "PlanRecord")])
  func theManualNamesEveryJSONField(command: String, record: String) throws {
    let source = try read("Sources/DCOSForgeCore/Reporting/JSON/\(record).swift")
    var fields = Set(source.matches(of: #/package var (\w+):/#).map { String($0.1) })
    for key in source.matches(of: #/(?:case|,) (\w+) = "(\w+)"/#) {
      fields.remove(String(key.1))
      fields.insert(String(key.2))
    }
    let paragraphs = try read("docs/formats.md").components(separatedBy: "\n\n")
    let table = paragraphs.first { $0.hasPrefix("| field of `\(command)`") } ?? ""
    let missing = fields.filter { !table.contains("`\($0)`") }
    #expect(fields.count > 15)
    #expect(missing.sorted() == [])
  }

  private func read(_ path: String) throws -> String {
    try String(contentsOfFile: "\(ProjectTree.root)/\(path)", encoding: .utf8)
  }
}
