import ForgeModel

extension Sequence<NodeName> {
  /// The names as `--node` takes them, such as `lxb00[1-3],lxzk01`.
  var nodeSet: String {
    let names = Set(self).sorted().map { name -> (stem: Substring, digits: Substring) in
      let text = name.description
      let count = Swift.min(9, text.reversed().prefix(while: \.isNumber).count)
      return (text.dropLast(count), text.suffix(count))
    }
    return names.gathered { "\($0.stem) \($0.digits.count)" }.map { names in
      var (stem, numbers) = (String(names[0].stem), names.map(\.digits))
      guard numbers.count > 1 else { return stem + numbers[0] }
      while numbers.allSatisfy({ $0.first == numbers[0].first }) {
        stem += numbers[0].prefix(1)
        numbers = numbers.map { $0.dropFirst() }
      }
      var ranges: [(first: Substring, last: Substring)] = []
      for number in numbers {
        if let last = ranges.last.flatMap({ Int($0.last) }), Int(number) == last + 1 {
          ranges[ranges.count - 1].last = number
        } else {
          ranges.append((number, number))
        }
      }
      let texts = ranges.map { $0.first == $0.last ? "\($0.first)" : "\($0.first)-\($0.last)" }
      return "\(stem)[\(texts.joined(separator: ","))]"
    }.joined(separator: ",")
  }
}

extension Sequence {
  /// The elements in groups of equal keys, each group at the place of its first.
  func gathered<Key: Hashable>(by key: (Element) -> Key) -> [[Element]] {
    var places: [Key: Int] = [:]
    var groups: [[Element]] = []
    for element in self {
      let key = key(element)
      if let place = places[key] {
        groups[place].append(element)
      } else {
        places[key] = groups.count
        groups.append([element])
      }
    }
    return groups
  }
}

extension ClusterSpec {
  /// The text with `NODE` and `ADDRESS` for those of a node: what nodes that fail alike share.
  func generalized(_ text: String, of name: NodeName?) -> String {
    guard let name else { return text }
    let address = node(name).map { text.replacingWord("\($0.address)", with: "ADDRESS") }
    return (address ?? text).replacingWord(name.description, with: "NODE")
  }

  /// What nodes say alike, once: as it is where they say the same, else generalized.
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
  /// Leaves `n10` alone for `n1`, and `10.0.0.13` for `10.0.0.1`.
  fileprivate func replacingWord(_ word: String, with other: String) -> String {
    var (text, rest) = ("", self[...])
    while let range = rest.firstRange(of: word) {
      let neighbors = [self[..<range.lowerBound].last, rest[range.upperBound...].first]
      let isPart = neighbors.contains { $0?.isLetter == true || $0?.isNumber == true }
      text += rest[..<range.lowerBound] + (isPart ? word : other)
      rest = rest[range.upperBound...]
    }
    return text + rest
  }
}
