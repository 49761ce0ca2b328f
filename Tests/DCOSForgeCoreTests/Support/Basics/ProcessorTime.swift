import Foundation

/// The processor's time of this thread for some work, in seconds: other programs do not lengthen
/// it.
func processorSeconds(_ work: () -> Void) -> Double {
  let start = threadTime()
  work()
  return threadTime() - start
}

private func threadTime() -> Double {
  let time = UnsafeMutablePointer<timespec>.allocate(capacity: 1)
  defer { unsafe time.deallocate() }
  _ = unsafe clock_gettime(CLOCK_THREAD_CPUTIME_ID, time)
  // Its members belong to another module when all tests are compiled at once.
  let parts = unsafe UnsafeRawPointer(time).assumingMemoryBound(to: Int.self)
  return unsafe Double(parts[0]) + Double(parts[1]) / 1e9
}
