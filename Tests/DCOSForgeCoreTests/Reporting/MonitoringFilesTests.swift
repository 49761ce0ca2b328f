import Foundation
import Testing

@testable import ForgeHealth
@testable import ForgeModel
@testable import ForgeReporting
@testable import ForgeTestBasics
@testable import ForgeTestSamples
@testable import ForgeTestSimulated
@testable import ForgeWorkflows
@testable import ForgeWorld

/// Tests that the files in `docs/monitoring` use exactly the metrics that dcosforge exports.
@Suite(.limited(.cpu)) struct MonitoringFilesTests {
  private static let directory = ProjectTree.root + "/docs/monitoring/"

  private static func metrics(in text: String) -> Set<String> {
    Set(text.matches(of: /\bdcosforge_[a-z_]+/).map { String($0.output) })
  }

  /// Returns the output of `status -o prometheus` for a healthy cluster.
  private static func printed() throws -> String {
    let cluster = try SimulatedCluster.installed()
    cluster.change { $0.deploy(SimulatedApp(instances: 1), as: "web") }
    let health = try Simulation.run(on: cluster) { await Simulated.status($0).read() }.value
    return StatusMetrics(Samples.spec, health, at: 0).text
  }

  @Test(arguments: ["alerts.yaml", "dashboard.json"])
  func alertsAndDashboardUseExactlyTheExportedMetrics(_ name: String) throws {
    let text = try String(contentsOfFile: Self.directory + name, encoding: .utf8)
    #expect(try Self.metrics(in: text) == Self.metrics(in: Self.printed()))
  }

  @Test func everyHealthVerdictThatTheAlertsQueryIsExportedAsAMetricLabel() throws {
    let alerts = try String(contentsOfFile: Self.directory + "alerts.yaml", encoding: .utf8)
    let printed = try Self.printed()
    let asked = alerts.matches(of: /verdict="[a-z]+"/).map { String($0.output) }
    #expect(asked.count == 3 && asked.allSatisfy(printed.contains))
  }

  @Test func dashboardIsValidJSONWithElevenPanels() throws {
    let data = try Data(contentsOf: URL(filePath: Self.directory + "dashboard.json"))
    let dashboard = try #require(
      try JSONSerialization.jsonObject(with: data) as? [String: Any])
    #expect((dashboard["panels"] as? [Any])?.count == 11)
  }
}
