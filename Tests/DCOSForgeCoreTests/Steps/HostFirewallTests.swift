import Testing

@testable import ForgeEngine
@testable import ForgeModel
@testable import ForgePlanning
@testable import ForgeSteps
@testable import ForgeTestBasics
@testable import ForgeTestSamples
@testable import ForgeTestSimulated
@testable import ForgeWorld

/// Tests of the advice for nodes whose traffic the hypervisor's firewall may be blocking.
@Suite(.limited(.cpu)) struct HostFirewallTests {
  @Test func upAdvisesCheckingHypervisorFirewallWhenNodeClockNeverSynchronizes() throws {
    let fault = Fault.clockNeverSyncs(Samples.name("lxcm02"))
    let report = try Bench(seed: 1, faults: [fault]).up(until: .prerequisites)
    let error = try #require(report.records.compactMap(\.failure).first)
    #expect(error.advice.contains("host's firewall: Docker"))
  }

  @Test(arguments: [
    ("Cannot find a valid baseurl for repo: base", NetworkSpec.Mode.nat, true),
    ("Cannot find a valid baseurl for repo: base", .bridge, true),
    ("Cannot find a valid baseurl for repo: base", .isolated, false),
    ("GPG check FAILED", .nat, false),
  ])
  func adviceMentionsFirewallOnlyForNetworkErrorsOnNATOrBridge(
    _ output: String, _ mode: NetworkSpec.Mode, _ isNamed: Bool
  ) {
    let error = ForgeError(.step, "prerequisites not met", observed: output, code: .yumFailed)
    let advice = StepRunner.addingHostFirewall(to: error, of: Samples.spec.nodes[0], mode).advice
    #expect(advice.contains("firewall") == isNamed)
  }
}
