import Foundation

/// Returns the thread's CPU time for `work`, in seconds, which other programs do not inflate.
func processorSeconds(_ work: () -> Void) -> Double {
  let start = threadTime()
  work()
  return threadTime() - start
}

private func threadTime() -> Double {
  let time = UnsafeMutablePointer<timespec>.allocate(capacity: 1)
  defer { unsafe time.deallocate() }
  _ = unsafe clock_gettime(CLOCK_THREAD_CPUTIME_ID, time)
  // The fields of `timespec` are read through a raw pointer because they belong to another module
  // when all tests are compiled at once.
  let parts = unsafe UnsafeRawPointer(time).assumingMemoryBound(to: Int.self)
  return unsafe Double(parts[0]) + Double(parts[1]) / 1e9
}
