import ForgeSupport

extension Sequence<NodeName> {
  /// The names in the short syntax that `--node` accepts, such as `lxb00[1-3],lxzk01`.
  package var nodeSet: String {
    let names = Set(self).sorted().map { name -> (stem: Substring, digits: Substring) in
      let text = name.description
      let count = Swift.min(9, text.reversed().prefix(while: \.isNumber).count)
      return (text.dropLast(count), text.suffix(count))
    }
    return names.gathered { "\($0.stem) \($0.digits.count)" }.map { names in
      var stem = String(names[0].stem)
      var numbers = names.map(\.digits)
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
