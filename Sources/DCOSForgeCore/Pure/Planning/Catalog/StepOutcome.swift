package import ForgeModel

/// How a step ended.
package enum StepOutcome: Hashable, Sendable {
  /// It changed something.
  case changed(String)
  /// It found nothing to do, or only looked.
  case unchanged(String)
  case failed(ForgeError)
  /// It was not begun because of another step.
  case skipped(because: StepID, String)
  /// It was not begun, or cut short, because the operator stopped the run.
  case stopped
}

extension StepOutcome {
  /// What sets a warning off in the text of an outcome, as journals and events keep it.
  private static let warningMark = "; warning: "

  /// The outcome of a step that only looked, and has these warnings.
  package static func unchanged(_ text: String, warnings: [String]) -> StepOutcome {
    .unchanged(([text] + warnings).joined(separator: warningMark))
  }

  package static func changed(_ text: String, warnings: [String]) -> StepOutcome {
    .changed(([text] + warnings).joined(separator: warningMark))
  }

  /// What the step warned of.
  package var warnings: [String] {
    switch self {
    case .changed(let text), .unchanged(let text):
      text.split(separator: Self.warningMark).dropFirst().map(String.init)
    case .failed, .skipped, .stopped: []
    }
  }
}
