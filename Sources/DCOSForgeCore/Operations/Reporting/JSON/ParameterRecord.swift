package struct ParameterRecord: Encodable, Sendable {
  package var schema = 1
  package var parameter: String
  package var meaning: String
  package var type: String
  /// The constraint on a value, or nil if any value of the type is valid.
  package var rule: String?
  /// The default value, for each DC/OS release series if they differ.
  package var values: [String]
  package var releases: String
  /// How a change to the parameter affects running nodes.
  package var change: String
  package var advice: String?
}
