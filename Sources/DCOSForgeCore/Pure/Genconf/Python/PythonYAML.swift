import ForgeConfiguration
import ForgeModel
import ForgeSupport

/// The installer's YAML parser: YAML 1.1, the safe loader, a single document and ASCII only. Its
/// image sets no locale, so Python 3.6 fails at the first non-ASCII byte. The sources are PyYAML
/// 3.12 (DC/OS up to 2.1), PyYAML 5.3.1 (DC/OS 2.2) and `dcos_installer/config.py`.
package struct PythonYAML {
  struct Failure: Error {
    /// Whether the installer would crash with a traceback rather than report invalid YAML.
    var isCrash: Bool
    var message: String
    var position: SourcePosition?
    var fix = ""
    /// Whether the file exceeds a limit of dcosforge's parser, so that DC/OS might still accept it.
    var isOwnLimit = false
  }

  struct Document {
    var value: PythonValue
    /// The position of each top-level key's last occurrence.
    var keys: [String: SourcePosition]
    var values: [String: SourcePosition]
    /// The repetitions of top-level keys, each at the later occurrence.
    var repeated: [(name: String, position: SourcePosition)]
    /// The node of each top-level key, so that a finding can point inside a value.
    var nodes: [String: YAMLNode]
  }

  static func load(_ bytes: [UInt8], file: String, version: DCOSVersion) throws(Failure)
    -> Document
  {
    let start = SourcePosition(file: file, line: 1, column: 1)
    if let encoding = SavedText.foreignEncoding(of: bytes) {
      throw Failure(
        isCrash: bytes.contains { $0 >= 0x80 },
        message: "encoded as \(encoding); the installer reads ASCII only", position: start,
        fix: "save it as ASCII, or as UTF-8 without a byte order mark")
    }
    if let index = bytes.firstIndex(where: { $0 >= 0x80 }) {
      let before = SourceText(Array(bytes[..<index]))
      let position = SourcePosition(
        file: file, line: before.lines.count, column: (before.lines.last?.count ?? 0) + 1)
      throw Failure(
        isCrash: true,
        message: "\(SavedText.character(at: index, of: bytes)); the installer reads ASCII only",
        position: position,
        fix: bytes.starts(with: SavedText.byteOrderMark)
          ? "save it as UTF-8 without a byte order mark" : "use ASCII only, comments included")
    }
    let dialect = PyYAMLDialect(version: version)
    let (reading, bytes) = dialect.read(bytes, file: file)
    if let fault = reading.fault {
      throw Failure(
        isCrash: fault.id == "recursive-alias", message: fault.message, position: fault.position,
        isOwnLimit: fault.id == "yaml-limit")
    }
    if let fault = dialect.fault(in: bytes, file: file) { throw fault }
    guard reading.documents.count <= 1 else {
      throw Failure(
        isCrash: false, message: "contains more than one YAML document",
        position: reading.documents[1].position)
    }
    guard let root = reading.documents.first else {
      throw Failure(isCrash: true, message: "the file is empty", position: start)
    }
    return try document(root)
  }

  private static func document(_ root: YAMLNode) throws(Failure) -> Document {
    let value = try construct(root)
    var document = Document(value: value, keys: [:], values: [:], repeated: [], nodes: [:])
    guard case .dictionary = value, case .mapping(let written) = root.content else {
      return document
    }
    let own = Set(written.map(\.key.position))
    for pair in try flattened(written, of: root) {
      guard case .string(let name) = try construct(key: pair.key) else { continue }
      if let earlier = document.keys[name], own.contains(earlier) {
        document.repeated.append((name, pair.key.position))
      }
      document.keys[name] = pair.key.position
      document.values[name] = pair.value.position
      document.nodes[name] = pair.value
    }
    return document
  }

  // MARK: Construction

  static func construct(_ node: YAMLNode) throws(Failure) -> PythonValue {
    let tag = try tag(of: node)
    switch tag {
    case "str", "null", "bool", "int", "float", "timestamp", "binary":
      return try scalar(tag, of: node)
    case "seq":
      guard case .sequence(let items) = node.content else { throw unexpected(node, "a sequence") }
      var values: [PythonValue] = []
      for item in items { values.append(try construct(item)) }
      return .list(values)
    case "map": return .dictionary(try mapping(node))
    case "set":
      _ = try mapping(node)
      return .opaque("set")
    case "omap", "pairs": return .list(try tuples(node))
    default:
      throw Failure(
        isCrash: false, message: "unsupported tag \(tag.excerpt)", position: node.position)
    }
  }

  private static func unexpected(_ node: YAMLNode, _ wanted: String) -> Failure {
    Failure(isCrash: false, message: "expected \(wanted)", position: node.position)
  }

  /// Returns the explicit or implicit tag, with a standard one shortened to a name such as `str`.
  private static func tag(of node: YAMLNode) throws(Failure) -> String {
    let prefix = "tag:yaml.org,2002:"
    if let tag = node.tag, tag != "!" {
      return tag.hasPrefix(prefix) ? String(tag.dropFirst(prefix.count)) : tag
    }
    switch node.content {
    case .sequence: return "seq"
    case .mapping: return "map"
    case .scalar(let text, let style):
      return style == .plain || node.tag == "!" ? YAML11.implicitTag(of: text) : "str"
    }
  }

  private static func construct(key node: YAMLNode) throws(Failure) -> PythonValue {
    guard try tag(of: node) == "value" else { return try construct(node) }
    return .string(try text(of: node))
  }

  private static func mapping(_ node: YAMLNode) throws(Failure) -> [PythonPair] {
    guard case .mapping(let written) = node.content else { throw unexpected(node, "a mapping") }
    var pairs = PythonDictionary()
    for pair in try flattened(written, of: node) {
      let key = try construct(key: pair.key)
      guard key.isHashable else {
        throw Failure(
          isCrash: false, message: "a key that is a list or a mapping", position: pair.key.position)
      }
      pairs.set(key, try construct(pair.value))
    }
    return pairs.pairs
  }

  /// Expands merge keys (`<<`), placing the merged pairs before the mapping's own pairs.
  private static func flattened(_ pairs: [YAMLPair], of node: YAMLNode) throws(Failure)
    -> [YAMLPair]
  {
    var merged: [YAMLPair] = []
    var own: [YAMLPair] = []
    for pair in pairs {
      guard try tag(of: pair.key) == "merge" else {
        own.append(pair)
        continue
      }
      switch pair.value.content {
      case .mapping(let inner): merged += try flattened(inner, of: pair.value)
      case .sequence(let items):
        var parts: [[YAMLPair]] = []
        for item in items {
          guard case .mapping(let inner) = item.content else {
            throw unexpected(item, "a mapping to merge")
          }
          parts.append(try flattened(inner, of: item))
        }
        merged += parts.reversed().joined()
      case .scalar: throw unexpected(pair.value, "a mapping to merge")
      }
    }
    return merged + own
  }

  private static func tuples(_ node: YAMLNode) throws(Failure) -> [PythonValue] {
    guard case .sequence(let items) = node.content else { throw unexpected(node, "a sequence") }
    var values: [PythonValue] = []
    for item in items {
      guard case .mapping(let pairs) = item.content, pairs.count == 1 else {
        throw unexpected(item, "a mapping with one entry")
      }
      values.append(.list([try construct(pairs[0].key), try construct(pairs[0].value)]))
    }
    return values
  }

  /// Returns a scalar's text, or a mapping's text under YAML 1.1's default value key `=`.
  private static func text(of node: YAMLNode) throws(Failure) -> String {
    switch node.content {
    case .scalar(let text, _): return text
    case .mapping(let pairs):
      for pair in pairs where try tag(of: pair.key) == "value" { return try text(of: pair.value) }
      throw unexpected(node, "a scalar")
    case .sequence: throw unexpected(node, "a scalar")
    }
  }

  private static func scalar(_ tag: String, of node: YAMLNode) throws(Failure) -> PythonValue {
    let text = try text(of: node)
    if let value = YAML11.construct(tag, text) { return value }
    throw Failure(
      isCrash: tag != "binary", message: "\(text.excerpt) is not a valid \(tag)",
      position: node.position)
  }
}
