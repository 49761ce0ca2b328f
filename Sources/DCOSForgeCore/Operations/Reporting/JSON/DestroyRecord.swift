/// What `destroy` removed as a JSON value, schema 1.
package struct DestroyRecord: Encodable, Sendable {
  /// The version of this form.
  package var schema = 1
  package var cluster: String
  /// The objects in words: `domain dcos-lxb001`.
  package var removed: [String]

  package init(cluster: String, removed: [String]) {
    self.cluster = cluster
    self.removed = removed
  }
}
