internal import Synchronization

/// A request to stop the run, raised by the first Ctrl-C and checked before each step and poll
/// attempt. A second Ctrl-C cancels the run's task.
package final class StopSignal: Sendable {
  private let raised = Atomic<Bool>(false)

  package init() {}

  package var isRaised: Bool { raised.load(ordering: .acquiring) }

  package func raise() { raised.store(true, ordering: .releasing) }
}
