package import ForgeModel

package enum StepOutcome: Hashable, Sendable {
  case changed(String)
  /// A success of a step that is read-only or found nothing to do.
  case unchanged(String)
  case failed(ForgeError)
  /// A step that never started, because of another step's outcome.
  case skipped(because: StepID, String)
  /// An interruption of the run before the step started or finished.
  case stopped
}

extension StepOutcome {
  /// The text before each warning in an outcome, which is how journals and events store warnings.
  private static let warningSeparator = "; warning: "

  package static func unchanged(_ text: String, warnings: [String]) -> StepOutcome {
    .unchanged(([text] + warnings).joined(separator: warningSeparator))
  }

  package static func changed(_ text: String, warnings: [String]) -> StepOutcome {
    .changed(([text] + warnings).joined(separator: warningSeparator))
  }

  /// What the step has changed, without its warnings, or nil if it has changed nothing.
  package var change: String? {
    guard case .changed(let text) = self else { return nil }
    return text.split(separator: Self.warningSeparator).first.map(String.init)
  }

  package var warnings: [String] {
    switch self {
    case .changed(let text), .unchanged(let text):
      text.split(separator: Self.warningSeparator).dropFirst().map(String.init)
    case .failed, .skipped, .stopped: []
    }
  }
}
