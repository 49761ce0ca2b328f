/// Describes a DC/OS configuration parameter, for JSON output.
package struct ParameterRecord: Encodable, Sendable {
  package var schema = 1
  package var parameter: String
  package var meaning: String
  package var type: String
  /// This is the constraint that a value must satisfy. The field is absent if any value of the
  /// parameter's type is valid.
  package var rule: String?
  /// This lists the parameter's default value, separately for each DC/OS release series if the
  /// default differs between them.
  package var values: [String]
  package var releases: String
  /// This describes how a change to the parameter affects running nodes.
  package var change: String
  package var advice: String?
}
