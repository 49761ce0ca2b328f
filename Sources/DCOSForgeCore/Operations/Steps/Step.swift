import ForgeModel
import ForgePlanning
import ForgeSupport

/// One kind of step, whose stored properties are its inputs and outputs. It must be idempotent,
/// because it may be killed at any point and run again. `StepCatalog` defines its order, timeout
/// and retry policy.
protocol Step: Sendable {
  func run(_ context: StepContext) async throws(ForgeError) -> StepOutcome
}

/// A value that a step passes to later steps of the same run.
struct StepOutput<Value: Sendable>: Sendable {
  let name: StepValue
  private let stored: Locked<Value?>

  /// Creates an output. `observed`, from planning, is the value if the producing step is skipped.
  init(_ name: StepValue, observed: Value? = nil) {
    self.name = name
    stored = Locked(observed)
  }

  func set(_ value: Value) { stored.withLock { $0 = value } }

  var input: StepInput<Value> { StepInput(name: name, stored: stored) }
}

/// A read-only view of an earlier step's ``StepOutput``.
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
