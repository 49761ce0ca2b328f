package import ForgeEvents
package import ForgeHealth
package import ForgeModel
package import ForgeNodeProtocol
package import ForgeWorkflows

package struct DiagnosisRecord: Codable, Sendable {
  package struct Fault: Codable, Sendable {
    package var id: String
    package var title: String
    package var cause: String
    package var fix: String
    /// A command that fixes the fault or shows more about it.
    package var command: String?
  }

  package struct TrialEntry: Codable, Sendable {
    package var node: String
    /// One of `passed`, `failed` and `not-tested`.
    package var outcome: String
    package var reason: String
  }

  package var schema = 1
  package var status: StatusRecord
  package var fault: Fault?
  /// The lines of the node's systemd journal that support the diagnosis.
  package var journal: [String]
  package var console: [String]
  /// The results of `--trial`.
  package var trial: [TrialEntry]?
  package var nextRemedies: [RemedyRecord]

  enum CodingKeys: String, CodingKey {
    case schema, status, fault, journal, console, trial
    case nextRemedies = "next_moves"
  }

  package init(
    _ spec: ClusterSpec, _ diagnosis: Diagnosis, trial: [TrialResult]? = nil, at time: Int64
  ) {
    let failed = trial?.first { $0.outcome == .failed }
    var health = diagnosis.health
    if failed != nil { health.verdict = .degraded }
    status = StatusRecord(spec, health, at: time)
    self.trial = trial?.map {
      TrialEntry(node: $0.node.description, outcome: $0.outcome.rawValue, reason: $0.reason)
    }
    fault = diagnosis.fault.map {
      Fault(
        id: $0.id, title: $0.title, cause: $0.cause, fix: $0.fix,
        command: $0.command?.description)
    }
    journal = diagnosis.journal.map(\.message)
    console = diagnosis.console
    let remedies: [Remedy] = diagnosis.next + (failed?.next ?? [])
    nextRemedies = remedies.map(RemedyRecord.init)
  }
}

/// The JSON output of `explain`.
package struct KnownFaultsRecord: Encodable, Sendable {
  package struct Fault: Encodable, Sendable {
    package var id: String
    package var title: String
    /// The symptoms, any one of which identifies the fault.
    package var signs: [String]
    package var cause: String
    package var fix: String
    /// A command that fixes the fault or shows more about it.
    package var command: String?
    package var source: String
    package var nextRemedies: [RemedyRecord]

    enum CodingKeys: String, CodingKey {
      case id, title, signs, cause, fix, command, source
      case nextRemedies = "next_moves"
    }
  }

  package var schema = 1
  package var faults: [Fault]
  package var terms: [Glossary.Term]

  package init(_ faults: [KnownFault], terms: [Glossary.Term] = []) {
    self.terms = terms
    self.faults = faults.map { fault in
      Fault(
        id: fault.id, title: fault.title, signs: fault.recognition,
        cause: fault.cause, fix: fault.fix,
        command: fault.command?.description,
        source: fault.source, nextRemedies: fault.next.map(RemedyRecord.init))
    }
  }
}
