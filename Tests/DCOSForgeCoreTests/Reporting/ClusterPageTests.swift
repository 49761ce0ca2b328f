import Foundation
import Testing

@testable import ForgeEvents
@testable import ForgeFiles
@testable import ForgeHealth
@testable import ForgeModel
@testable import ForgePlanning
@testable import ForgeRedaction
@testable import ForgeRehearsal
@testable import ForgeReporting
@testable import ForgeSupport
@testable import ForgeTestBasics
@testable import ForgeTestSamples
@testable import ForgeWorkflows
@testable import ForgeWorld

/// Tests that the cluster's HTML page shows no secrets and never makes markup of untrusted text.
@Suite(.limited(.cpu)) struct ClusterPageTests {
  private static let hostile =
    "</style></script><img src=x onerror=alert(1)> \" ' & \u{202E}password: hunter2"

  private static func trial(_ faults: [Fault] = []) throws -> (run: SimulationRun, Diagnosis) {
    var scenario = Scenario(seed: 1)
    scenario.faults.faults = faults
    let (run, diagnosis, _) = try Rehearsal(Samples.spec).reportedTrial(scenario)
    return (run, diagnosis)
  }

  private static func page(_ diagnosis: Diagnosis, _ events: [Event]) -> String {
    ClusterPage(
      Samples.spec, diagnosis, RunHistory(events, gaps: [hostile]), at: 0, without: Redaction()
    ).document
  }

  private static func elements(of page: String) -> Set<Substring> {
    Set(page.split(separator: "<").dropFirst().map { $0.prefix { $0.isLetter || $0 == "/" } })
  }

  @Test func pageOfAHealthyClusterShowsEveryNodeAndTheOverallHealth() throws {
    let (run, diagnosis) = try Self.trial()
    let page = Self.page(diagnosis, run.events)
    for node in Samples.spec.nodes {
      #expect(page.contains("<b>\(node.name)</b><span>\(node.address)</span>"))
    }
    #expect(!page.contains("href=\"http"))
    #expect(page.contains("<span class=\"verdict ok\">healthy</span>"))
    #expect(page.contains("class=\"bar critical\"") && page.contains("Quorum evidence"))
    #expect(!page.contains("Root cause"))
  }

  @Test func pageShowsTheRootCauseAndTheFailedStep() throws {
    let node = Samples.name("lxzk02")
    let (run, diagnosis) = try Self.trial([.portsBlocked(node)])
    let page = Self.page(diagnosis, run.events)
    let cause = try #require(diagnosis.health.firstCause)
    #expect(page.contains("<h3>\(cause)</h3>") && page.contains("class=\"bar failed\""))
  }

  @Test func untrustedTextIsEscapedAndRedacted() throws {
    let (run, healthy) = try Self.trial()
    let usual = Self.elements(of: Self.page(healthy, run.events))
    var diagnosis = healthy
    for node in diagnosis.health.nodes.indices {
      for part in diagnosis.health.nodes[node].components.indices {
        diagnosis.health.nodes[node].components[part].evidence = Self.hostile
      }
    }
    diagnosis.console = [Self.hostile]
    let id = StepID(.quorum)
    let error = ForgeError(
      .step, Self.hostile, on: Self.hostile, observed: Self.hostile, note: Self.hostile)
    let kinds: [Event.Kind] = [
      .runStarted(command: Self.hostile, cluster: Self.hostile, steps: 1),
      .stepStarted(id, limit: .zero, attempt: 1), .gateOpened(id, evidence: [Self.hostile]),
      .stepFinished(id, .failed(error)), .runFinished(.step, elapsed: .zero),
    ]
    let events = kinds.map { Event(elapsed: .seconds(1), wallMilliseconds: 0, kind: $0) }
    let page = Self.page(diagnosis, events)
    #expect(Self.elements(of: page).subtracting(usual) == [])
    #expect(page.contains("&lt;img src=x onerror=alert(1)&gt;"))
    #expect(!page.contains("hunter2") && !page.contains("\u{202E}"))
  }

  /// The policy keeps the browser from running or loading anything, whatever the page contains.
  @Test func contentSecurityPolicyAllowsOnlyThePagesOwnStylesheet() throws {
    let (run, diagnosis) = try Self.trial()
    let page = Self.page(diagnosis, run.events)
    let style = try #require(
      page.split(separator: "<style>").last?.split(separator: "</style>").first)
    let sum = Data(SHA256.digest(of: Array(style.utf8))).base64EncodedString()
    #expect(page.contains("default-src &#39;none&#39;; style-src &#39;sha256-\(sum)&#39;;"))
    for word in ["<script", "javascript:", " style=", "@import", "url(", "<link", " onerror=\""] {
      #expect(!page.contains(word), "\(word)")
    }
  }
}
