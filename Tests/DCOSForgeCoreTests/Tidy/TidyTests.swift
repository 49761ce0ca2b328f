import Testing

/// The rules of the house that the compiler does not hold, read from the sources themselves.
@Suite struct TidyTests {
  @Test(arguments: TidyRule.all)
  func theRepositoryKeeps(_ rule: TidyRule) throws {
    let findings = rule.findings(try Repository.here.get())
    guard !findings.isEmpty else { return }
    Issue.record("\(findings.map(\.description).joined(separator: "\n"))")
  }

  @Test func theFilesAreFound() throws {
    let repository = try Repository.here.get()
    #expect(repository.swift(under: "Sources").count > 200)
    #expect(repository.swift(under: "Tests").contains { $0.path.hasSuffix("TidyTests.swift") })
    #expect(!repository.swift(under: "Tests/IntegrationTests").isEmpty)
    #expect(repository.files.contains { $0.path == "docs/architecture.md" })
  }

  /// A directory that is moved or renamed would otherwise lose its guard unnoticed.
  @Test func purityRuleCoversThePlanner() throws {
    let files = try Repository.here.get().swift(under: ForbiddenCode.pureDirectory)
    #expect(files.contains { $0.directory == "Planning" })
  }
}
