import ForgeModel
import ForgeSupport

/// The expansion of references to environment variables in one cluster file.
struct EnvironmentReferences {
  /// The most bytes to which one file's references may expand, which is also the maximum file size.
  private static let referenceLimit = YAMLReader.Limits().bytes

  let environment: [String: String]
  private var expandedBytes = 0

  init(environment: [String: String]) { self.environment = environment }

  /// Expands `${env:NAME}` and `${env:NAME:-default}`. `$${` produces a literal `${`.
  mutating func replace(
    in text: String, of node: YAMLNode
  ) throws(Finding) -> String {
    var result = ""
    var rest = text[...]
    while let start = rest.firstRange(of: "${") {
      let before = rest[..<start.lowerBound]
      rest = rest[start.upperBound...]
      if before.hasSuffix("$") {
        result += before.dropLast() + "${"
        continue
      }
      guard rest.hasPrefix("env:"), let end = rest.firstIndex(of: "}") else {
        throw Finding(
          id: "bad-reference", "\"${\" must begin ${env:NAME} or ${env:NAME:-default}",
          hint: "write $${ for a literal ${", at: node.position)
      }
      let value = try value(of: rest[..<end].dropFirst(4), at: node.position)
      expandedBytes += value.utf8.count
      guard expandedBytes <= Self.referenceLimit else {
        throw Finding(
          id: "yaml-limit",
          "variables expand the file by more than \(ByteCount(bytes: Int64(Self.referenceLimit)))",
          at: node.position)
      }
      result += before + value
      rest = rest[rest.index(after: end)...]
    }
    return result + rest
  }

  private func value(of reference: Substring, at position: SourcePosition) throws(Finding)
    -> String
  {
    let separator = reference.firstRange(of: ":-")
    let name = reference[..<(separator?.lowerBound ?? reference.endIndex)]
    let isName =
      name.utf8.first.map { !(0x30...0x39).contains($0) } == true
      && name.allSatisfy { $0.isASCII && ($0.isLetter || $0.isNumber || $0 == "_") }
    guard isName else {
      throw Finding(
        id: "bad-reference", "\"\(name.excerpt)\" is not a valid environment variable name",
        at: position)
    }
    let value = environment[String(name)]
    if let separator, value?.isEmpty != false { return String(reference[separator.upperBound...]) }
    guard let value else {
      throw Finding(
        id: "undefined-variable", "the environment variable \(name.excerpt) is not set",
        hint: "set it, or add a default: ${env:\(name.excerpt):-value}", at: position)
    }
    return value
  }
}
