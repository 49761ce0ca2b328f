import ForgeModel
import ForgeNodeProtocol
import ForgeSupport

/// This extension distinguishes an inconclusive probe from a failed service.
extension HealthReport {
  /// This is true if the probes waited so long that a service that did not respond is hung and not
  /// merely busy.
  var timeoutsAreHangs: Bool {
    time.map { $0.ended - $0.began >= HealthProbe.hangSeconds * 1000 } ?? false
  }

  /// Returns an unknown result for a probe that timed out, with advice to allow more time if that
  /// could help.
  func timedOut(_ what: String) -> Observation {
    guard isComplete, !timeoutsAreHangs else { return .unknown("\(what) timed out") }
    return .unknown(
      "\(what) timed out; allow more time with --node-timeout 60s or limits.answer", .probeTimeout)
  }

  /// Returns an unknown result if the probe timed out early or could not run, or nil if its result
  /// is conclusive.
  func inconclusive(_ kind: HealthProbe.Kind) -> Observation? {
    guard let answer = probes[kind], !answer.isTimedOut || timeoutsAreHangs else {
      return timedOut(kind.rawValue)
    }
    return answer.isLocalFailure
      ? OutcomeRecord(status: answer.status, error: answer.error).failure(of: "curl") : nil
  }

  /// Returns ZooKeeper's response, or nil if ZooKeeper could not be queried or may merely be busy.
  var conclusiveZooKeeper: ZooKeeperResponse? {
    zooKeeper == .hanging && !timeoutsAreHangs ? nil : zooKeeper
  }

  /// Returns an unknown health result that explains why the node reported no systemd unit states,
  /// or nil if it reported them.
  var unknownUnits: Observation? {
    units.isEmpty ? failures[.units]?.failure(of: "systemctl") ?? timedOut("systemctl") : nil
  }
}

extension HealthReport.OutcomeRecord {
  /// Returns an unknown result for a check whose helper program failed.
  func failure(of program: String) -> Observation {
    let reason = ReportText.tail(error, lines: 2).split(separator: "\n").joined(separator: " ")
    return .unknown(
      "\(program) failed with status \(status)" + (reason.isEmpty ? "" : ": \(reason)"),
      .probeFailed)
  }
}
