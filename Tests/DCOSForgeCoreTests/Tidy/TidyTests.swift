import Testing

/// Tests of the repository against the conventions that the compiler does not enforce.
@Suite struct TidyTests {
  @Test(arguments: TidyRule.all)
  func repositoryFollowsEachSourceCodeConvention(_ rule: TidyRule) throws {
    let findings = rule.findings(try Repository.here.get())
    guard !findings.isEmpty else { return }
    Issue.record("\(findings.map(\.description).joined(separator: "\n"))")
  }

  @Test func scanForConventionViolationsIncludesSourcesTestsAndDocs() throws {
    let repository = try Repository.here.get()
    #expect(repository.swift(under: "Sources").count > 200)
    #expect(repository.swift(under: "Tests").contains { $0.path.hasSuffix("TidyTests.swift") })
    #expect(!repository.swift(under: "Tests/IntegrationTests").isEmpty)
    #expect(repository.files.contains { $0.path == "docs/architecture.md" })
  }

  /// Moving the planning directory would otherwise silently exempt its files from the rule.
  @Test func ruleAgainstSideEffectsCoversPlanningDirectory() throws {
    let files = try Repository.here.get().swift(under: ForbiddenCode.pureDirectory)
    #expect(files.contains { $0.directory == "Planning" })
  }
}
