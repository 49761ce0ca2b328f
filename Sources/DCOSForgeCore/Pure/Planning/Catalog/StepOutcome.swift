package import ForgeModel

package enum StepOutcome: Hashable, Sendable {
  /// The step succeeded and changed something.
  case changed(String)
  /// The step succeeded, and either was read-only or found nothing to do.
  case unchanged(String)
  case failed(ForgeError)
  /// The step was never started, because of the outcome of another step.
  case skipped(because: StepID, String)
  /// The operator interrupted the run before the step started or finished.
  case stopped
}

extension StepOutcome {
  /// This separator precedes each warning in an outcome's text, which is how journals and events
  /// store warnings.
  private static let warningSeparator = "; warning: "

  /// Returns the outcome of a step that changed nothing but produced warnings.
  package static func unchanged(_ text: String, warnings: [String]) -> StepOutcome {
    .unchanged(([text] + warnings).joined(separator: warningSeparator))
  }

  package static func changed(_ text: String, warnings: [String]) -> StepOutcome {
    .changed(([text] + warnings).joined(separator: warningSeparator))
  }

  package var warnings: [String] {
    switch self {
    case .changed(let text), .unchanged(let text):
      text.split(separator: Self.warningSeparator).dropFirst().map(String.init)
    case .failed, .skipped, .stopped: []
    }
  }
}
