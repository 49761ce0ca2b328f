import Foundation
import Testing

@testable import ForgeKeys
@testable import ForgeModel
@testable import ForgeNodeProtocol
@testable import ForgePorts
@testable import ForgeSSH
@testable import ForgeSupport
@testable import ForgeTestHosts
@testable import ForgeTestSamples
@testable import ForgeTestSandboxes
@testable import ForgeWorld

extension SSHServerTests {
  @Suite(.serialized) struct HostileNodeTests: ConnectionLossTestSupport {
    private func answer(
      _ node: HostileNode, to task: any NodeTask
    ) async throws -> Result<CommandResult, ForgeError> {
      let connection = try await node.server.open()
      do throws(ForgeError) {
        return .success(try await connection.run(task, timeout: .seconds(120)))
      } catch {
        return .failure(error)
      }
    }

    @Test(arguments: HostileResponse.allCases.filter(\.isFlood))
    func commandWithExcessiveOutputIsAbortedAtItsOutputLimit(_ answer: HostileResponse) async throws
    {
      let node = try await HostileNode(answer.script)
      for task in [ClockRequest(), LogRequest(units: ["u"])] as [any NodeTask] {
        let result = try await self.answer(node, to: task)
        guard case .failure(let error) = result else {
          Issue.record("\(answer) was taken by \(task.kind)")
          continue
        }
        #expect(error.category == .step && error.subject == "lxzk01", "\(error)")
        #expect(error.summary.contains("more than \(task.outputLimit >> 10) KiB"), "\(error)")
        #expect(error.observed.contains("discarded the remaining output"), "\(error)")
      }
    }

    @Test func malformedCommandOutputFromANodeCausesAParseErrorOrALostConnection() async throws {
      for answer in HostileResponse.allCases where !answer.isFlood && answer != .silence {
        let node = try await HostileNode(answer.script)
        switch try await self.answer(node, to: ClockRequest()) {
        case .success(let result):
          #expect(throws: ForgeError.self, "\(answer)") {
            try ClockRecord(result, on: Samples.name("lxzk01"))
          }
        case .failure(let error):
          #expect([.noEnd, .oddStatus].contains(answer), "\(answer): \(error)")
          expectLost(error)
        }
      }
    }

    @Test func commandOnSilentNodeTimesOut() async throws {
      let node = try await HostileNode(HostileResponse.silence.script)
      let connection = try await node.server.open()
      let error = await #expect(throws: ForgeError.self) {
        try await connection.run(ClockRequest(), timeout: .seconds(2))
      }
      #expect(error?.category == .timeout)
    }

    /// libssh2 buffers unread packets, for a channel as much as its window allows.
    @Test func connectionFailsWhenUnreadPacketsExceedMemoryLimit() async throws {
      let node = try await HostileNode(HostileResponse.endless.script)
      var settings = SSHSettings()
      settings.memoryLimit = 1 << 20
      let connection = try await node.server.open(settings)
      let error = await #expect(throws: ForgeError.self) {
        try await connection.stream(.shell("x"), timeout: .seconds(120)) { _ in
          try? await Task.sleep(for: .milliseconds(300))
        }
      }
      expectLost(error)
      #expect(
        error?.observed.contains("unsolicited data: limit 1 MiB") == true, "\(error as Any)")
    }

    private func download(_ answer: String) async throws -> (ForgeError?, Int) {
      let node = try await HostileNode(answer)
      let connection = try await node.server.open()
      let count = Locked(0)
      let error = await #expect(throws: ForgeError.self) {
        _ = try await connection.download("/x", timeout: .seconds(120)) { _, piece in
          count.withLock { $0 += piece.count }
        }
      }
      return (error, count.withLock { $0 })
    }

    @Test func downloadComparesTheChecksumThatFollowsTheContent() async throws {
      let sum = SHA256Sum(hashing: Array("abc".utf8))
      for content in ["abd\(sum)", "ab\(sum)", "abc"] {
        let (error, _) = try await download("echo '3 644'; printf \(content); mark 0")
        #expect(error?.observed == "the file changed while being read", "\(content)")
      }
    }

    @Test func downloadFailsWhenNodeExceedsOrOmitsAnnouncedSize() async throws {
      let (long, came) = try await download("echo '100000 644'; yes")
      #expect(came <= 100_000)
      #expect(long?.observed == "the node sent more than the announced 100000 bytes")
      let (unsized, some) = try await download("echo '0 644'; yes")
      #expect(some <= 16 << 20)
      #expect(unsized?.observed.contains("reports no size and is larger than 16 MiB") == true)
      for answer in ["yes 0123456789abcdef", "echo 'x 644'; yes", "yes | tr -d '\\n'"] {
        let (headless, none) = try await download(answer)
        #expect(none == 0)
        #expect(headless?.observed == "the node did not send the file's size and mode", "\(answer)")
      }
    }
  }
}
