import Testing

@testable import ForgePlanning
@testable import ForgeTestBasics

@Suite(.limited(.cpu)) struct StepPageTests {
  @Test func stepReferenceMatchesTheCatalog() throws {
    let head = """
      # Steps

      <!-- Generated from StepCatalog; DCOSFORGE_RECORD=1 make test regenerates this page. -->

      What holds after each step of a run, by stage, as printed by `dcosforge explain STEP`. The
      commands that may run the step are in parentheses.

      """
    let stages = Stage.allCases.map { stage in
      "\n## \(stage.rawValue)\n\n"
        + StepCatalog.rows.filter { $0.stage == stage }
        .map { "- `\($0.kind.rawValue)`: \($0.explanation)\n" }.joined()
    }
    try GeneratedPage.expect(head + stages.joined(), is: "docs/reference/steps.md")
  }
}
