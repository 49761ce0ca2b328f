import Foundation
import Testing

@testable import ForgeDCOS
@testable import ForgeEngine
@testable import ForgeEvents
@testable import ForgeHealth
@testable import ForgeModel
@testable import ForgePlanning
@testable import ForgeReporting
@testable import ForgeTestBasics
@testable import ForgeTestSamples
@testable import ForgeTestSimulated
@testable import ForgeWorld

extension KnownFaultTests {
  /// Returns the rows of `messages.tsv`: a known fault's ID, the message's origin, and the message.
  static func messages() throws -> [[String]] {
    let file = URL(filePath: #filePath).deletingLastPathComponent().appending(path: "messages.tsv")
    return try String(contentsOf: file, encoding: .utf8).split(separator: "\n")
      .filter { !$0.hasPrefix("#") }.map { $0.split(separator: "\t").map(String.init) }
  }

  @Test func messagesOfExternalProgramsMatchTheExpectedKnownFault() throws {
    for row in try Self.messages() {
      let found =
        HealthComponent(rawValue: row[1]).map { KnownFaults.of($0, journal: row[2]) }
        ?? KnownFaults.of(ForgeError(row[1] == "node" ? .step : .hypervisor, "", observed: row[2]))
      #expect(found?.id ?? "none" == row[0], "\(row[2])")
    }
  }

  @Test func knownFaultsAreNotMatchedAgainstDcosforgesOwnSummaryOrAdviceText() {
    let summary = "cloud-init: No space left on device, is not an SSH server"
    #expect(KnownFaults.of(ForgeError(.step, summary, note: summary)) == nil)
    let entries = Set(KnownFaults.all.compactMap(\.code))
    #expect(
      Set(FaultCode.allCases).subtracting(entries) == [
        .hostKeyUnknown, .isDirectory, .openPermissions, .tasksLost, .backupCorrupt, .databaseDown,
        .changedByHand, .drainGaveUp, .workloadNotBack,
      ])
  }

  @Test func failedStepNamesItsKnownFaultInJSONPlainTextAndSummary() throws {
    let cluster = SimulatedCluster(seed: 24, faults: [.cloudInitFails(Self.agent)])
    let report = try Simulated.up(on: cluster).report
    let failed = try #require(report.records.first { $0.failure != nil })
    let event = Event(
      elapsed: .zero, wallMilliseconds: 0, kind: .stepFinished(failed.step.id, failed.outcome))
    let json = EventRecord(event).json
    #expect(json.contains(#""code":"cloud-init""#) && json.contains(#""known_fault":"cloud-init""#))
    let read = try #require(Event(line: json.utf8))
    for lines in [PlainText(nodes: []).lines(read), RunSummary(Samples.spec, report).lines] {
      #expect(lines.contains { $0.hasSuffix("known fault: dcosforge explain cloud-init") })
    }
  }
}

@Suite(.limited(.cpu)) struct KnownFaultSignTests {
  @Test func descriptionOfAFaultsIdentifyingMessagesNamesTheirSourceAndQuotesThem() {
    let places: [KnownFault.Sign.Place] = [.journal(.exhibitor), .error, .hypervisorError]
    #expect(
      places.map { KnownFault.Sign($0, "a", "b").description } == [
        #"the journal of exhibitor says "a" or "b""#, #"an error says "a" or "b""#,
        #"libvirt says "a" or "b""#,
      ])
  }
}
