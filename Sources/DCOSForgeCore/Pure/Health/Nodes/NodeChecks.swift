import ForgeModel
import ForgeNodeProtocol

/// The result of DC/OS's own node checks. The runner's exit status is that of the worst check: 0
/// for passed, 1 for a warning, 2 for failed and 3 for unknown. It is also 1 if the runner cannot
/// start, and 0 if a check cannot be executed. The sources are `runner/runner.go` and
/// `cmd/check.go` of dcos/dcos-check-runner, and of dcos-diagnostics for 1.11.
struct NodeChecks {
  /// The unit that runs the checks every minute.
  static let unit = "dcos-checks-poststart.service"

  let reading: HealthReport

  private struct Results: Decodable {
    struct Check: Decodable {
      var status: Int
      var output: String?
    }
    var checks: [String: Check]
  }

  private struct Failure: Decodable {
    var error: String
    var checks: [String]?
  }

  var observation: Observation {
    let results = results
    // Statuses 2 and 3 are verdicts on the checks, which may be a minute old.
    guard results.state == .ok, let unit = reading.units[Self.unit],
      unit.load != "loaded" || unit.active == "failed" && ![2, 3].contains(unit.mainStatus)
    else { return results }
    return .warn("the checks pass, but \(Self.unit) has failed to run them: see its journal")
  }

  private var results: Observation {
    guard let run = reading.checks else { return lastRun }
    if [124, 137].contains(run.status) {
      return .unknown("timed out; set limits.answer above 45s to allow more time")
    }
    let checks = ReportText.decode(Results.self, from: run.text)?.checks ?? [:]
    let bad = checks.filter { $0.value.status != 0 }.sorted { $0.key < $1.key }
    if !bad.isEmpty { return .worst(of: bad.map(Self.observation)) }
    if run.status == 0, !checks.isEmpty { return .ok("\(checks.count) checks passed") }
    if let failure = ReportText.decode(Failure.self, from: run.text) {
      let causes = (failure.checks ?? []).sorted().joined(separator: "; ")
      return .unknown(ReportText.tail("\(failure.error) \(causes)", lines: 1))
    }
    let error = ReportText.tail(run.error, lines: 1)
    return .unknown(
      "no check ran: exit status \(run.status)" + (error.isEmpty ? "" : ", \(error)")
    )
  }

  func failure(of name: String) -> String? {
    guard let run = reading.checks else { return nil }
    guard run.status != 124, run.status != 137 else { return "\(name): \(results.seen)" }
    let check = ReportText.decode(Results.self, from: run.text)?.checks[name]
    return check.flatMap { $0.status == 0 ? nil : Self.observation(name, $0).seen }
  }

  private static func observation(_ name: String, _ check: Results.Check) -> Observation {
    let output = ReportText.tail(check.output ?? "", lines: 1)
    // dcos-checks kills detect_ip after its own timeout (`cmd/checks/ip/ip_check.go`).
    if name == "ip_detect_script", check.status == 3, output.hasSuffix("signal: killed") {
      return .warn("\(name): detect_ip took longer than the 1 s that DC/OS's check allows")
    }
    let state: HealthState =
      switch check.status {
      case 1: .warn
      case 2: .fail
      // Up to 1.11.3, 1.12.4 and 1.13.2, most checks time out after one second (`gen/calc.py`),
      // which is too short for a busy node. Later versions allow three seconds or more.
      case 3 where output.contains("exceeded timeout 1s "): .warn
      default: .unknown
      }
    return Observation(state, "\(name): \(output)")
      .coded(name == "clock_sync" ? .clockUnsynchronised : nil)
  }

  /// The result of the last run that DC/OS's timer started.
  private var lastRun: Observation {
    guard let state = reading.units[Self.unit] else {
      return reading.unknownUnits ?? .unknown("\(Self.unit) was not listed")
    }
    // The unit that runs DC/OS's node checks has no exit status while it is running, because it is
    // a simple service. Use the previous run's status in that case.
    let status = state.active == "active" ? reading.previousChecks ?? 0 : state.mainStatus
    let journal = "see the journal of \(Self.unit)"
    return switch status {
    case 0?: .ok()
    case 1?: .warn("last run had warnings: \(journal)")
    case 2?: .fail("last run failed: \(journal)")
    default: .unknown("last run had no result: \(journal)")
    }
  }
}
