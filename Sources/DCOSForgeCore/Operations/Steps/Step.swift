import ForgeModel
import ForgePlanning
import ForgeSupport

/// Implements one kind of step, whose stored properties are its inputs and outputs. Every step must
/// be idempotent, because it may be killed at any point and run again. Its order, timeout and retry
/// policy are defined in its row of `StepCatalog`.
protocol Step: Sendable {
  func run(_ context: StepContext) async throws(ForgeError) -> StepOutcome
}

/// Passes a value from the step that produces it to later steps of the same run.
struct StepOutput<Value: Sendable>: Sendable {
  let name: StepValue
  private let stored: Locked<Value?>

  /// Creates the holder for a value that one step passes to later steps. `observed` is the value
  /// that planning found, which is used if the run skips the producing step.
  init(_ name: StepValue, observed: Value? = nil) {
    self.name = name
    stored = Locked(observed)
  }

  func set(_ value: Value) { stored.withLock { $0 = value } }

  /// Returns a read-only view of the value for the steps that consume it.
  var input: StepInput<Value> { StepInput(name: name, stored: stored) }
}

/// Reads the ``StepOutput`` of an earlier step.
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
