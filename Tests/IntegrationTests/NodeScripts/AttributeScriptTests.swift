import Testing

@testable import ForgeModel
@testable import ForgeNodeProtocol
@testable import ForgeTestBasics
@testable import ForgeTestSamples
@testable import ForgeTestSandboxes

@Suite(.limited(.io), .needs(.sandbox)) struct AttributeScriptTests {
  private let node: NodeSandbox
  private let file = "var/lib/dcos/mesos-slave-common"
  private let latest = "data/meta/slaves/latest"
  private let old = "MESOS_ATTRIBUTES=a:b\nMESOS_WORK_DIR=/data\n MESOS_ATTRIBUTES=\"rack:r1\""

  init() throws {
    node = try NodeSandbox()
    try node.program("usr/local/sbin/sync", "true")
    try node.program(
      "usr/local/sbin/systemctl",
      "if [ $1 = show ]; then echo MainPID=${agent-0}; else echo $1 >>/var/stub/calls; fi")
    try node.write(file, old)
    try node.write(latest, "S0")
  }

  private func run(
    _ part: AttributeRequest.Part, _ text: String, zone: String = "", before: String = ""
  ) async throws -> Bool {
    var request = AttributeRequest(part, text, role: .agent)
    request.zone = zone
    return try await node.run(request.script, before: before).succeeded
  }

  private func record() async throws -> AttributeRecord {
    let script = NodeScript.libraries(["attributes"])
    let result = try await node.run(script + "\nprint_attributes dcos-mesos-slave.service; finish")
    return try NodeReport(result, of: "", on: "").record(AttributeRecord.kind)
  }

  @Test func replacingMesosAttributesStopsTheAgentAndRemovesItsIDButKeepsItsResources() async throws
  {
    let domain = "etc/systemd/system/dcos-mesos-slave.service.d/fault-domain.conf"
    try node.write(domain, #"{"region":{"name":"a"},"zone":{"name":"a"}}"#)
    try node.write("data/meta/resources/resources.info", "volumes")
    let agent = """
      (trap 'echo shutdown >>/var/stub/calls; exit' USR1; : >/run/up; while :; do sleep .1; done) &
      export agent=$!; until [ -e /run/up ]; do sleep .1; done; rm /run/up
      """
    for _ in 1...2 {
      #expect(try await run(.replace, "rack:r2", zone: "b", before: agent))
      #expect(try node.takeCalls() == ["shutdown", "stop", "daemon-reload", "start"])
      #expect(node.read(file) == "MESOS_WORK_DIR=/data\n\nMESOS_ATTRIBUTES='rack:r2'\n")
    }
    #expect(node.read(domain) == #"{"region":{"name":"a"},"zone":{"name":"b"}}"# + "\n")
    #expect(node.read(latest) == nil)
    #expect(node.read("data/meta/resources/resources.info") == "volumes")
  }

  @Test func attributesStayUnchangedIfRemovalOfAgentIDCannotBeSyncedToDisk() async throws {
    try node.program("usr/local/sbin/sync", "exit 1")
    #expect(try await !run(.replace, "rack:r2"))
    #expect(node.read(latest) == nil && node.read(file) == old)
    #expect(try node.takeCalls() == ["stop", "start"])
  }

  @Test func addingAMesosAttributeKeepsTheAgentIDAndEditsTheEnvironmentFileInEffect() async throws {
    try node.write("etc/mesosphere/mesos/agent.env", "MESOS_ATTRIBUTES=x:1\n")
    #expect(try await run(.extend, "x:1;y:$(reboot)"))
    #expect(try await record().configured == "x:1;y:$(reboot)")
    #expect(node.read(latest) == "S0" && node.read(file) == old)
  }

  @Test func publicAgentAttributesAreWrittenToItsOwnEnvironmentFile() async throws {
    let own = "etc/mesosphere/mesos/agent-public.env"
    try node.write("etc/mesosphere/roles/slave_public", "")
    try node.write("etc/mesosphere/mesos/agent.env", old)
    try node.write(own, "MESOS_WORK_DIR=/public\nMESOS_ATTRIBUTES=x:1\n")
    try node.write("public/meta/slaves/latest", "S1")
    let request = AttributeRequest(.replace, "x:2", role: .publicAgent)
    #expect(try await node.run(request.script).succeeded)
    #expect(node.read(own) == "MESOS_WORK_DIR=/public\n\nMESOS_ATTRIBUTES='x:2'\n")
    #expect(node.read("public/meta/slaves/latest") == nil && node.read(latest) == "S0")
  }

  @Test func replacingAttributesStopsSocketUnitTogetherWithAgent() async throws {
    try node.write("etc/systemd/system/dcos-mesos-slave.socket", "")
    try node.program("usr/local/sbin/systemctl", "[ $1 = show ] || echo $* >>/var/stub/calls")
    #expect(try await run(.extend, "rack:r1;x:1"))
    #expect(try node.takeCalls() == ["restart dcos-mesos-slave.service"])
    #expect(try await run(.replace, "rack:r2"))
    let units = "dcos-mesos-slave.socket dcos-mesos-slave.service"
    #expect(try node.takeCalls() == ["stop \(units)", "start --no-block \(units)"])
  }

  @Test func mesosAttributeChangeIsReportedAsPendingFromWhenItBeginsUntilItIsMarkedFinished()
    async throws
  {
    var expected = AttributeRecord()
    expected.configured = "rack:r1"
    expected.pending = "rack"
    #expect(try await run(.begin, "rack"))
    #expect(try await record() == expected)
    expected.applied = ""
    expected.pending = nil
    #expect(try await run(.end, ""))
    #expect(try await record() == expected)
  }

  @Test func attributeChangeFailsWithoutStoppingTheAgentIfItsCurrentAttributesAreUnparsable()
    async throws
  {
    try node.write(file, "MESOS_ATTRIBUTES=a:b;\\\nc:d\n")
    #expect(try await !run(.replace, "rack:r2"))
    #expect(try node.takeCalls().isEmpty)
  }
}
