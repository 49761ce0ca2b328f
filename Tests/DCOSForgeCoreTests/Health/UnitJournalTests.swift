import Testing

@testable import ForgeHealth
@testable import ForgeModel
@testable import ForgeNodeProtocol
@testable import ForgeTestBasics
@testable import ForgeTestSamples

@Suite(.limited(.cpu)) struct UnitJournalTests {
  private static let exit = "Main process exited, code=exited, status=1/FAILURE"

  /// Returns a journal with one line per second that ends at second 1000 of the node's clock.
  ///
  /// A leading `>` marks a line from systemd.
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

  @Test func loggedErrorBecomesOutdatedAfterAManualStartButNotAfterAnAutomaticRestart() {
    let manual = journal(["error", ">Starting Exhibitor..."])
    let loop = journal(["error", ">Scheduled restart job", ">Starting Exhibitor..."])
    #expect(manual.predatesStart(manual.entries[0]) && !loop.predatesStart(loop.entries[0]))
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
    #expect(journal.restarted == ["a.service"])
  }

  @Test func oldRestartIsNotReportedAsACrashLoop() {
    let old = ["error", ">Scheduled restart job", ">Started A."]
    let journal = journal(old + Array(repeating: "well", count: 200))
    #expect(journal.restarted.isEmpty)
    #expect(journal.excerpt(limit: 3).map(\.message) == ["well", "well", "Started A."])
  }
}
