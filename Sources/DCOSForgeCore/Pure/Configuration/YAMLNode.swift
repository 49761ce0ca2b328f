package import ForgeModel

/// Represents a YAML node exactly as written, without resolving types or merge keys. Plain scalars
/// keep their text, so that each reader can apply its own schema. The cluster file is read by the
/// type that each key expects, and DC/OS's config.yaml by YAML 1.1 as PyYAML implements it.
package struct YAMLNode: Hashable, Sendable {
  package enum Style: Sendable {
    /// The scalar is unquoted. Only a plain scalar can be a number, a Boolean or null.
    case plain
    case singleQuoted
    case doubleQuoted
    /// The scalar is a block that starts with `|`.
    case literal
    /// The scalar is a block that starts with `>`.
    case folded
  }

  package enum Content: Hashable, Sendable {
    /// The scalar's text has its escapes and line folding already resolved.
    case scalar(String, Style)
    case sequence([YAMLNode])
    /// The pairs are in file order. Keys may be any node, and may repeat.
    case mapping([YAMLPair])
  }

  package var content: Content
  /// This is the resolved explicit tag, such as `tag:yaml.org,2002:str`, `!mine` or `!`. It is nil
  /// if the node has no tag.
  package var tag: String?
  /// This is where the node starts. For an alias, it is the position of the alias and not of the
  /// anchor.
  package var position: SourcePosition
  /// This is the number of nodes in the subtree, including this node, with every alias expanded.
  var weight: Int
  /// This is the total size of the subtree's scalars and tags, with every alias expanded.
  var textBytes: Int
  /// This is the number of nesting levels in the subtree, including this node.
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

package struct YAMLPair: Hashable, Sendable {
  /// This is the key of a mapping entry, which may be any YAML node and not only a scalar.
  package var key: YAMLNode
  package var value: YAMLNode

  package init(key: YAMLNode, value: YAMLNode) {
    self.key = key
    self.value = value
  }
}
