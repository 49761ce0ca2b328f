import Testing

@testable import ForgeDCOS
@testable import ForgeHealth
@testable import ForgeModel
@testable import ForgePlanning
@testable import ForgeReporting
@testable import ForgeTestBasics
@testable import ForgeTestHosts

/// Tests that `explain` knows every ID that a command prints.
@Suite(.limited(.io)) struct GlossaryTests {
  private func missing<ID: CaseIterable & RawRepresentable<String>>(
    _ type: ID.Type, from section: Glossary.Section
  ) -> Set<String> {
    Set(ID.allCases.map(\.rawValue)).subtracting(section.terms.map(\.id))
      .filter { Glossary.fault($0) == nil }
  }

  @Test func glossaryExplainsEveryEnumCaseThatCommandsPrint() {
    #expect(missing(Problem.Kind.self, from: Glossary.problems) == [])
    #expect(missing(Problem.Resolution.self, from: Glossary.resolutions) == [])
    #expect(missing(FaultCode.self, from: Glossary.codes) == [])
    #expect(missing(HealthComponent.self, from: Glossary.components) == [])
    #expect(missing(StepKind.self, from: Glossary.steps) == [])
    #expect(missing(Stage.self, from: Glossary.stages) == [])
    #expect(missing(Loss.Kind.self, from: Glossary.losses) == [])
    #expect(missing(ExternalAction.self, from: Glossary.actions) == [])
    #expect(missing(Workstation.Program.self, from: Glossary.doctor) == [])
    #expect(missing(HostCheck.Kind.self, from: Glossary.doctor) == [])
  }

  @Test(arguments: [
    (#"(?:Finding\(\s*id: |DoctorCheck\(\s*)"([a-z-]+)""#, ".swift"),
    (#""(?!ssh-[dr]s)([a-z]{2,}(?:-[a-z]+)+)""#, "Configuration/"),
    (#"(?:finding\(\s*|id: )"([a-z-]+)""#, "Genconf/"),
  ])
  func glossaryExplainsTheIDOfEveryErrorWarningAndDoctorCheck(_ pattern: String, _ part: String)
    throws
  {
    let ids = try SourceText.matches(of: pattern, in: part)
    #expect(ids.count > 20)
    #expect(ids.subtracting(Glossary.ids) == [])
  }

  @Test func errorAndWarningTablesInConfigurationReferenceAreUpToDate() throws {
    var lines = ["| Severity | IDs |", "|---|---|"]
    for (severity, section) in [("error", Glossary.errors), ("warning", Glossary.warnings)] {
      let ids: [String] = section.terms.map { "`\($0.id)`" }
      lines.append("| \(severity) | \(ids.joined(separator: ", ")) |")
    }
    try GeneratedPage.expect(
      lines.joined(separator: "\n"), is: "findings", of: "docs/reference/configuration.md")
  }

  @Test(arguments: [
    ("machine-stopped", "machine-off: "), ("pool", "pool (step): "),
    ("zookeeper-hangs", "-- sudo systemctl restart"),
  ])
  func explainPrintsTheEntryForAnID(_ id: String, _ expected: String) async throws {
    try await Executable.inDirectory { tool in
      let output = try await tool.run("explain", id).standardOutput
      #expect(output.contains(expected))
    }
  }
}
