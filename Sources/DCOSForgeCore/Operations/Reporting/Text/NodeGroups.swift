import ForgeModel
import ForgeSupport

extension ClusterSpec {
  /// Replaces the node's name and address with placeholders, to compare nodes' messages.
  func generalized(_ text: String, of name: NodeName?) -> String {
    guard let name else { return text }
    let address = node(name).map { text.replacingWord("\($0.address)", with: "ADDRESS") }
    return (address ?? text).replacingWord(name.description, with: "NODE")
  }

  /// Groups the nodes whose messages differ only in the node's name and address.
  func folded(_ texts: [(node: NodeName, text: String)]) -> [(nodes: [NodeName], text: String)] {
    texts.gathered { generalized($0.text, of: $0.node) }.map { group in
      let (node, text) = group[0]
      return (
        group.map(\.node), group.allSatisfy { $0.text == text } ? text : generalized(text, of: node)
      )
    }
  }
}

extension String {
  /// Replaces whole words only, so that `10.0.0.1` does not match within `10.0.0.13`.
  fileprivate func replacingWord(_ word: String, with other: String) -> String {
    var text = ""
    var rest = self[...]
    while let range = rest.firstRange(of: word) {
      let neighbors = [self[..<range.lowerBound].last, rest[range.upperBound...].first]
      let isPart = neighbors.contains { $0?.isLetter == true || $0?.isNumber == true }
      text += rest[..<range.lowerBound] + (isPart ? word : other)
      rest = rest[range.upperBound...]
    }
    return text + rest
  }
}
