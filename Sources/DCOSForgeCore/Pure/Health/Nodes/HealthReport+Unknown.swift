import ForgeModel
import ForgeNodeProtocol

/// The distinction between an inconclusive probe and a failed service.
extension HealthReport {
  /// Whether the probes waited so long that a silent service is hung and not merely busy.
  var timeoutsAreHangs: Bool {
    time.map { $0.ended - $0.began >= HealthProbe.hangSeconds * 1000 } ?? false
  }

  func timedOut(_ what: String) -> Observation {
    guard isComplete, !timeoutsAreHangs else { return .unknown("\(what) timed out") }
    return .unknown(
      "\(what) timed out; allow more time with --node-timeout 60s or limits.answer", .probeTimeout)
  }

  /// Returns an unknown result if the probe timed out early or could not run.
  func inconclusive(_ kind: HealthProbe.Kind) -> Observation? {
    guard let answer = probes[kind], !answer.isTimedOut || timeoutsAreHangs else {
      return timedOut(kind.rawValue)
    }
    return answer.isLocalFailure
      ? OutcomeRecord(status: answer.status, error: answer.error).failure(of: "curl") : nil
  }

  /// ZooKeeper's response, or nil if it could not be queried or may merely be busy.
  var conclusiveZooKeeper: ZooKeeperResponse? {
    zooKeeper == .hanging && !timeoutsAreHangs ? nil : zooKeeper
  }

  /// An unknown result that explains why the node reported no units, if it reported none.
  var unknownUnits: Observation? {
    units.isEmpty ? failures[.units]?.failure(of: "systemctl") ?? timedOut("systemctl") : nil
  }
}

extension HealthReport.OutcomeRecord {
  func failure(of program: String) -> Observation {
    let reason = ReportText.tail(error, lines: 2).split(separator: "\n").joined(separator: " ")
    return .unknown(
      "\(program) failed with status \(status)" + (reason.isEmpty ? "" : ": \(reason)"),
      .probeFailed)
  }
}
