/// What is known of a parameter of DC/OS's configuration as a JSON value, schema 1.
package struct ParameterRecord: Encodable, Sendable {
  /// The version of this form.
  package var schema = 1
  package var parameter: String
  package var meaning: String
  package var type: String
  /// What a value must be; absent when anything of the type is good.
  package var rule: String?
  /// What holds without a value, branch by branch where that differs.
  package var values: [String]
  package var releases: String
  /// What another value means for nodes that run.
  package var change: String
  package var advice: String?
}
