internal import Synchronization

/// A request to stop the run, raised by the first Ctrl-C and checked before each step and poll
/// attempt. A second Ctrl-C cancels the run's task.
package final class StopSignal: Sendable {
  private let raised = Atomic<Bool>(false)
  private let other: StopSignal?

  package init(alsoRaisedBy other: StopSignal? = nil) { self.other = other }

  package var isRaised: Bool { raised.load(ordering: .acquiring) || other?.isRaised == true }

  package func raise() { raised.store(true, ordering: .releasing) }
}
