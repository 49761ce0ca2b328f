import Testing

/// A source code convention that the compiler does not enforce.
struct TidyRule: Sendable, CustomTestStringConvertible {
  let name: String
  let findings: @Sendable (Repository) -> [TidyFinding]

  var testDescription: String { name }

  static let all: [TidyRule] = [
    TidyRule(name: "a C library has one importer", findings: LibraryRule.findings),
    TidyRule(name: "clocks and tasks come from the context") {
      ForbiddenCode.clocksAndTasks.findings(in: $0)
    },
    TidyRule(name: "the directories below the ports are pure") {
      ForbiddenCode.impure.findings(in: $0)
    },
    TidyRule(name: "all output leaves through the console") {
      ForbiddenCode.output.findings(in: $0)
    },
    TidyRule(name: "one writer stores the metadata") { ForbiddenCode.metadata.findings(in: $0) },
    TidyRule(name: "destructive calls go through the loss gate") {
      ForbiddenCode.destructive.findings(in: $0)
    },
    TidyRule(
      name: "refusals have remedies, which say what they erase", findings: RemedyRule.findings),
    TidyRule(name: "advice says what it destroys", findings: AdviceRule.findings),
    TidyRule(name: "programs start with a chosen environment") {
      ForbiddenCode.programs.findings(in: $0)
    },
    TidyRule(name: "errors are told apart by their codes") {
      ForbiddenCode.errorTexts.findings(in: $0)
    },
    TidyRule(name: "nothing is forced") { ForbiddenCode.forced.findings(in: $0) },
    TidyRule(name: "every declaration is used", findings: UnusedRule.findings),
    TidyRule(name: "every link leads somewhere", findings: LinkRule.findings),
  ]
}
