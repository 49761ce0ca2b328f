import Testing

@testable import ForgeModel
@testable import ForgeNodeProtocol
@testable import ForgeTestBasics
@testable import ForgeTestSamples
@testable import ForgeWorkflows

/// Tests of which hosts `import` takes as nodes when the inventory, Mesos and the hosts disagree.
@Suite(.limited(.cpu)) struct MembershipTests {
  private static let balanced =
    "master_discovery: master_http_loadbalancer\nmaster_list: '[\"10.9.9.9\"]'\n"

  /// Returns a host that reports `own` as its address, or is unreachable if `own` is nil.
  private func host(_ host: String, _ role: NodeRole, own: String?, as actual: NodeRole? = nil)
    throws -> Candidate
  {
    var candidate = Candidate(
      login: OperatorLogin().at(host), role: role, address: IPv4Address(host))
    guard let own else {
      candidate.reading = .failure(ForgeError(.unreachable, "down"))
      return candidate
    }
    var about = NodeDescription.Record(hostname: "at-\(host)", address: own)
    about.masters = "10.0.4.10 STREAM master.mesos"
    var active = ActiveConfiguration()
    active.files["config"] = Array(Self.balanced.utf8)
    let installation = InstallationRecord(
      state: "installed", roles: (actual ?? role).installerArgument ?? "")
    let text = NodeDescription.text(about, installation, active)
    candidate.reading = .success(
      try NodeDescription(
        CommandResult(status: .exited(0), standardOutput: text), on: Samples.name("n")))
    return candidate
  }

  private func members(named: [Candidate] = [], listed: [Candidate]) throws -> Membership {
    let start = try host("10.0.4.10", .master, own: "10.0.4.10")
    var members = Membership(
      origin: try #require(start.description), start: start, named: named, isStartNamed: false)
    let hosts = Set(listed.map(\.login.host))
    for entry in listed {
      var candidate = entry.address.flatMap { members.claim($0, amid: hosts) } ?? entry
      candidate.address = entry.address
      members.add(listed: candidate)
    }
    members.addRemaining(hasMasterList: false)
    return members
  }

  private func roles(_ members: Membership) -> [String] {
    members.nodes.sorted { $0.key < $1.key }.map { "\($0) \($1.role.rawValue)" }
  }

  @Test func staleMasterListIsIgnoredWhenMastersAreBehindALoadBalancer() throws {
    let own = try #require(try host("10.0.4.10", .master, own: "10.0.4.10").description)
    #expect(Membership.masters(of: own) == [Samples.address("10.0.4.10")])
  }

  @Test func agentThatReportsAnotherAddressOrRoleIsKeptWithAWarning() throws {
    let found = try members(listed: [
      host("10.0.4.21", .agent, own: "10.0.4.22"), host("10.0.4.22", .agent, own: "10.0.4.22"),
      host("10.0.4.23", .agent, own: "10.0.4.23", as: .master),
    ])
    #expect(
      roles(found) == ["10.0.4.10 master", "10.0.4.21 agent", "10.0.4.22 agent", "10.0.4.23 agent"])
    #expect(found.warnings.map { $0.prefix(9) } == ["10.0.4.21", "10.0.4.23"])
  }

  @Test func hostListedByExternalAndInternalAddressBecomesOneNode() throws {
    let found = try members(
      named: [host("192.0.2.21", .agent, own: "10.0.4.21"), host("192.0.2.22", .agent, own: nil)],
      listed: [host("10.0.4.21", .agent, own: nil), host("10.0.4.22", .agent, own: nil)])
    #expect(roles(found) == ["10.0.4.10 master", "10.0.4.21 agent", "10.0.4.22 agent"])
    #expect(found.nodes[Samples.address("10.0.4.21")]?.login.host == "192.0.2.21")
    #expect(found.warnings.count == 1 && found.warnings[0].hasPrefix("192.0.2.22 is left out"))
  }

  @Test func secondHostWithTheSameAddressIsLeftOutWithAWarning() throws {
    let found = try members(
      named: [host("a", .agent, own: "172.17.0.1"), host("b", .agent, own: "172.17.0.1")],
      listed: [])
    #expect(found.warnings == ["b is left out: it has the address of at-a, 172.17.0.1"])
  }

  @Test func malformedAgentEntryDoesNotHideOtherAgentsFromImport() throws {
    let url = "http://10.0.4.10:5050"
    let list = #"{"slaves":[{"id":7},{"id":"S","hostname":"10.0.4.21","active":true}]}"#
    let text = AgentsReport.text(
      master: HTTPResult(url: url), slaves: HTTPResult(url: url, text: list))
    let report = try AgentsRequest(at: Samples.address("10.0.4.10")).report(
      of: CommandResult(status: .exited(0), standardOutput: text), on: Samples.name("m"))
    #expect(report.agents == nil && report.readable.map(\.hostname) == ["10.0.4.21"])
  }
}
