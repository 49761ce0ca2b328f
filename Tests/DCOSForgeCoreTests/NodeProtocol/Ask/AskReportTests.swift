import Testing

@testable import ForgeModel
@testable import ForgeNodeProtocol
@testable import ForgeReporting
@testable import ForgeSupport
@testable import ForgeTestBasics
@testable import ForgeTestSamples

@Suite(.limited(.cpu)) struct AskReportTests {
  private let node = Samples.spec.nodes(.master)[0]
  private let spec = Samples.spec
  private let leader = "10.1.1.51"

  private static let id = "9928caa0-c66b-4fc6-8df6-6509034c7299"
  private static let agent =
    #"{"id":"\#(id)-S0","hostname":"10.1.1.13","port":5051,"#
    + #""pid":"slave(1)@10.1.1.13:5051","active":true,"#
    + #""attributes":{},"resources":{"cpus":2.0,"mem":6144.0},"version":"1.5.1"}"#
  private static let hosts =
    #"[{"host":"master.mesos.","ip":"10.1.1.51"},{"host":"master.mesos.","ip":"10.1.1.49"},"#
    + #"{"host":"master.mesos.","ip":"10.1.1.50"}]"#
  private static let master =
    #"{"type":"GET_MASTER","#
    + #""get_master":{"master_info":{"id":"13c1ba1f","ip":855703818,"port":5050}}}"#
  private static let services =
    #"{"id":"\#(id)-0001","name":"marathon","hostname":"10.1.1.50","active":true,"#
    + #""used_resources":{"cpus":0.30000000000000004,"mem":64,"disk":0.0,"gpus":0},"#
    + #""TASK_STAGING":1,"TASK_RUNNING":2,"TASK_FINISHED":9,"slave_ids":[]},"#
    + #"{"id":"\#(id)-0000","name":"Kafka","active":false}"#

  private func summary(
    agents: String = agent, services: String = ""
  ) -> HTTPResult {
    HTTPResult(
      url: "http://\(leader):5050/master/state-summary",
      text: #"{"hostname":"x","cluster":"c","slaves":[\#(agents)],"frameworks":[\#(services)]}"#)
  }

  private func result(_ records: KeyValuePairs<String, HTTPResult>) -> CommandResult {
    CommandResult(
      status: .exited(0),
      standardOutput: records.map { NodeReport.line($0.key, $0.value) }.joined() + NodeReport.end)
  }

  private func nodes(
    _ summary: HTTPResult, master: String = master, hosts: HTTPResult? = nil
  ) throws -> NodesReport {
    let url = "http://10.1.1.49"
    return try NodesReport(
      result([
        "summary": summary, "master": HTTPResult(url: summary.url, text: master),
        "hosts": hosts ?? HTTPResult(url: url, text: Self.hosts),
      ]), on: node
    ).addingMasters(of: spec)
  }

  private func services(_ text: String, agents: String = agent) throws -> ServicesReport {
    let proof = HTTPResult(url: summary().url, text: Self.master)
    return try ServicesReport(
      result(["summary": summary(agents: agents, services: text), "master": proof]), on: node)
  }

  @Test func nodeTableHasTheNodesNamesBeforeTheColumnsOfTheDCOSCLI() throws {
    let listing = try nodes(summary())
    let lines: [String] = [
      "NODE    HOSTNAME       IP         ID                                       "
        + "TYPE             REGION  ZONE",
      "lxb001  10.1.1.13      10.1.1.13  9928caa0-c66b-4fc6-8df6-6509034c7299-S0  "
        + "agent            None    None",
      "lxzk01  master.mesos.  10.1.1.49  N/A                                      "
        + "master           N/A     N/A",
      "lxzk02  master.mesos.  10.1.1.50  N/A                                      "
        + "master           N/A     N/A",
      "lxzk03  master.mesos.  10.1.1.51  13c1ba1f                                 "
        + "master (leader)  None    None",
    ]
    #expect(NodeListingResult(spec, listing).lines == lines)
    #expect(
      NodeListingResult(spec, listing).notes == [
        "note: in the cluster file, but not active in Mesos: lxb002 (10.1.1.14), "
          + "lxb003 (10.1.1.15); run `dcosforge status` for details"
      ])
    let record = NodeListingRecord(spec, listing)
    #expect(record.schema == 1 && record.leader == leader)
    #expect(record.nodes.map(\.node) == ["lxb001", "lxzk01", "lxzk02", "lxzk03"])
    #expect(record.missing == ["lxb002", "lxb003"])
  }

  @Test func nodeListIncludesFaultDomainsPublicAgentsAndDuplicateAddresses() throws {
    let place = #""domain":{"fault_domain":{"region":{"name":"eu"},"zone":{"name":"eu-1"}}}"#
    let listing = try nodes(
      summary(
        agents:
          #"{"id":"S9","hostname":"10.1.1.100","active":true,"#
          + #""attributes":{"public_ip":"true"},\#(place)},"#
          + #"{"id":"S2","hostname":"10.1.1.14","active":false},"#
          + #"{"id":"S3","hostname":"10.1.1.14","pid":"slave(1)@10.1.1.14:5051","active":true}"#),
      master: #"{"get_master":{"master_info":{"id":"M",\#(place)}}}"#)
    #expect(listing.members.map(\.ip).prefix(3) == ["10.1.1.14", "10.1.1.14", "10.1.1.100"])
    #expect(NodeListingResult(spec, listing).lines[3].hasPrefix("-       10.1.1.100 "))
    #expect(listing.members[2].kind == .publicAgent && listing.members[2].region == "eu")
    #expect(listing.members.last?.kind == .leader && listing.members.last?.zone == "eu-1")
    #expect(listing.missingAgents(of: spec).map(\.name.description) == ["lxb001", "lxb003"])
  }

  @Test func leaderWithItsOwnHostNameIsMarkedInTheNodeList() throws {
    let listing = try nodes(
      HTTPResult(url: "http://m3.example:5050/", text: summary().text),
      master: #"{"get_master":{"master_info":{"address":{"ip":"10.1.1.51","port":5050}}}}"#)
    #expect(listing.leader == leader && listing.members.last?.kind == .leader)
  }

  @Test func nodeTableListsMastersEvenWithoutAgentsOrMesosDNS() throws {
    for hosts in [
      HTTPResult(status: 7, http: 0, url: ""), HTTPResult(url: "", text: "[]"),
      HTTPResult(url: "", text: #"[{"host":"master.mesos.","ip":""}]"#),
      HTTPResult(url: "", text: "{}"),
    ] {
      let listing = try nodes(summary(agents: ""), master: "busy", hosts: hosts)
      #expect(listing.members.map(\.hostname) == ["lxzk01", "lxzk02", "lxzk03"])
      #expect(listing.members.last?.kind == .leader && listing.members.last?.id == nil)
      let notes = NodeListingResult(spec, listing).notes
      #expect(notes.count == 3 && notes[0] == "note: no agent has registered yet", "\(notes)")
      #expect(notes[2].hasPrefix("note: Mesos-DNS returned no masters ("))
    }
  }

  @Test(arguments: [
    (HTTPResult(status: 7, http: 0, url: ""), "connection refused"),
    (HTTPResult(http: 503, url: ""), "no leader (HTTP 503)"),
    (HTTPResult(http: 401, url: ""), "authentication required (HTTP 401)"),
    (HTTPResult(http: 500, url: ""), "HTTP 500"),
    (HTTPResult(url: "", text: ""), "unexpected response: "),
    (HTTPResult(url: "", text: "<html>\u{1B}[2J"), "unexpected response: <html>"),
    (
      HTTPResult(url: "", text: #"{"slaves":[],"fram"#),
      #"unexpected response: {"slaves":[],"fram"#
    ),
    (HTTPResult(url: "", text: #"{"slaves":{},"frameworks":[]}"#), "unexpected response"),
    (
      HTTPResult(url: "", text: #"{"slaves":[{"id":7}],"frameworks":[]}"#), "unexpected response"
    ),
    (HTTPResult(url: "", text: String(repeating: "[", count: 2000)), "unexpected response"),
  ])
  func failedOrMalformedResponseThrowsErrorThatDescribesIt(_ reading: HTTPResult, _ seen: String)
    throws
  {
    let error = #expect(throws: ForgeError.self) { try nodes(reading) }
    #expect(error?.category == .step && error?.subject == "lxzk01")
    #expect(error?.observed.hasPrefix(seen) == true, "\(String(describing: error))")
    #expect(error?.observed.contains("\u{1B}") == false)
    expectError(.step, "query to the Mesos master failed") {
      try ServicesReport(result(["summary": reading]), on: node)
    }
    if !reading.text.hasSuffix("}") {
      expectError(.step, "query to Marathon failed") {
        try MarathonReport(result(["marathon": reading]), on: node)
      }
    }
  }

  @Test func truncatedListOfMesosFrameworksFromAMasterIsRejected() {
    let whole = result(["summary": summary(), "master": summary()]).standardOutput
    for count in stride(from: 0, to: whole.utf8.count - 1, by: 37) {
      let torn = String(decoding: whole.utf8.prefix(count), as: UTF8.self)
      expectError(.step, "querying Mesos was interrupted") {
        try ServicesReport(
          CommandResult(status: .exited(0), standardOutput: torn), on: node)
      }
    }
  }

  @Test func mesosFrameworksAreListedAsTableAndJSON() throws {
    let listing = try services(Self.services)
    #expect(
      ServiceListingResult(Samples.spec, listing).serviceLines == [
        "NAME      HOST       ACTIVE  TASKS  CPU   MEM  DISK  ID",
        "Kafka                False       0  0.0   0.0   0.0  \(Self.id)-0000",
        "marathon  10.1.1.50  True        3  0.3  64.0   0.0  \(Self.id)-0001",
      ])
    let json = try ServiceListingRecord(spec, listing).prettyJSON()
    #expect(json.contains(#""schema" : 1"#) && json.contains(#""tasks" : 3"#))
    #expect(
      ServiceListingResult(Samples.spec, try services("")).serviceLines
        == ["No services are registered with the Mesos master at 10.1.1.51."])
  }

  @Test func freeResourcesOfEachAgentAreListedAsTableAndJSON() throws {
    let listing = try services(
      "",
      agents: #"{"id":"S1","hostname":"10.1.1.100","resources":{"cpus":1e300,"mem":1},"#
        + #""used_resources":{"mem":2}},{"id":"S0","hostname":"10.1.1.13","active":true,"#
        + #""resources":{"cpus":2.0,"mem":6144.0,"disk":900},"#
        + #""used_resources":{"cpus":1.1,"mem":32.0}}"#)
    #expect(
      CapacityText(spec, listing.agents).lines == [
        "AGENT       ACTIVE  FREE CPU      FREE MEM   FREE DISK",
        "lxb001      True    0.9 of 2  6112 of 6144  900 of 900",
        "10.1.1.100  False          ?        0 of 1      0 of 0",
      ])
    let json = try ServiceListingRecord(spec, listing).lineJSON()
    #expect(json.contains(#""mem":{"free":6112,"total":6144},"node":"lxb001""#))
  }

  /// A service chooses its own name, which must not control the terminal or break the columns.
  @Test func serviceTableSanitizesControlCharactersAndHugeNumbers() throws {
    let listing = try services(
      #"{"id":"a","name":"\u001b[31mred\nroot\u202e","hostname":"h\th","active":true,"#
        + #""TASK_RUNNING":9223372036854775807,"TASK_STAGING":5,"used_resources":{"cpus":1e300}}"#)
    let lines = ServiceListingResult(Samples.spec, listing).serviceLines
    #expect(lines.count == 2)
    #expect(lines[1].hasPrefix("red\u{FFFD}root\u{FFFD}  h h"), "\(lines[1])")
    #expect(lines[1].split(separator: " ").suffix(5) == ["?", "?", "0.0", "0.0", "a"])
  }

  @Test func marathonInfoIsPrettyPrintedWithoutChangingAnyValue() throws {
    let text =
      #"{"version":"1.6.392","elected":true,"n":null,"x":[1,2.5,{}],"#
      + #""marathon_config":{"ha":false}}"#
    let info = try MarathonReport(result(["marathon": HTTPResult(url: "", text: text)]), on: node)
    #expect(
      try info.content.prettyJSON() == """
        {
          "elected" : true,
          "marathon_config" : {
            "ha" : false
          },
          "n" : null,
          "version" : "1.6.392",
          "x" : [
            1,
            2.5,
            {

            }
          ]
        }
        """)
    let json = try MarathonRecord(spec, info).prettyJSON()
    #expect(json.contains(#""schema" : 1"#) && json.contains(#""n" : null"#))
  }
}
