package import ForgeModel

/// A node of a YAML document as it was written: nothing is resolved, merged or converted.
///
/// Plain scalars keep their text, so that each reader applies the schema it needs (the cluster file
/// is read by the type that a key wants, DC/OS's own file by YAML 1.1 as PyYAML does).
package struct YAMLNode: Hashable, Sendable {
  /// How a scalar is written.
  package enum Style: Sendable {
    /// Without quotes; only such a scalar can be a number, a truth value or null.
    case plain
    case singleQuoted
    case doubleQuoted
    /// A `|` block.
    case literal
    /// A `>` block.
    case folded
  }

  /// What the node is.
  package enum Content: Hashable, Sendable {
    /// A scalar: its text after unescaping and folding.
    case scalar(String, Style)
    case sequence([YAMLNode])
    /// A mapping in file order; keys may be anything and may repeat.
    case mapping([YAMLPair])
  }

  /// What the node is.
  package var content: Content
  /// The explicit tag, resolved (`tag:yaml.org,2002:str`, `!mine`, `!`); nil when none is written.
  package var tag: String?
  /// Where the node begins; of an alias, where the alias stands.
  package var position: SourcePosition
  /// How many nodes it holds, itself included, with every alias counted in full.
  var weight: Int
  /// The bytes of its scalars and tags, with every alias counted in full.
  var textBytes: Int
  /// How many levels it has, itself included.
  var height: Int

  package init(_ content: Content, tag: String? = nil, position: SourcePosition) {
    self.content = content
    self.tag = tag
    self.position = position
    let children: [YAMLNode] =
      switch content {
      case .scalar: []
      case .sequence(let nodes): nodes
      case .mapping(let pairs): pairs.flatMap { [$0.key, $0.value] }
      }
    self.weight = children.reduce(1) { $0 + $1.weight }
    self.textBytes = children.reduce(tag?.utf8.count ?? 0) { $0 + $1.textBytes }
    if case .scalar(let text, _) = content { textBytes += text.utf8.count }
    self.height = 1 + (children.map(\.height).max() ?? 0)
  }
}

/// A key and its value in a mapping.
package struct YAMLPair: Hashable, Sendable {
  /// The key, which need not be a scalar.
  package var key: YAMLNode
  package var value: YAMLNode

  package init(key: YAMLNode, value: YAMLNode) {
    self.key = key
    self.value = value
  }
}
