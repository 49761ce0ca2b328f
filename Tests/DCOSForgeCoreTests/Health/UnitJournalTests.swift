import Testing

@testable import ForgeHealth
@testable import ForgeModel
@testable import ForgeNodeProtocol
@testable import ForgeTestBasics
@testable import ForgeTestSamples

@Suite(.limited(.cpu)) struct UnitJournalTests {
  private static let exit = "Main process exited, code=exited, status=1/FAILURE"

  /// Returns a journal with one line per second that ends at second 1000 of the node's clock. A
  /// leading `>` marks a line from systemd.
  private func journal(_ lines: [String]) -> UnitJournal {
    let entries = lines.enumerated().map { index, line in
      LogEntry(
        node: Samples.name("lxb001"), microseconds: Int64(1000 - lines.count + index) * 1_000_000,
        unit: "a.service", pid: line.hasPrefix(">") ? 1 : 77,
        message: String(line.trimmingPrefix(">")))
    }
    return UnitJournal(entries, now: 1000)
  }

  @Test(arguments: [
    "ERROR ActivityLog  ZooKeeper Server: Using config: /var/lib/dcos/exhibitor/conf/zoo.cfg",
    "[myid:1] INFO  [ProcessThread] - Got user-level KeeperException when processing sessionid",
  ])
  func journalExcerptForAFailedUnitSkipsRoutineLinesThatLookLikeErrors(line: String) {
    let excerpt = journal(["java.io.IOException: x", line]).excerpt(limit: 1)
    #expect(excerpt.map(\.message) == ["java.io.IOException: x"])
  }

  private static let failedStart = [">Starting A...", ">Started A.", "error", ">" + exit]

  @Test(arguments: [">Starting A...", ">Started A."])
  func aStartByHandOrAtBootOutdatesEarlierErrors(start: String) {
    let journal = journal(Self.failedStart + [start, "well"])
    #expect(!journal.hasFailed && !journal.entries.contains { $0.message == "error" })
  }

  @Test(arguments: ["Scheduled restart job", "holdoff time over, scheduling restart."], [1, 20])
  func aFailureCountsUntilTheRestartHasOutlivedIt(restart: String, seconds: Int) {
    let well = Array(repeating: "well", count: seconds)
    let journal = journal(Self.failedStart + [">" + restart, ">Stopped A.", ">Started A."] + well)
    #expect(journal.hasFailed == (seconds == 1) && journal.isFirstFailure == (seconds == 1))
    #expect(journal.entries.contains { $0.message == "error" } == (seconds == 1))
  }

  @Test func aSilentFailureIsNotExplainedByTheProcessBeforeIt() {
    let stop = [">Stopping A...", ">" + Self.exit, ">Failed with result 'signal'.", ">Stopped A."]
    let start = [
      ">Starting A...", "1 received, 0% packet loss", "rtt min/avg", ">Control process exited",
      ">Failed with result 'exit-code'.",
    ]
    let journal = journal([">Started A.", "ZooKeeper error"] + stop + start)
    #expect(journal.hasFailed && !journal.excerpt(limit: 8).contains { $0.message.contains("Zoo") })
    #expect(journal.wasWaiting(silently: true) && !journal.wasWaiting(silently: false))
    #expect(!self.journal([">Started A."] + stop).hasFailed)
  }

  @Test func anErrorThatAUnitSurvivedIsNotWhatEndedIt() {
    let run = [">Started A.", "No space left on device"] + Array(repeating: "well", count: 200)
    let journal = journal(run + [">Main process exited, code=killed, status=9/KILL"])
    #expect(journal.hasRunLong && !journal.entries.contains { $0.message.contains("No space") })
  }

  @Test func aJournalThatIsCutOffDoesNotShowAFirstFailure() {
    let journal = journal(["bootstrapping", ">Started A.", "error", ">" + Self.exit])
    #expect(journal.hasFailed && !journal.isFirstFailure)
  }

  @Test func aStartThatSystemdRefusesKeepsTheErrorBeforeIt() {
    let refusal = [
      ">Scheduled restart job", ">Stopped A.", ">Start request repeated too quickly.",
      ">Failed with result 'exit-code'.", ">Failed to start A.",
    ]
    #expect(journal(Self.failedStart + refusal).excerpt(limit: 8).first?.message == "error")
  }

  @Test func aLineThatIsStoredJustBeforeItsStartBelongsToIt() {
    let entries = [(77, "error"), (1, "Starting A..."), (1, "Failed to start A.")].enumerated().map
    {
      LogEntry(
        node: Samples.name("lxb001"), microseconds: Int64($0 * 300), unit: "a.socket", pid: $1.0,
        message: $1.1)
    }
    #expect(UnitJournal(entries, now: 9).excerpt(limit: 8).first?.message == "error")
  }

  @Test func whatAUnitSaidWhileItWaitedIsOutdatedOnceItHasStarted() {
    let journal = journal([">Starting A...", "ZooKeeper not running", ">Started A.", "well"])
    #expect(journal.entries.map(\.message) == ["Started A.", "well"])
  }

  @Test(arguments: [
    ["E0101 EXIT with status 1: no way", "If recovery failed, remove the link"],
    ["F0101 00:00:00 Check failed: x", "*** Check failure stack trace: ***"],
    ["KeyError: 'x'"], ["just a last word"],
  ])
  func excerptShowsTheProgramsLastErrorFollowedBySystemdsExitLine(lines: [String]) {
    let leftovers = (1...20).map {
      ">Unit process \($0) (sleep) remains running after unit stopped."
    }
    let restart = [">Scheduled restart job, restart counter is at 7.", ">Started A.", "I0101 up"]
    let journal = journal(lines + [">" + Self.exit] + leftovers + restart)
    #expect(journal.excerpt(limit: 8).map(\.message) == lines + [Self.exit])
    #expect(journal.hasFailed)
  }

  @Test func oldRestartIsNotReportedAsACrashLoop() {
    let old = ["error", ">Scheduled restart job", ">Started A."]
    let journal = journal(old + Array(repeating: "well", count: 200))
    #expect(!journal.hasFailed)
    #expect(journal.excerpt(limit: 3).map(\.message) == ["well", "well", "Started A."])
  }
}
