import ForgeSupport
import Foundation
import Testing

@testable import ForgeEngine
@testable import ForgeFiles
@testable import ForgeModel
@testable import ForgePorts
@testable import ForgeTestBasics

/// Tests of the kernel file lock on a state directory.
@Suite(.limited(.io)) struct ClusterLockTests {
  private let clock = ContinuousSystemClock()
  private let holder = LockHolder(
    user: "alice", host: "desk", pid: 4711, command: "up", since: 1_772_442_764_125)

  private func inDirectory(_ body: (StateDirectory) async throws -> Void) async throws {
    let root = FileManager.default.temporaryDirectory.path + "/dcosforge-lock-\(UUID())"
    defer { try? FileManager.default.removeItem(atPath: root) }
    try await body(try StateDirectory(root: root, cluster: "lab"))
  }

  private func lock(_ directory: StateDirectory) async throws(ForgeError) -> ClusterLock {
    try await ClusterLock(directory, holder: holder, until: clock.now, clock: clock)
  }

  @Test func secondRunIsRefusedAndToldWhoHoldsTheLock() async throws {
    try await inDirectory { directory in
      let held = try await lock(directory)
      do {
        try await lock(directory).release()
        Issue.record("two runs have the lock")
      } catch {
        let error = try #require(error as? ForgeError)
        #expect(error.category == .locked && error.subject == directory.path)
        #expect(error.observed == "alice@desk, pid 4711, up since 2026-03-02T09:12:44.125Z")
      }
      held.release()
      try await lock(directory).release()
    }
  }

  @Test(.timeLimit(.minutes(5))) func runWithALockTimeoutWaitsUntilTheLockIsReleased() async throws
  {
    try await inDirectory { directory in
      let held = try await lock(directory)
      let counting = CountingClock()
      async let second: Int = {
        let deadline = counting.now.advanced(by: .seconds(3600))
        try await ClusterLock(directory, holder: holder, until: deadline, clock: counting).release()
        return counting.sleepCount
      }()
      _ = await eventually { counting.sleepCount > 0 }
      held.release()
      #expect(try await second > 0)
    }
  }

  /// A lock's origin is a digest of the boot ID and the lock file's device and inode. It is unique
  /// only among lock files that exist at the same time. A deleted lock file may share its origin
  /// with a later one, but nobody holds its lock.
  @Test func lockIdentityIsStablePerStateDirectoryAndDiffersBetweenDirectories() async throws {
    try await inDirectory { one in
      try await inDirectory { other in
        var origins: [String] = []
        for directory in [one, other, one, other] {
          let lock = try await lock(directory)
          origins.append(lock.origin)
          lock.release()
        }
        #expect(origins[0] == origins[2] && origins[1] == origins[3])
        #expect(origins[0] != origins[1])
      }
    }
  }

  /// The description comes from a file or a hypervisor that others can write to.
  @Test func holderDescriptionContainsNoTerminalControlCharacters() {
    var hostile = holder
    hostile.user = "\u{1B}[2Jroot\n"
    #expect(!hostile.description.contains { $0 == "\u{1B}" || $0.isNewline })
    let own = LockHolder.current("up", clock: clock)
    #expect(own.pid == getpid() && !own.user.isEmpty && !own.host.isEmpty)
  }
}

private struct CountingClock: ForgeClock {
  let base = ContinuousSystemClock()
  let sleeps = Locked(0)

  var sleepCount: Int { sleeps.withLock { $0 } }
  var now: Moment { base.now }
  var wallMilliseconds: Int64 { base.wallMilliseconds }

  func sleep(until moment: Moment) async throws {
    sleeps.withLock { $0 += 1 }
    try await base.sleep(until: moment)
  }
}
