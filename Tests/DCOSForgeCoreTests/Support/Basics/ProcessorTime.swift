import Foundation

/// Returns the CPU time, in seconds, that the current thread spends on `work`. Unlike wall-clock
/// time, CPU time does not grow when other programs are running.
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
