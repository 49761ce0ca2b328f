import ForgeClusterAccess
import ForgeModel
import ForgePlanning

struct WorkloadsStep: Step {
  func run(_ context: StepContext) async throws(ForgeError) -> StepOutcome {
    let comeback = context.drains.comeback
    let warnings = try await comeback.wait(until: context.deadline, onChange: context.progress)
    let short = comeback.short?.count ?? 0
    return .unchanged(
      !warnings.isEmpty ? "not checked" : short == 0 ? "all are back" : "all but \(short) are back",
      warnings: warnings)
  }
}
