import Testing

/// Files that test a rule, which must report `found` for `planted` and nothing for `clean`.
struct TidySample: Sendable, CustomTestStringConvertible {
  let rule: String
  let planted: [String: String]
  let found: [String]
  let clean: [String: String]

  var testDescription: String { rule }
}

@Suite struct TidyRuleTests {
  private func findings(_ rule: String, _ texts: [String: String]) throws -> [String] {
    let rule = try #require(TidyRule.all.first { $0.name == rule })
    return rule.findings(Repository(texts)).filter { texts[$0.path] != nil }.map(\.description)
  }

  @Test(arguments: TidySample.all)
  func everyLintRuleReportsItsSampleViolationsAndAcceptsItsCleanSamples(
    _ sample: TidySample
  ) throws {
    #expect(try findings(sample.rule, sample.planted).sorted() == sample.found.sorted())
    #expect(try findings(sample.rule, sample.clean).isEmpty)
  }

  @Test func everyLintRuleHasASampleThatViolatesIt() {
    #expect(Set(TidyRule.all.map(\.name)) == Set(TidySample.all.map(\.rule)))
    #expect(TidySample.all.allSatisfy { !$0.found.isEmpty })
  }

  @Test func forbiddenCodeRuleReportsAnExemptionForCodeThatTheFileDoesNotContain() {
    let rule = ForbiddenCode(
      code: ["usleep", "Date()"], covers: { _ in true },
      exceptions: [.init("A.swift", "usleep", "Date()", because: "reason")])
    #expect(
      rule.findings(in: Repository(["A.swift": "usleep(1)"])).map(\.description)
        == ["A.swift:1: no Date() to excuse: reason"])
  }

  @Test func unusedDeclarationRuleReportsAnExemptionForADeclarationThatIsUsed() {
    let found = UnusedRule.findings(
      Repository(["Sources/A.swift": "let validate = 1\n_ = validate"]))
    #expect(found.contains { $0.message.hasPrefix("validate needs no exception") })
  }
}
