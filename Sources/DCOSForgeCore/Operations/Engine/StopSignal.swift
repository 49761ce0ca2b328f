internal import Synchronization

/// Signals that the operator has asked to stop the run. The first Ctrl-C raises the signal. The
/// engine checks it before starting a step, and every poll checks it between attempts. A second
/// Ctrl-C cancels the run's task.
package final class StopSignal: Sendable {
  private let raised = Atomic<Bool>(false)

  package init() {}

  package var isRaised: Bool { raised.load(ordering: .acquiring) }

  package func raise() { raised.store(true, ordering: .releasing) }
}
