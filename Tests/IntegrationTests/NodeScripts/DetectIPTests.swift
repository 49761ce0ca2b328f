import Foundation
import Testing

@testable import ForgeDCOS
@testable import ForgeModel
@testable import ForgeNodeProtocol
@testable import ForgeTestBasics
@testable import ForgeTestSamples
@testable import ForgeTestSandboxes

/// Tests of `ip-detect` scripts in a sandbox, mainly the one that dcosforge ships.
@Suite(.limited(.io)) struct DetectIPTests {
  private let planned = Samples.address("10.1.1.49")

  private func run(_ script: String, before: String = "") async throws -> [DetectIPReport.Record] {
    let sandbox = try NodeSandbox()
    return try DetectIPReport(
      await sandbox.run(DetectIPRequest(script).script, before: before),
      on: Samples.name("lxzk01")
    ).runs
  }

  private func shipped() throws -> String {
    try String(contentsOfFile: ProjectTree.root + "/genconf/ip-detect", encoding: .utf8)
  }

  /// Returns shell commands that create a veth pair within the namespace, with this address.
  private static func interface(_ name: String, _ address: String) -> String {
    "ip link add \(name) type veth peer name \(name)p; ip link set \(name)p up; "
      + "ip link set \(name) up; ip address add \(address) dev \(name)\n"
  }

  /// Network setups in which the shipped script must print the second agent's address, 10.1.1.14.
  static let networks: [(what: String, before: String)] = [
    ("one interface, nobody else there", interface("eth0", "10.1.1.14/24")),
    (
      "a second interface with the default route",
      interface("eth0", "10.1.1.14/24") + interface("eth1", "192.168.7.2/24")
        + "ip route add default via 192.168.7.1\n"
    ),
    (
      "a second interface that comes first",
      interface("aaa0", "172.20.0.5/16") + interface("eth0", "10.1.1.14/24")
        + "ip route add default via 172.20.0.1\n"
    ),
    (
      "two addresses on the interface",
      interface("eth0", "10.1.1.14/24") + "ip address add 10.1.1.200/24 dev eth0\n"
    ),
    (
      "a docker bridge without carrier",
      interface("eth0", "10.1.1.14/24")
        + "ip link add docker0 type bridge; ip address add 172.17.0.1/16 dev docker0; "
        + "ip link set docker0 up\n"
    ),
    (
      "the masters behind a gateway that is down",
      interface("eth0", "10.1.1.14/32")
        + "ip route add 10.1.1.1 dev eth0; ip route add default via 10.1.1.1\n"
    ),
  ]

  /// The script only looks up a route and sends no packets, so no other host has to be up.
  @Test(.needs(.sandbox), arguments: networks.indices)
  func shippedIPDetectPrintsTheNodesAddressInUnusualNetworkSetups(_ index: Int) async throws {
    let (what, before) = Self.networks[index]
    // The sandbox starts with the first master's address, which an agent would not have.
    let runs = try await run(shipped(), before: "ip address del 10.1.1.49/32 dev lo\n" + before)
    let findings = DetectIPReport(runs: runs).findings(planned: Samples.address("10.1.1.14"))
    #expect(findings == [], "\(what): \(runs)")
  }

  @Test(
    .needs(.sandbox),
    arguments: [
      "", interface("eth0", "192.168.7.2/24"),
      interface("eth0", "10.1.1.14/24") + "ip link set eth0 down\n",
    ])
  func shippedIPDetectFailsAndPrintsNothingWithoutARouteToTheMasters(_ before: String) async throws
  {
    let runs = try await run(shipped(), before: "ip address del 10.1.1.49/32 dev lo\n" + before)
    #expect(runs.last?.status != 0 && runs.last?.output == [], "\(runs)")
  }

  @Test(.needs(.sandbox))
  func shippedIPDetectPrintsTheNodesAddressOnEveryRun() async throws {
    let text = try shipped()
    #expect(IPDetectScript.findings(Array(text.utf8)) == [])
    let runs = try await run(text)
    #expect(DetectIPReport(runs: runs).findings(planned: planned) == [], "\(runs)")
    #expect(runs.count >= 2, "one answer does not show that it stays the same")
    // Without a route to the peer address, `ip-detect` must fail instead of printing an address.
    let lost = try await run(text.replacing("peer=10.1.1.49", with: "peer=192.0.2.1"))
    #expect(lost.last?.status != 0 && lost.last?.output == [])
  }

  @Test(.needs(.sandbox))
  func ipDetectRunsInEmptyEnvironmentAndOutputIsCapturedByteForByte() async throws {
    let environment = try await run("#!/usr/bin/bash\nenv | sort\n")
    let text = String(decoding: try #require(environment.first).output, as: UTF8.self)
    let names = text.split(separator: "\n").map { $0.prefix { $0 != "=" } }
    #expect(names.sorted() == ["PATH", "PWD", "SHLVL", "_"], "\(text)")
    #expect(text.contains("PATH=/usr/bin:/bin:/sbin\n"))
    let bytes = try await run("#!/usr/bin/bash\nprintf 'a\\r\\0\\377\\n'; echo oops >&2; exit 3\n")
    #expect(bytes.last?.output == [0x61, 0x0D, 0, 0xFF, 0x0A])
    #expect(bytes.last?.status == 3 && bytes.last?.stderr == "oops")
  }

  @Test(.needs(.sandbox))
  func scriptWithWindowsLineEndingsIsReportedAsUnableToStart() async throws {
    let runs = try await run("#!/usr/bin/bash\r\necho 10.1.1.49\r\n")
    #expect(
      DetectIPReport(runs: runs).findings(planned: planned).contains {
        $0.contains("not be started")
      })
  }
}
