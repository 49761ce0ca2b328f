package import DCOSForgeCore
package import ForgeEvents
package import ForgeHealth
package import ForgeModel
package import ForgeNodeProtocol

/// A diagnosis as a JSON value, schema 1.
package struct DiagnosisRecord: Codable, Sendable {
  /// A known fault.
  package struct Fault: Codable, Sendable {
    package var id: String
    /// One line.
    package var title: String
    /// Why it happens.
    package var cause: String
    /// What to do.
    package var fix: String
    /// A command that says more or puts it right; absent when none does.
    package var command: String?
  }

  package struct TrialEntry: Codable, Sendable {
    package var node: String
    /// `passed`, `failed` or `not-tested`.
    package var outcome: String
    package var reason: String
  }

  /// The version of this form.
  package var schema = 1
  /// How everything is; `status -o json` prints the same.
  package var status: StatusRecord
  /// The entry that fits the cause; absent when none does.
  package var fault: Fault?
  /// Lines of the journal that prove it.
  package var journal: [String]
  /// The end of the machine's console.
  package var console: [String]
  /// Absent without `--trial`.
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
        command: $0.command.isEmpty ? nil : $0.command)
    }
    journal = diagnosis.journal.map(\.message)
    console = diagnosis.console
    let remedies: [Remedy] = diagnosis.next + (failed?.next ?? [])
    nextRemedies = remedies.map(RemedyRecord.init)
  }
}

/// Known faults as a JSON value, schema 1.
package struct KnownFaultsRecord: Encodable, Sendable {
  package struct Fault: Encodable, Sendable {
    package var id: String
    package var title: String
    /// How it is recognised; any of these.
    package var signs: [String]
    package var cause: String
    package var fix: String
    /// A command that says more or puts it right; absent when none does.
    package var command: String?
    package var source: String
    package var nextRemedies: [RemedyRecord]

    enum CodingKeys: String, CodingKey {
      case id, title, signs, cause, fix, command, source
      case nextRemedies = "next_moves"
    }
  }

  /// The version of this form.
  package var schema = 1
  package var faults: [Fault]
  /// What else has the ID.
  package var terms: [Glossary.Term]

  package init(_ faults: [KnownFault], terms: [Glossary.Term] = []) {
    self.terms = terms
    self.faults = faults.map { fault in
      Fault(
        id: fault.id, title: fault.title, signs: fault.recognition,
        cause: fault.cause, fix: fault.fix,
        command: fault.command.isEmpty ? nil : fault.command.advised,
        source: fault.source, nextRemedies: fault.next.map(RemedyRecord.init))
    }
  }
}
