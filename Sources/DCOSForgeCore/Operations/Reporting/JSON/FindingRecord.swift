import ForgeEvents
package import ForgeGenconf
package import ForgeModel
package import ForgeSupport
import SystemPackage

/// Describes one error or warning of `validate`, for machine-readable output.
package struct FindingRecord: Encodable, Sendable {
  /// This is the stable name of the rule that produced the finding.
  package var id: String
  package var severity: Finding.Severity
  /// This names the DC/OS parameter concerned. It is empty if the finding is not about a parameter.
  package var parameter: String
  /// This is the path of the file that has the error or warning, and is empty if it is not about a
  /// file.
  package var file: String
  /// Lines are numbered from 1. The value is 0 if the finding has no position.
  package var line: Int
  /// Columns are counted in characters from 1. The value is 0 if the finding has no position.
  package var column: Int
  package var message: String
  /// This advice says how to fix the error or warning, and is empty if the message already says
  /// what to do.
  package var fix: String
  /// This tells whether DC/OS's installer also reports the finding, or only dcosforge does.
  package var source: GenconfFinding.Source

  /// Creates a record for a finding in the DC/OS configuration file `file`. A finding about a
  /// missing setting has no line number.
  package init(_ finding: GenconfFinding, in file: String) {
    self.init(
      finding.id, finding.severity, finding.position, finding.message, fix: finding.fix,
      parameter: finding.parameter, source: finding.source)
    if finding.position == nil { self.file = file }
  }

  /// Creates a record for a finding in the cluster file.
  package init(_ finding: Finding) {
    self.init(
      finding.id, finding.severity, finding.position, finding.message,
      fix: finding.hint, parameter: "", source: .dcosforge)
  }

  private init(
    _ id: String, _ severity: Finding.Severity, _ place: SourcePosition?, _ message: String,
    fix: String, parameter: String, source: GenconfFinding.Source
  ) {
    self.id = id
    self.severity = severity
    self.parameter = parameter
    self.file = place?.file ?? ""
    self.line = place?.line ?? 0
    self.column = place?.column ?? 0
    self.message = message
    self.fix = fix
    self.source = source
  }
}

/// Formats all findings of `validate` as JSON, SARIF or GitHub Actions annotations.
package struct FindingReport: Encodable, Sendable {
  package let schema = 1
  /// This is the verdict of DC/OS's own validation rules, without dcosforge's additional checks. It
  /// is nil if the DC/OS configuration could not be evaluated.
  package var verdict: GenconfEvaluation.Verdict?
  package var findings: [FindingRecord]

  package init(verdict: GenconfEvaluation.Verdict?, findings: [FindingRecord]) {
    self.verdict = verdict
    self.findings = findings
  }

  private enum Name: CodingKey { case schema, verdict, findings }

  /// Encodes the findings. If the DC/OS configuration was not evaluated, `verdict` is written as
  /// null rather than omitted.
  package func encode(to encoder: any Encoder) throws {
    var container = encoder.container(keyedBy: Name.self)
    try container.encode(schema, forKey: .schema)
    try container.encode(verdict, forKey: .verdict)
    try container.encode(findings, forKey: .findings)
  }

  /// Returns the report with the paths under `directory` made relative to it, because code hosting
  /// services identify files by their path in the repository.
  package func relative(to directory: String) -> FindingReport {
    var report = self
    for index in findings.indices {
      var path = FilePath(findings[index].file).lexicallyNormalized()
      _ = path.removePrefix(FilePath(directory))
      report.findings[index].file = path.string
    }
    return report
  }

  /// Returns one GitHub Actions annotation per finding. The format is described in "Workflow
  /// commands for GitHub Actions" on docs.github.com.
  package var gitHubLines: [String] {
    findings.map { finding in
      let file = finding.file.isEmpty ? "" : "file=\(Self.property(finding.file)),"
      let place = finding.line == 0 ? file : "\(file)line=\(finding.line),col=\(finding.column),"
      let subject = finding.parameter.isEmpty ? "" : "\(finding.parameter): "
      let fix = finding.fix.isEmpty ? "" : "; \(finding.fix)"
      return "::\(finding.severity.rawValue) \(place)title=\(Self.property(finding.id))::"
        + Self.data(subject + finding.message + fix)
    }
  }

  private static func data(_ text: String) -> String {
    text.replacing("%", with: "%25").replacing("\r", with: "%0D").replacing("\n", with: "%0A")
  }

  private static func property(_ text: String) -> String {
    data(text).replacing(":", with: "%3A").replacing(",", with: "%2C")
  }

  /// Returns the findings as a SARIF 2.1.0 (OASIS) log, which code hosting services can import.
  package var sarif: JSONValue {
    .object([
      "$schema": .string("https://json.schemastore.org/sarif-2.1.0.json"),
      "version": .string("2.1.0"),
      "runs": .array([
        .object([
          "tool": .object([
            "driver": .object([
              "name": .string("dcosforge"),
              "rules": .array(
                Set(findings.map(\.id)).sorted().map { .object(["id": .string($0)]) }),
            ])
          ]),
          "results": .array(findings.map(Self.result)),
        ])
      ]),
    ])
  }

  /// Returns a path as a URI reference (RFC 3986). Everything except unreserved characters and
  /// slashes is percent-encoded.
  private static func uri(of path: String) -> String {
    let text = path.utf8.map { byte in
      let character = Character(Unicode.Scalar(byte))
      let isPlain =
        character.isASCII
        && (character.isLetter || character.isNumber || "-._~/".contains(character))
      return isPlain ? String(character) : "%" + SHA256Sum.hexadecimal([byte]).uppercased()
    }
    return (path.hasPrefix("/") ? "file://" : "") + text.joined()
  }

  private static func result(_ finding: FindingRecord) -> JSONValue {
    let subject = finding.parameter.isEmpty ? "" : "\(finding.parameter): "
    let fix = finding.fix.isEmpty ? "" : "; \(finding.fix)"
    var place = JSONValue.object([
      "artifactLocation": .object(["uri": .string(uri(of: finding.file))])
    ])
    if finding.line > 0 {
      let region = JSONValue.object([
        "startLine": .integer(finding.line), "startColumn": .integer(finding.column),
      ])
      place = place.adding([.init(name: "region", value: region)])
    }
    return .object([
      "ruleId": .string(finding.id), "level": .string(finding.severity.rawValue),
      "message": .object(["text": .string(subject + finding.message + fix)]),
      "locations": .array(finding.file.isEmpty ? [] : [.object(["physicalLocation": place])]),
    ])
  }
}
