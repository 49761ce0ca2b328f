package import ForgeModel

/// A command or script of the operator's. Unlike dcosforge's own scripts it need not be idempotent,
/// so the node's record of it decides whether it starts (`once.sh`).
package struct OperatorProgram: Hashable, Codable, Sendable {
  private static let record = "program"

  /// The kinds, each of which has a unit and a record of its own.
  package enum Kind: String, Codable, CaseIterable, Sendable {
    case command, check, script

    package var unit: String { "dcosforge-\(rawValue)" }

    package var name: String {
      switch self {
      case .command: "the command of --run"
      case .check: "the command of --check"
      case .script: "a custom script"
      }
    }

    func readLog(on node: NodeName, to purpose: String) -> Remedy {
      .run(.exec(["cat", "/var/lib/dcosforge/\(unit).log"], on: node), to: purpose)
    }
  }

  /// One request to start a program, or to learn what has become of it.
  package struct Attempt: Hashable, Sendable {
    /// The run of dcosforge. Only another run starts a program again after it has failed.
    package var run: Int64
    /// The seconds to wait for the program's end.
    package var patience: Int64

    package init(run: Int64 = 0, patience: Int64 = 60) {
      self.run = run
      self.patience = patience
    }
  }

  package let kind: Kind
  /// The name under which a node records success. It must be valid in a file name.
  package let id: String

  package init(_ kind: Kind, id: String) {
    self.kind = kind
    self.id = id
  }

  func variables(_ attempt: Attempt) -> ScriptVariables {
    ["unit": kind.unit, "id": id, "run": attempt.run, "patience": attempt.patience]
  }

  static func running(in report: NodeReport) -> [OperatorProgram] {
    Array(report.records(record, as: Self.self).prefix(Kind.allCases.count))
  }

  package var text: String { NodeReport.line(Self.record, self) }

  package func stillRunning(on node: NodeName) -> ForgeError {
    ForgeError(
      .refused, "\(kind.name) still runs", on: "\(node)",
      observed: "the unit \(kind.unit) is active",
      next: [
        kind.readLog(on: node, to: "let it end, and see how far it is"),
        .run(
          .exec(["systemctl", "stop", kind.unit], on: node),
          to: "end it, which may leave its work half done"),
      ], disposition: .final)
  }
}

/// A query of the operator's commands and scripts that still run.
package struct ProgramsRequest: NodeTask {
  package static let name = "list-programs"
  package var action: String { "listing the running commands" }

  package init() {}

  package func report(of result: CommandResult, on node: NodeName) throws(ForgeError)
    -> [OperatorProgram]
  {
    try OperatorProgram.running(in: records(in: result, on: node))
  }
}
