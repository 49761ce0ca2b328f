import Testing

@testable import ForgeModel
@testable import ForgeNodeProtocol
@testable import ForgeTestBasics
@testable import ForgeTestSamples

@Suite(.limited(.cpu)) struct AgentsReportTests {
  private let leader = Samples.address("10.1.1.50")
  private let follower = Samples.address("10.1.1.49")
  private let agent = Samples.address("10.1.1.13")

  /// Parses a report from the master at `address`. `master` is the response to `GET_MASTER`.
  private func read(
    at address: IPv4Address, master: HTTPResult? = nil, slaves: HTTPResult
  ) throws -> AgentsReport {
    let lines = AgentsReport.text(master: master ?? HTTPResult(url: slaves.url), slaves: slaves)
    return try AgentsRequest(at: address).report(
      of: CommandResult(status: .exited(0), standardOutput: lines), on: Samples.name("lxzk01"))
  }

  private func answer(from address: IPv4Address, _ text: String = SampleOutput.slaves)
    -> HTTPResult
  {
    HTTPResult(url: "http://\(address):5050/master/slaves", text: text)
  }

  @Test func agentCountsAsJoinedWhenTheMesosLeaderListsItAsActive() throws {
    let listing = try read(at: leader, slaves: answer(from: leader))
    #expect(listing.agents?.count == 3)
    guard case .joined(let evidence) = listing.standing(of: agent) else {
      Issue.record("not joined")
      return
    }
    #expect(
      evidence == "the leader 10.1.1.50 lists 10.1.1.13 as d2-S0, active, 2 CPUs, 6144 MiB")
  }

  @Test func agentsThatANewLeaderRecoveredFromItsRegistryAreReportedAsAwaitingReregistration()
    throws
  {
    let text = #"{"slaves":[],"recovered_slaves":[{"id":"d2-S0","hostname":"10.1.1.13"},{}]}"#
    let listing = try read(at: leader, slaves: answer(from: leader, text))
    #expect(listing.agents == [] && listing.awaits(agent, id: nil))
    #expect(!listing.awaits(follower, id: nil))
  }

  @Test func awaitedAgentWithItsOwnHostNameIsRecognizedByItsID() throws {
    let text = #"{"slaves":[],"recovered_slaves":[{"id":"d2-S0","hostname":"a1.example"}]}"#
    let listing = try read(at: leader, slaves: answer(from: leader, text))
    #expect(listing.awaits(agent, id: "d2-S0") && !listing.awaits(agent, id: "d2-S1"))
  }

  private struct Share {
    var name: String
    var role: String
    var reserved: Double
    var used = 0.0
    var reservation = #""type":"DYNAMIC""#

    func json(_ amount: Double) -> String {
      #"{"name":"\#(name)","scalar":{"value":\#(amount)},"#
        + #""reservations":[{"role":"\#(role)",\#(reservation)}]}"#
    }
  }

  /// Returns why the trial does not fit on an agent with 2 CPUs, 1024 MiB and these reservations.
  private func shortage(_ shares: Share...) throws -> String? {
    func used(_ name: String) -> Double {
      shares.filter { $0.name == name }.map(\.used).reduce(0, +)
    }
    let reserved = shares.map { #""\#($0.role)":[\#($0.json($0.reserved))]"# }
    let text = """
      {"slaves":[{"id":"S0","hostname":"10.1.1.13","active":true,
      "resources":{"cpus":2,"mem":1024,"disk":500},
      "used_resources":{"cpus":\(used("cpus")),"mem":\(used("mem"))},
      "used_resources_full":[\(shares.map { $0.json($0.used) }.joined(separator: ","))],
      "reserved_resources_full":{\(reserved.joined(separator: ","))}}]}
      """
    return try #require(try read(at: leader, slaves: answer(from: leader, text)).agents?.first)
      .shortage
  }

  @Test func trialDoesNotFitWhereFreeCPUsOrMemoryAreReservedForOthers() throws {
    let cpus = "the agent's free CPUs are reserved for the role"
    #expect(try shortage(Share(name: "cpus", role: "db", reserved: 2, used: 1)) == "\(cpus) db")
    #expect(
      try shortage(Share(name: "cpus", role: "db", reserved: 2, used: 2)) == "the agent is full")
    #expect(
      try shortage(
        Share(name: "cpus", role: "b", reserved: 1), Share(name: "cpus", role: "a", reserved: 0.5),
        Share(name: "cpus", role: "busy", reserved: 0.5, used: 0.5)) == "\(cpus)s a, b")
    #expect(
      try shortage(Share(name: "mem", role: "db", reserved: 993, reservation: #""type":"STATIC""#))
        == "the agent's free memory is reserved for the role db")
    let stateful = #""labels":{"labels":[{"key":"marathon_task_id","value":"db.1"}]}"#
    #expect(
      try shortage(Share(name: "cpus", role: "slave_public", reserved: 2, reservation: stateful))
        == "\(cpus) slave_public")
  }

  @Test func trialFitsBesideReservationsAndOnPublicAgents() throws {
    #expect(try shortage(Share(name: "cpus", role: "db", reserved: 1.99, used: 1.5)) == nil)
    #expect(try shortage(Share(name: "mem", role: "db", reserved: 992)) == nil)
    #expect(try shortage(Share(name: "disk", role: "db", reserved: 500)) == nil)
    #expect(try shortage(Share(name: "cpus", role: "slave_public", reserved: 2, used: 1)) == nil)
  }

  @Test func agentListIsAcceptedAfterAFollowerRedirectsToTheLeader() throws {
    let listing = try read(at: follower, slaves: answer(from: leader))
    #expect(listing.source == "10.1.1.50")
    guard case .joined = listing.standing(of: agent) else {
      Issue.record("not joined")
      return
    }
  }

  @Test func leaderWithItsOwnHostNameIsReportedByAddress() throws {
    let url = "http://m2.example:5050/"
    let info = #"{"get_master":{"master_info":{"address":{"ip":"10.1.1.50","port":5050}}}}"#
    let listing = try read(
      at: follower, master: HTTPResult(url: url, text: info),
      slaves: HTTPResult(url: url, text: SampleOutput.slaves))
    #expect(listing.source == "10.1.1.50")
  }

  @Test func agentHasNotJoinedIfInactiveWithoutResourcesOrUnlisted() throws {
    let listing = try read(at: leader, slaves: answer(from: leader))
    for (address, word) in [
      ("10.1.1.14", "inactive"), ("10.1.1.15", "without resources"),
      ("10.1.1.1", "not list 10.1.1.1"),
    ] {
      guard case .notYet(let seen) = listing.standing(of: Samples.address(address)) else {
        Issue.record("\(address) joined")
        continue
      }
      #expect(seen.contains(word), "\(seen)")
    }
  }

  /// A wiped node rejoins with a new agent ID while the old one is still listed.
  @Test func activeEntryIsUsedWhenAnAgentIsListedTwice() throws {
    let twice =
      #"{"slaves":[{"id":"a-S0","hostname":"10.1.1.13","active":false},"#
      + #"{"id":"b-S1","hostname":"10.1.1.13","active":true,"resources":{"cpus":2,"mem":64}}]}"#
    let listing = try read(at: leader, slaves: answer(from: leader, twice))
    guard case .joined(let evidence) = listing.standing(of: agent) else {
      Issue.record("not joined")
      return
    }
    #expect(evidence.contains("b-S1"))
  }

  @Test func agentListIsUnavailableWithoutAValidResponseFromTheMesosLeader() throws {
    let unled = try read(
      at: follower,
      slaves: HTTPResult(http: 503, url: "http://10.1.1.49:5050/master/slaves"))
    #expect(unled.agents == nil && unled.source.contains("no leader"))
    // The list is valid only if it comes from the master that responded to `GET_MASTER`.
    let busy = HTTPResult(status: 28, http: 0, url: "http://\(leader):5050/master/api/v1")
    for master in [busy, answer(from: follower)] {
      let stale = try read(at: follower, master: master, slaves: answer(from: leader))
      #expect(stale.agents == nil)
    }
    let garbage = try read(at: leader, slaves: answer(from: leader, "{}"))
    #expect(garbage.agents == nil)
    let dead = try read(
      at: leader, slaves: HTTPResult(status: 7, http: 0, url: "http://10.1.1.50:5050"))
    #expect(dead.source.contains("connection refused"))
  }
}
