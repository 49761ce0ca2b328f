package import ForgeModel

/// Contains DC/OS's predicted verdict on a configuration, and the problems that DC/OS would
/// overlook.
package struct GenconfEvaluation: Sendable {
  /// States whether DC/OS's own validation accepts the configuration.
  package enum Verdict: String, Codable, Sendable {
    case accepted
    /// DC/OS's installer rejects the configuration, either by reporting an invalid parameter or by
    /// crashing with a Python traceback.
    case rejected
  }

  /// This is the predicted result of DC/OS's own validation, or nil if the file exceeds a limit of
  /// dcosforge's parser. A value that passes validation but then breaks template rendering counts
  /// as accepted, and has a `generation-fails` finding.
  package var verdict: Verdict?
  /// This is true if DC/OS's installer would crash with a traceback that names no parameter.
  package var hasCrashed: Bool
  /// Lists the parameters that DC/OS's error output would name, sorted. An empty name refers to the
  /// file as a whole.
  package var reportedParameters: [String]
  /// Lists the keys that DC/OS does not recognize and silently ignores, sorted.
  package var ignoredKeys: [String]
  /// DC/OS's own findings come first, followed by those of dcosforge.
  package var findings: [GenconfFinding]
}

/// Describes a certain or likely problem in a DC/OS configuration.
package struct GenconfFinding: Hashable, Codable, Sendable {
  /// Identifies the program that detects the problem.
  package enum Source: String, Codable, Sendable {
    /// DC/OS's installer reports the problem itself.
    case dcos
    /// Only dcosforge reports the problem.
    case dcosforge
  }

  /// The ID is the stable name of the rule, such as `unknown-parameter`.
  package var id: String
  /// This is `error` if DC/OS rejects the configuration or if nodes are certain to break.
  package var severity: Finding.Severity
  /// This names the parameter that has the problem, and is empty if the finding concerns the file
  /// as a whole.
  package var parameter: String
  /// This is the problem's position in the file, or nil if the parameter does not appear there.
  package var position: SourcePosition?
  package var message: String
  /// This text says how to fix the problem, and is empty if the message already implies the fix.
  package var fix: String
  package var source: Source

  package init(
    id: String, severity: Finding.Severity = .error, parameter: String = "",
    position: SourcePosition? = nil, message: String, fix: String = "", source: Source
  ) {
    self.id = id
    self.severity = severity
    self.parameter = parameter
    self.position = position
    self.message = message
    self.fix = fix
    self.source = source
  }
}
