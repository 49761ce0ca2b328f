import Testing

@testable import ForgeDCOS
@testable import ForgeModel
@testable import ForgeNodeProtocol
@testable import ForgeReporting
@testable import ForgeSupport
@testable import ForgeTestBasics
@testable import ForgeTestSamples

@Suite(.limited(.cpu)) struct DefinitionTests {
  private let sample = DefinitionSamples.definitions()

  private func json(_ id: String) throws -> String {
    let definition = try #require(sample.all.first(where: { $0.id == id }))
    return try definition.content.lineJSON()
  }

  @Test func exportedWorkloadDefinitionsOmitReadOnlyFields() throws {
    let web = try #require(sample.all.first(where: { $0.id == "/prod/web" }))
    let names: [String] = web.content.members.map(\.name)
    #expect(
      names == [
        "backoffFactor", "cmd", "container", "cpus", "env", "id", "instances", "labels", "mem",
        "portDefinitions",
      ])
    #expect(try json("/prod/web").contains(#""version":"1""#))
    #expect(try !json("/prod/pair").contains("version"))
    #expect(try json("/prod") == #"{"dependencies":["/kafka"],"enforceRole":true,"id":"/prod"}"#)
    #expect(try json("once") == #"{"id":"once","run":{"cmd":"true"}}"#)
    // The Go version of the DC/OS CLI reads `mem` as an integer and would reject 32.0.
    let nightly =
      #"{"id":"nightly","run":{"cmd":"true","mem":32},"#
      + #""schedules":[{"cron":"0 3 * * *","id":"default"}]}"#
    #expect(try json("nightly") == nightly)
  }

  @Test(arguments: ["Grüße 日本語 😀", #""cpus":0.1,"#, ":1.15,", ":9007199254740993}"])
  func exportedAppDefinitionContainsUnicodeTextAndNumbersUnchanged(_ part: String) throws {
    #expect(try json("/prod/web").contains(part))
  }

  @Test(arguments: [
    "", "<html>", "[]", "{}", #"{"apps":[{}]}"#, #"{"apps":[{"id":"/a"},{"id":"/a"}]}"#,
  ])
  func invalidMarathonAppsResponseFailsOnlyAppsAndKeepsOtherKindsOfWorkload(_ body: String) {
    let definitions = DefinitionSamples.definitions(apps: body)
    #expect(Array(definitions.failures.keys) == [Definition.Kind.app])
    #expect(definitions.all == sample.all.filter { $0.kind != .app })
  }

  @Test(arguments: [Definition.Kind.app, Definition.Kind.job])
  func exportFilePathsAreUniqueAndStayInsideTheExportDirectoryForAnyWorkloadID(
    _ kind: Definition.Kind
  ) throws {
    let ids: [String] = [
      "/a/b", "/a_b", "a/b", "/A/b", "/a//b", "/a/b/", "", "/", ".", "..", "/..", "/../../x",
      "/a/../../x", "/-rf", "/a\u{0}b", "/a\nb", "/é", "/" + String(repeating: "a", count: 300),
    ]
    var paths: Set<String> = []
    for id in ids {
      let response = JSONValue.object([JSONValue.Member(name: "id", value: .string(id))])
      let definition = try #require(Definition(kind, response: response))
      let parts: [String] = definition.path.split(separator: "/").map { String($0) }
      #expect(parts.count == 2 && parts[0] == kind.plural, "\(definition.path)")
      #expect(!parts[1].hasPrefix(".") && parts[1].utf8.count < 230, "\(definition.path)")
      paths.insert(definition.path.lowercased())
    }
    #expect(paths.count == ids.count)
  }

  @Test(arguments: [
    ("https://downloads.mesosphere.com/a.zip", 1), ("wget HTTP://Downloads.DCOS.io:80/a", 1),
    ("curl 'universe.mesosphere.com/repo'", 1), ("https://mirror/downloads.mesosphere.com/a", 0),
    ("${MIRROR}/downloads.dcos.io/a", 0), ("https://downloads.mesosphere.com.example.org/a", 0),
  ])
  func dcosVendorDownloadHostIsDetectedOnlyInTheHostPartOfAURL(text: String, count: Int) {
    #expect(VendorHost.named(in: text).count == count)
  }

  @Test func exportSummaryListsWorkloadsThatUseDefunctVendorHosts() {
    let lines = ExportResult(Samples.spec, sample, directory: "out").lines
    #expect(lines[0] == "Exported 2 apps, 1 pod, 2 groups, 2 jobs to out.")
    let rows: [String] = [
      "KIND  ID          HOST                      STATUS",
      "app   /kafka      downloads.mesosphere.com  gone since 2023",
      "app   /kafka      downloads.dcos.io         probably gone",
      "pod   /prod/pair  downloads.mesosphere.io   probably gone",
    ]
    #expect(Array(lines[3...6]) == rows)
    #expect(lines.contains("/kafka  kafka 2.3.0"))
    let record = ExportRecord(
      Samples.spec, DefinitionSamples.definitions(jobs: nil), directory: "out")
    #expect(record.files[0].goneHosts == ["downloads.mesosphere.com"])
    #expect(record.files[0].probablyGoneHosts == ["downloads.dcos.io"])
    #expect(record.files[1].goneHosts.isEmpty)
    #expect(record.missing == ["job": "no response"])
  }

  @Test func comparisonWithABackupListsWorkloadsThatWouldBeRevertedRemovedOrRestored() {
    let live = DefinitionSamples.definitions(
      apps: #"{"apps":[{"id":"/web"},{"id":"/db","mem":2},{"id":"/same","tasksRunning":1}]}"#,
      jobs: "[]")
    let backup = DefinitionSamples.definitions(
      apps: #"{"apps":[{"id":"/db","mem":1},{"id":"/same","tasksRunning":0}]}"#,
      jobs: #"[{"id":"nightly"}]"#)
    let expected = ["app /db: reverted", "app /web: removed", "job nightly: restored"]
    #expect(live.differences(from: backup) == expected)
    #expect(
      sample.differences(from: DefinitionSamples.definitions(jobs: nil))
        == ["jobs: cannot be compared: no list from the backup"])
  }
}
