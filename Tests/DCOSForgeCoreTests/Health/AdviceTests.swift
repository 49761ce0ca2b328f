import Testing

@testable import ForgeDCOS
@testable import ForgeHealth
@testable import ForgeModel
@testable import ForgeNodeProtocol
@testable import ForgeRedaction
@testable import ForgeReporting
@testable import ForgeTestBasics
@testable import ForgeTestHosts
@testable import ForgeTestSamples
@testable import ForgeTestSimulated
@testable import ForgeWorld

/// Tests that the commands advised for known faults can be run exactly as printed.
@Suite(.limited(.cpu)) struct AdviceTests {
  private static let commands = Set(
    KnownFaults.all.flatMap { fault -> [String] in
      let fault = fault.addressed(
        to: Samples.spec.nodes[1], domain: "dcos_gsi-lxzk01", uri: "qemu:///system")
      let quoted = fault.fix.split(separator: "`", omittingEmptySubsequences: false).enumerated()
        .filter { !$0.offset.isMultiple(of: 2) }.map { String($0.element) }
      return quoted.filter { $0.hasPrefix("dcosforge ") || $0.hasPrefix("virsh ") }
        + fault.next.map(\.line) + [fault.command?.description ?? ""]
    }
  ).subtracting([""]).sorted()

  @Test func suggestedCommandsAreValidShellWithoutPlaceholders() async throws {
    #expect(Self.commands.count > 80)
    #expect(Self.commands.filter { $0.contains(/\b(NODE|NAME|ADDRESS|DOMAIN|URI)\b/) } == [])
    let script = Self.commands.joined(separator: "\n")
    #expect(try await LocalProgram.run(["/bin/bash", "-n"], input: script).succeeded)
  }

  @Test func suggestedVirshCommandsUseTheHypervisorURIAndDomainName() {
    for command in Self.commands where command.hasPrefix("virsh ") {
      #expect(
        command.hasPrefix("virsh -c qemu:///system ") && !command.contains(" lxzk01"), "\(command)")
    }
  }

  @Test(arguments: [
    (
      "docker: Error response from daemon: OCI runtime create failed",
      "logs --role bootstrap --component docker"
    ),
    ("something unheard of", "dcosforge-generate.log"),
    ("master_list: Must be a list", "fix the DC/OS configuration"),
  ])
  func failedDCOSGenerationIsBlamedOnTheConfigurationOnlyForParameterErrors(
    _ log: String, _ advice: String
  ) {
    let record = GenerateReport.Record(state: "failed", status: 125, installer: false, log: log)
    let report = GenerateReport(changed: true, findings: GenerateReport.findings(record))
    #expect(report.failure(on: KnownFaultTests.master)?.advice.contains(advice) == true)
  }

  @Test func diagnosisRedactsSecretsInQuotedJournalLines() throws {
    let cluster = try SimulatedCluster.installed()
    let diagnosis = try Simulation.run(on: cluster) { cluster in
      cluster.plant(.componentFails(KnownFaultTests.master, .marathon))
      cluster.log(KnownFaultTests.master, unit: "dcos-marathon.service", "password=hunter2 refused")
      return await KnownFaultTests.diagnosis(of: cluster)
    }.value
    let text = DiagnosisResult(Samples.spec, diagnosis, at: 0).lines.joined(separator: "\n")
    #expect(text.contains(Redaction.placeholder) && !text.contains("hunter2"), "\(text)")
  }
}
