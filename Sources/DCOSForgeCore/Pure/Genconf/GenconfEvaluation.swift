package import ForgeModel

/// DC/OS's predicted verdict on a configuration, and the problems that DC/OS would overlook.
package struct GenconfEvaluation: Sendable {
  package enum Verdict: String, Codable, Sendable {
    case accepted
    /// A report of an invalid parameter, or a crash with a Python traceback.
    case rejected
  }

  /// The result of DC/OS's validation, or nil if the file exceeds a limit of dcosforge's parser. A
  /// valid value that breaks template rendering is accepted, with a `generation-fails` finding.
  package var verdict: Verdict?
  /// Whether the installer would crash with a traceback that names no parameter.
  package var hasCrashed: Bool
  /// The parameters that DC/OS's errors would name, sorted. An empty name means the whole file.
  package var reportedParameters: [String]
  /// The keys that DC/OS does not recognize and silently ignores, sorted.
  package var ignoredKeys: [String]
  /// DC/OS's own findings, followed by those of dcosforge.
  package var findings: [GenconfFinding]
}

package struct GenconfFinding: Hashable, Codable, Sendable {
  package enum Source: String, Codable, Sendable {
    case dcos
    case dcosforge
  }

  /// The stable name of the rule, such as `unknown-parameter`.
  package var id: String
  /// The severity, which is `error` if DC/OS rejects the configuration or nodes will surely break.
  package var severity = Finding.Severity.error
  /// The parameter, or an empty string for the file as a whole.
  package var parameter = ""
  package var position: SourcePosition?
  package var message: String
  /// The way to fix the problem, which is empty if the message implies it.
  package var fix = ""
  package var source: Source
}
