package struct DestroyRecord: Encodable, Sendable {
  package var schema = 1
  package var cluster: String
  /// The removed objects, such as `domain dcos-lxb001`.
  package var removed: [String]

  package init(cluster: String, removed: [String]) {
    self.cluster = cluster
    self.removed = removed
  }
}
