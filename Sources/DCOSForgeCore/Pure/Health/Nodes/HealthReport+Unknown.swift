import ForgeModel
import ForgeNodeProtocol
import ForgeSupport

/// Tells a probe that learned nothing from a service that failed.
extension HealthReport {
  /// Whether the node waited so long that a service without a response is hung, not busy.
  var timeoutsAreHangs: Bool {
    time.map { $0.ended - $0.began >= HealthProbe.hangSeconds * 1000 } ?? false
  }

  /// The check of something that has not responded yet.
  func timedOut(_ what: String) -> Observation {
    guard isWhole, !timeoutsAreHangs else { return .unknown("\(what) timed out") }
    return .unknown(
      "\(what) timed out; allow more time with --node-timeout 60s or limits.answer", .probeTimeout)
  }

  /// Why a probe says nothing about its service; nil if it does.
  func inconclusive(_ kind: HealthProbe.Kind) -> Observation? {
    guard let answer = probes[kind], !answer.isTimedOut || timeoutsAreHangs else {
      return timedOut(kind.rawValue)
    }
    return answer.isLocalFailure
      ? OutcomeRecord(status: answer.status, error: answer.error).failure(of: "curl") : nil
  }

  /// ZooKeeper's answer; nil if it could not be queried, or may just be busy.
  var conclusiveZooKeeper: ZooKeeperAnswer? {
    zooKeeper == .hanging && !timeoutsAreHangs ? nil : zooKeeper
  }

  /// Why the units' states are unknown; nil if they are known.
  var unknownUnits: Observation? {
    units.isEmpty ? failures[.units]?.failure(of: "systemctl") ?? timedOut("systemctl") : nil
  }
}

extension HealthReport.OutcomeRecord {
  /// The check whose own program failed.
  func failure(of program: String) -> Observation {
    let reason = ReportText.tail(error, lines: 2).split(separator: "\n").joined(separator: " ")
    return .unknown(
      "\(program) failed with status \(status)" + (reason.isEmpty ? "" : ": \(reason)"),
      .probeFailed)
  }
}
