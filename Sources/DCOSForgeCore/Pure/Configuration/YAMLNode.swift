package import ForgeModel

/// A YAML node as written, without resolved types or merge keys. Each reader applies its own
/// schema: the cluster file uses the type that each key expects, and DC/OS's config.yaml uses YAML
/// 1.1 as PyYAML implements it.
package struct YAMLNode: Hashable, Sendable {
  package enum Style: Sendable {
    /// The unquoted style, the only one for a number, a Boolean or null.
    case plain
    case singleQuoted
    case doubleQuoted
    case literal
    case folded
  }

  package enum Content: Hashable, Sendable {
    /// A text whose escapes and line folding are already resolved.
    case scalar(String, Style)
    case sequence([YAMLNode])
    /// The pairs in file order. Keys may be any node, and may repeat.
    case mapping([YAMLPair])
  }

  package var content: Content
  /// The resolved explicit tag, such as `tag:yaml.org,2002:str`, `!mine` or `!`.
  package var tag: String?
  /// The start of the node. For an alias, it is that of the alias and not of the anchor.
  package var position: SourcePosition
  /// The number of nodes in the subtree, including this one, with every alias expanded.
  var weight: Int
  /// The size of the subtree's scalars and tags, with every alias expanded.
  var textBytes: Int
  /// The number of nesting levels in the subtree, including this node.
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
  package var key: YAMLNode
  package var value: YAMLNode

  package init(key: YAMLNode, value: YAMLNode) {
    self.key = key
    self.value = value
  }
}
