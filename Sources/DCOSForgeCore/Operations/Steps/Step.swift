import ForgeModel
import ForgePlanning
import ForgeSupport

/// One kind of step; its stored properties are its inputs and outputs.
///
/// A step may be killed at any point and run again, so every step is idempotent. Its order,
/// timeout and retry policy are in its row of `StepCatalog`.
protocol Step: Sendable {
  func run(_ context: StepContext) async throws(ForgeError) -> StepOutcome
}

/// A value that one step produces for later steps of the same run.
struct StepOutput<Value: Sendable>: Sendable {
  let name: StepValue
  private let stored: Locked<Value?>

  /// `observed` is the value that planning found, for runs that skip the producing step.
  init(_ name: StepValue, observed: Value? = nil) {
    self.name = name
    stored = Locked(observed)
  }

  func set(_ value: Value) { stored.withLock { $0 = value } }

  /// The read-only side, for the consuming steps.
  var input: StepInput<Value> { StepInput(name: name, stored: stored) }
}

/// The ``StepOutput`` of an earlier step.
struct StepInput<Value: Sendable>: Sendable {
  let name: StepValue
  fileprivate let stored: Locked<Value?>

  func get() throws(ForgeError) -> Value {
    guard let value = stored.withLock({ $0 }) else {
      throw ForgeError(
        .internalFault, "needed before the step that produces it has run", on: name.rawValue,
        disposition: .final)
    }
    return value
  }
}
