import Foundation
import Testing

@testable import ForgeEvents
@testable import ForgeKeys
@testable import ForgeRedaction
@testable import ForgeTestBasics
@testable import ForgeTestSamples

/// Tests that redaction takes linear time on any input, because logs contain untrusted text.
@Suite(.limited(.cpu)) struct RedactionTimeTests {
  @Test(
    .enabled(if: TestSize.isLarge, "slow: make test-long"),
    arguments: RedactionWorstCases.all.indices)
  func redactionTimeIsLinearForWorstCaseInput(_ index: Int) throws {
    let shape = RedactionWorstCases.all[index]
    let key = try KeyPair.generate(comment: "c").privateKeyFile
    let times = Self.times(Redaction(privateKeys: [key])) { bytes in
      shape.head + String(repeating: shape.part, count: bytes / shape.part.utf8.count)
    }
    #expect(times.eightfold <= Self.limit * times.once, "\(shape.name): \(times)")
  }

  /// Each line is from another process, and ends a private key whose BEGIN line never appeared.
  @Test(.enabled(if: TestSize.isLarge, "slow: make test-long"))
  func redactionTimeIsLinearInNumberOfLoggingProcesses() {
    let times = Self.times(Redaction()) { bytes in
      (0..<(bytes / 80)).map {
        "2024-01-01T00:00:00+0000 lxzk01 app[\($0)]: -----END PRIVATE KEY-----\n"
      }.joined()
    }
    #expect(times.eightfold <= Self.limit * times.once, "\(times)")
  }

  /// Typical lines of a node's journal, one of which contains a secret.
  private static let journal = """
    2024-05-01T12:30:00+0000 lxzk01 mesos-master[2114]: I0501 12:30:00.123456  2131 http.cpp:1115] \
    HTTP GET for /master/state from 10.1.1.49:41234 with User-Agent='Go-http-client/1.1'
    2024-05-01T12:30:00+0000 lxzk01 adminrouter[901]: 10.1.1.50 - - [01/May/2024:12:30:00 +0000] \
    "GET /service/marathon/v2/apps?embed=apps.tasks HTTP/1.1" 200 5123 "-" "python-requests/2.18"
    2024-05-01T12:30:01+0000 lxzk01 exhibitor[777]: [INFO] com.netflix.exhibitor.core.activity \
    .ActivityLog State: serving [ActivityQueue-0]
    2024-05-01T12:30:01+0000 lxzk01 java[990]: [2024-05-01 12:30:01,412] INFO  Offer \
    [5f6c2a1e-7c1b-4a0d-9d7e-000000000000-O17]. Considered for launch (mesosphere.marathon.core)
    2024-05-01T12:30:02+0000 lxzk01 dockerd[650]: time="2024-05-01T12:30:02Z" level=info \
    msg="API listen on /var/run/docker.sock" module=libcontainerd namespace=moby
    2024-05-01T12:30:02+0000 lxzk01 kernel: IN=eth0 OUT= MAC=52:54:00:aa:bb:cc SRC=10.1.1.13 LEN=60
    2024-05-01T12:30:03+0000 lxzk01 bouncer[812]: authentication of user admin passed, uid=admin
    2024-05-01T12:30:03+0000 lxzk01 app[1313]: GET http://10.1.1.49/x?access_token=hunter2&y=2 200

    """

  @Test(.enabled(if: TestSize.isLarge, "slow: make test-long"))
  func redacting100MiBOfJournalTakesUnderFiveSeconds()
    throws
  {
    let key = try KeyPair.generate(comment: "c").privateKeyFile
    let redaction = Redaction(privateKeys: [key])
    let text = String(repeating: Self.journal, count: (100 << 20) / Self.journal.utf8.count)
    let seconds = processorSeconds { _ = redaction.text(text) }
    #expect(seconds < 5)
  }

  /// The allowed slowdown for eight times as much text, at 2.5 per doubling. The margin is for
  /// texts that do not fit in the CPU caches. Quadratic growth would give 64.
  private static let limit = 2.5 * 2.5 * 2.5

  /// Returns the best CPU times, in seconds, for redacting 64 KiB of text and eight times as much.
  private static func times(
    _ redaction: Redaction, _ text: (_ bytes: Int) -> String
  ) -> (once: Double, eightfold: Double) {
    let size = 1 << 16
    let once = text(size)
    let eightfold = text(8 * size)
    var best = (once: Double.infinity, eightfold: Double.infinity)
    // Other programs compete for the CPU caches, so the measurement is repeated while it exceeds
    // the limit.
    for round in 0..<12 where round < 2 || best.eightfold > limit * best.once {
      best.once = min(best.once, processorSeconds { _ = redaction.text(once) })
      best.eightfold = min(best.eightfold, processorSeconds { _ = redaction.text(eightfold) })
    }
    return best
  }
}
