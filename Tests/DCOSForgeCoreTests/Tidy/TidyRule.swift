import Testing

/// A rule of the source that the compiler does not hold.
struct TidyRule: Sendable, CustomTestStringConvertible {
  let name: String
  let findings: @Sendable (Repository) -> [TidyFinding]

  var testDescription: String { name }

  static let all: [TidyRule] = [
    TidyRule(name: "lines have at most 100 columns", findings: LengthRules.columns),
    TidyRule(name: "functions have at most 70 lines", findings: LengthRules.functions),
    TidyRule(name: "a module uses only modules listed before it", findings: ModuleRules.order),
    TidyRule(name: "a module imports exactly what it names", findings: ModuleRules.imports),
    TidyRule(
      name: "every directory of the core and its tests is a module",
      findings: ModuleRules.directories),
    TidyRule(name: "docs/architecture.md lists the modules", findings: ModuleRules.page),
    TidyRule(name: "a C library has one importer", findings: ModuleRules.cLibraries),
    TidyRule(name: "clocks and tasks come from the context") {
      ForbiddenCode.clocksAndTasks.findings(in: $0)
    },
    TidyRule(name: "the modules below the ports are pure") {
      ForbiddenCode.impure.findings(in: $0)
    },
    TidyRule(name: "all output leaves through the console") {
      ForbiddenCode.output.findings(in: $0)
    },
    TidyRule(name: "destructive calls go through the loss gate") {
      ForbiddenCode.destructive.findings(in: $0)
    },
    TidyRule(name: "refusals have moves, which say what they erase", findings: MoveRule.findings),
    TidyRule(name: "nothing is forced") { ForbiddenCode.forced.findings(in: $0) },
    TidyRule(name: "nothing is left open", findings: ForbiddenText.leftOpen),
    TidyRule(name: "every declaration is used", findings: UnusedRule.findings),
    TidyRule(name: "every page is linked", findings: PageRules.reachable),
    TidyRule(name: "every link leads somewhere", findings: PageRules.links),
    TidyRule(name: "the product does not know the lab", findings: ForbiddenText.lab),
    TidyRule(name: "the project stands by itself", findings: ForbiddenText.workplace),
    TidyRule(name: "every test asserts", findings: AssertionRule.findings),
  ]
}
