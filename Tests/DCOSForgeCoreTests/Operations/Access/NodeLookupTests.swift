import Testing

@testable import ForgeModel
@testable import ForgeNodeProtocol
@testable import ForgeTestBasics
@testable import ForgeTestSamples
@testable import ForgeWorkflows

@Suite(.limited(.cpu)) struct NodeLookupTests {
  private func names(_ texts: String..., erasing: Bool = false) async throws -> [String] {
    try await Samples.spec.nodes(named: texts, erasing: erasing) {
      [
        .init(hostname: "lxb002", ip: "10.1.1.13", id: "ab-S0", kind: .agent),
        .init(hostname: "twin", ip: "10.1.1.14", id: "ab-S1", kind: .agent),
        .init(hostname: "twin", ip: "10.1.1.15", id: "ab-S1", kind: .agent),
        .init(hostname: "master.mesos.", ip: "10.1.1.50", kind: .leader),
      ]
    }.map(\.name.description)
  }

  @Test(arguments: [
    "LXB001", "lxb001.dcos-gsi.internal.", "10.1.1.13", "10.1.1.13:5051", "dcos_gsi-lxb001",
    "slave(1)@10.1.1.13:5051", "http://10.1.1.13/state", "lxb001 (10.1.1.13)", "lxb001:", "ab-S0",
  ])
  func lookupFindsNodeByNameAddressURLDomainNameOrAgentID(_ text: String) async throws {
    #expect(try await names(text) == ["lxb001"])
    for separator in [",", ", ", "\n", " and "] {
      #expect(try await names(text + separator + "lxb002") == ["lxb001", "lxb002"])
    }
    #expect(try await names("lxb002,", text) == ["lxb001", "lxb002"])
  }

  @Test(arguments: [
    "10.1.1.[49,50-51]", #"["10.1.1.49", "10.1.1.50", "10.1.1.51"]"#, "master.mesos.",
    "zk://10.1.1.49:2181,10.1.1.50:2181,10.1.1.51:2181/mesos", "lxzk0[1,3],leader.mesos",
  ])
  func lookupFindsMastersByAddressRangeJSONListOrZooKeeperURL(_ text: String) async throws {
    #expect(try await names(text) == ["lxzk01", "lxzk02", "lxzk03"])
  }

  @Test(arguments: [
    "", " ,", "and", "10.1.1.8/29", "jo@lxb001", "lxb001.example.com", "lxb001 and 2 more",
    "lxb00[1", "lxb001:lxb002", "ab-S9", "ab-S1",
  ])
  func nameThatMatchesNoNodeOrSeveralNodesIsAnError(_ text: String) async {
    let error = await #expect(throws: ForgeError.self) { try await names(text) }
    #expect(error?.category == .configuration)
  }

  @Test func destructiveCommandRejectsMasterDotMesosBecauseItNamesAllMasters() async {
    await expectError(.configuration, "matches every master") {
      try await names("master.mesos:5050", erasing: true)
    }
  }

  @Test func destructiveCommandRejectsAgentIDThatOnlyAMasterCanResolve() async throws {
    #expect(try await names("10.1.1.13", erasing: true) == ["lxb001"])
    let error = await #expect(throws: ForgeError.self) { try await names("ab-S0", erasing: true) }
    #expect(error?.advice.hasSuffix("lxb001") == true)
  }
}
