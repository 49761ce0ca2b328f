import Foundation
import SystemPackage
import Testing

@testable import ForgeEvents
@testable import ForgeModel
@testable import ForgePlanning
@testable import ForgeTestBasics
@testable import ForgeTestHosts

@Suite(.limited(.cpu)) struct JournalTests {
  private let event = Event(
    elapsed: .zero, wallMilliseconds: 0, kind: .interrupted(again: false))

  @Test func appendingToTheRunJournalStartsANewLineIfTheFileEndsInAPartialLine() throws {
    let scratch = try Scratch()
    let path = scratch.file("journal")
    try Data("{\"torn".utf8).write(to: URL(filePath: path))
    let journal = try Journal(path: path)
    journal.append(event)
    journal.append(event)
    let lines = try String(contentsOfFile: path, encoding: .utf8).split(separator: "\n")
    #expect(lines.count == 3 && lines[0] == "{\"torn" && lines[1] == lines[2])
    #expect(journal.fault == nil)
  }

  /// `/dev/null` accepts writes but cannot be synced, so an error shows an attempt to sync.
  @Test func runJournalSyncsEveryRecordToDiskExceptProgressEvents() throws {
    let journal = Journal(
      try unsafe FileDescriptor.open("/dev/null", .writeOnly), path: "journal")
    let progress = Event.Kind.stepProgress(StepID(.quorum), detail: "1 good round")
    journal.append(Event(elapsed: .zero, wallMilliseconds: 0, kind: progress))
    #expect(journal.fault == nil)
    journal.append(event)
    #expect(journal.fault?.observed.contains("Invalid argument") == true)
  }
}
