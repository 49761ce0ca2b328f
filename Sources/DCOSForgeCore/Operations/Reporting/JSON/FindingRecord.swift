package import ForgeGenconf
package import ForgeModel
package import ForgeSupport
import SystemPackage

/// An error or warning of `validate`, for machine-readable output.
package struct FindingRecord: Encodable, Sendable {
  /// The stable name of the rule.
  package var id: String
  package var severity: Finding.Severity
  /// The DC/OS parameter concerned, or empty.
  package var parameter: String
  /// The path of the file concerned, or empty.
  package var file: String
  /// The line, counted from 1, or 0 if there is no position.
  package var line: Int
  /// The column, counted in characters from 1, or 0 if there is no position.
  package var column: Int
  package var message: String
  /// The advice, which is empty if the message already says what to do.
  package var fix: String
  /// Whether DC/OS's installer also reports the finding, or only dcosforge does.
  package var source: GenconfFinding.Source

  package init(_ finding: GenconfFinding, in file: String) {
    self.init(
      finding.id, finding.severity, finding.position, finding.message, fix: finding.fix,
      parameter: finding.parameter, source: finding.source)
    if finding.position == nil { self.file = file }
  }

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

/// The findings of `validate` as JSON, SARIF or GitHub Actions annotations.
package struct FindingReport: Encodable, Sendable {
  package let schema = 1
  /// The verdict of DC/OS's own rules alone, or nil if the configuration could not be evaluated.
  package var verdict: GenconfEvaluation.Verdict?
  package var findings: [FindingRecord]

  package init(verdict: GenconfEvaluation.Verdict?, findings: [FindingRecord]) {
    self.verdict = verdict
    self.findings = findings
  }

  private enum Name: CodingKey { case schema, verdict, findings }

  /// Encodes the report, with a nil `verdict` as null rather than omitted.
  package func encode(to encoder: any Encoder) throws {
    var container = encoder.container(keyedBy: Name.self)
    try container.encode(schema, forKey: .schema)
    try container.encode(verdict, forKey: .verdict)
    try container.encode(findings, forKey: .findings)
  }

  /// Returns the report with paths relative to `directory`, because code hosting services identify
  /// files by their path in the repository.
  package func relative(to directory: String) -> FindingReport {
    var report = self
    for index in findings.indices {
      var path = FilePath(findings[index].file).lexicallyNormalized()
      _ = path.removePrefix(FilePath(directory))
      report.findings[index].file = path.string
    }
    return report
  }

  /// The annotations, as described in "Workflow commands for GitHub Actions" on docs.github.com.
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

  /// The findings as a SARIF 2.1.0 (OASIS) log.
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

  /// Returns a path as a URI reference (RFC 3986).
  private static func uri(of path: String) -> String {
    let text = path.utf8.map { byte in
      let character = Character(Unicode.Scalar(byte))
      let isPlain =
        character.isASCII
        && (character.isLetter || character.isNumber || "-._~/".contains(character))
      return isPlain ? String(character) : "%" + [byte].hexadecimal.uppercased()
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
