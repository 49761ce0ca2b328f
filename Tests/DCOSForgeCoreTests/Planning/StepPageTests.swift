import Testing

@testable import ForgePlanning
@testable import ForgeTestBasics

@Suite(.limited(.cpu)) struct StepPageTests {
  @Test func stepTableInArchitectureDocMatchesTheStepsDefinedInCode() throws {
    let rows: [String] = Stage.allCases.map { stage in
      let steps: [String] = StepCatalog.rows.filter { $0.stage == stage }.map { $0.kind.rawValue }
      return "| \(stage.rawValue) | \(steps.joined(separator: ", ")) |"
    }
    let head = "| stage | steps |\n|---|---|\n"
    try GeneratedPage.expect(
      head + rows.joined(separator: "\n"), is: "steps", of: "docs/architecture.md")
  }
}
