import Dispatch

/// An executor with its own dispatch queue. libvirt's calls block, and on the cooperative thread
/// pool a few of them would stall every other task.
final class QueueExecutor: SerialExecutor {
  private let queue = DispatchQueue(label: "dcosforge.libvirt")

  func enqueue(_ job: consuming ExecutorJob) {
    let job = UnownedJob(job)
    queue.async {
      unsafe job.runSynchronously(on: self.asUnownedSerialExecutor())
    }
  }
}
