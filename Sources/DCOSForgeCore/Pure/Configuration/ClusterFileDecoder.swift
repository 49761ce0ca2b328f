import ForgeModel
import ForgeRedaction
import ForgeSupport

/// Reads a tree into values by a table of keys and collects every finding.
struct ClusterFileDecoder {
  /// The most findings that are kept; one more says that there were others.
  static let maximumFindings = 200

  private var references: EnvironmentReferences
  /// What was found, in the order it was met.
  private(set) var findings: [Finding] = []
  /// Where each key that was given has its value, by path: `network.cidr`, `nodes[2].address`.
  private(set) var places: [String: SourcePosition] = [:]
  /// The keys whose value began with `~/`.
  private(set) var homePaths: Set<String> = []
  /// The paths whose value could not be used.
  private var broken: Set<String> = []
  /// The paths that hold one of these.
  private var tainted: Set<String> = []

  init(environment: [String: String]) {
    references = EnvironmentReferences(environment: environment)
  }

  /// Records a finding.
  mutating func report(_ finding: Finding) {
    if !isFull {
      findings.append(finding)
    } else if findings.count == Self.maximumFindings {
      findings.append(
        Finding(
          id: "too-many-findings", "more findings were omitted", hint: "fix these first"))
    }
  }

  /// Whether no more findings are kept, so that none need be worded.
  private var isFull: Bool { findings.count >= Self.maximumFindings }

  /// Records that the value at a path is of no use.
  private mutating func refuse(
    _ path: String, _ id: String, _ message: String, hint: String = "", at position: SourcePosition
  ) {
    markBroken(path)
    report(Finding(id: id, message, hint: hint, at: position))
  }

  private mutating func markBroken(_ path: String) {
    broken.insert(path)
    tainted.formUnion(Self.ancestors(of: path))
  }

  /// Whether a path, all above it and all below it could be used, so that rules over it make sense.
  func isSound(_ path: String) -> Bool {
    !broken.contains(path) && !tainted.contains(path)
      && broken.isDisjoint(with: Self.ancestors(of: path))
  }

  /// The paths above one: `nodes[2]`, `nodes` and the root for `nodes[2].address`.
  private static func ancestors(of path: String) -> [String] {
    guard !path.isEmpty else { return [] }
    return [""]
      + path.indices.filter { path[$0] == "." || path[$0] == "[" }.map { String(path[..<$0]) }
  }

  // MARK: mappings

  /// Reads a mapping; an empty value counts as a mapping without keys.
  mutating func section<Root>(
    _ node: YAMLNode, _ keys: [Key<Root>], at path: String, into root: inout Root
  ) {
    guard acceptsTag(of: node, at: path) else { return }
    var pairs: [YAMLPair] = []
    switch node.content {
    case .mapping(let written): pairs = written
    case .scalar where node.isNull: break
    default:
      refuse(
        path, "wrong-type", "\(label(path)) must be a section with keys, not \(node.kindName)",
        at: node.position)
      return
    }
    let (values, guessed) = index(pairs, known: keys.map(\.name), at: path)
    for key in keys {
      let keyPath = path.isEmpty ? key.name : "\(path).\(key.name)"
      if let value = values[key.name] {
        places[keyPath] = value.position
        key.decode(value, keyPath, &self, &root)
      } else if guessed.contains(key.name) {
        markBroken(keyPath)
      } else if key.isRequired {
        refuse(
          keyPath, "missing-key", "\(label(path)) is missing the required key \"\(key.name)\"",
          at: node.position)
      }
    }
  }

  /// The values by key; unknown and repeated keys are reported, and the known keys that unknown
  /// ones probably stand for are returned.
  private mutating func index(_ pairs: [YAMLPair], known: [String], at path: String) -> (
    values: [String: YAMLNode], guessed: Set<String>
  ) {
    var values: [String: YAMLNode] = [:]
    var first: [String: SourcePosition] = [:]
    var guessed: Set<String> = []
    var merges: YAMLNode?
    for pair in pairs {
      guard case .scalar(let name, _) = pair.key.content else {
        report(
          Finding(
            id: "bad-key", "a key must be a string, not \(pair.key.kindName)", at: pair.key.position
          ))
        continue
      }
      if let earlier = first[name] {
        report(
          Finding(
            id: "duplicate-key",
            "duplicate key \"\(name.excerpt)\", first defined at line \(earlier.line), column "
              + "\(earlier.column)",
            hint: "remove one of the two", at: pair.key.position))
        continue
      }
      first[name] = pair.key.position
      if known.contains(name) {
        values[name] = pair.value
        continue
      }
      if pair.key.content == .scalar("<<", .plain) {
        merges = pair.value
        continue
      }
      // A place for anchors, as in Compose files.
      if path.isEmpty, name.hasPrefix("x-") { continue }
      let guess = isFull ? nil : guess(name, pair.value, among: known.filter { values[$0] == nil })
      guess.map { _ = guessed.insert($0) }
      report(unknown(pair.key, name, guess: guess, known: known, at: path))
    }
    // https://yaml.org/type/merge.html: own keys win, then those of earlier mappings.
    for mapping in merges.map({ mappings(toMerge: $0) }) ?? [] {
      let merged = index(mapping, known: known, at: path)
      values.merge(merged.values) { own, _ in own }
      guessed.formUnion(merged.guessed)
    }
    return (values, guessed)
  }

  private mutating func mappings(toMerge node: YAMLNode) -> [[YAMLPair]] {
    var items = [node]
    if case .sequence(let list) = node.content { items = list }
    return items.compactMap { item in
      if case .mapping(let pairs) = item.content { return pairs }
      report(
        Finding(
          id: "wrong-type", "<< merges a section or a list of sections, not \(item.kindName)",
          at: item.position))
      return nil
    }
  }

  /// `disks: [...]` means `data_disks`, although `disk` is spelled more like it.
  private func guess(_ name: String, _ value: YAMLNode, among known: [String]) -> String? {
    if case .sequence = value.content, let key = known.first(where: { $0.hasSuffix("_\(name)") }) {
      return key
    }
    return nearest(to: name, among: known)
  }

  private func unknown(
    _ key: YAMLNode, _ name: String, guess: String?, known: [String], at path: String
  ) -> Finding {
    let sections = isFull ? [] : ClusterFile.sections(with: name, below: path)
    let hint =
      if let guess {
        "did you mean \"\(guess)\"?"
      } else if !sections.isEmpty {
        "this key belongs in \(sections.joined(separator: " or "))"
      } else {
        "valid keys: \(known.joined(separator: ", "))"
      }
    return Finding(
      id: "unknown-key", "unknown key \"\(name.excerpt)\" in \(label(path))", hint: hint,
      at: key.position)
  }

  // MARK: sequences

  /// Reads a sequence of mappings; nil when the value is no sequence.
  mutating func sections<Part>(
    _ node: YAMLNode, of blank: Part, _ keys: [Key<Part>], at path: String
  ) -> [Part]? {
    guard let items = items(of: node, at: path) else { return nil }
    return items.enumerated().map { index, item in
      var part = blank
      let itemPath = "\(path)[\(index)]"
      places[itemPath] = item.position
      section(item, keys, at: itemPath, into: &part)
      return part
    }
  }

  /// Reads a sequence of scalars; nil when the value is of no use.
  mutating func list<Value>(
    _ node: YAMLNode, of type: ScalarType<Value>, orOne: Bool, at path: String
  ) -> [Value]? {
    if orOne, case .scalar = node.content {
      return scalar(node, as: type, at: path).map { [$0] }
    }
    guard let items = items(of: node, at: path) else { return nil }
    var values: [Value] = []
    for (index, item) in items.enumerated() {
      let itemPath = "\(path)[\(index)]"
      places[itemPath] = item.position
      if let value = scalar(item, as: type, at: itemPath) { values.append(value) }
    }
    return values
  }

  private mutating func items(of node: YAMLNode, at path: String) -> [YAMLNode]? {
    guard acceptsTag(of: node, at: path) else { return nil }
    guard case .sequence(let items) = node.content else {
      refuse(
        path, "wrong-type", "\(label(path)) must be a list, not \(node.kindName)",
        hint: node.isNull ? "write [] for an empty list, or remove the key" : "",
        at: node.position)
      return nil
    }
    return items
  }

  // MARK: scalars

  /// Reads a scalar; nil after a finding.
  mutating func scalar<Value>(
    _ node: YAMLNode, as type: ScalarType<Value>, at path: String
  ) -> Value? {
    guard acceptsTag(of: node, at: path) else { return nil }
    guard case .scalar(let written, let style) = node.content else {
      refuse(
        path, "wrong-type", "\(label(path)) must be \(type.name), not \(node.kindName)",
        at: node.position)
      return nil
    }
    guard !node.isNull else {
      refuse(
        path, "missing-value", "\(label(path)) has no value; it must be \(type.name)",
        hint: "set a value, or remove the key to use the default", at: node.position)
      return nil
    }
    let text: String
    do throws(Finding) { text = try references.replace(in: written, of: node) } catch {
      markBroken(path)
      report(error)
      return nil
    }
    guard style == .plain || !type.isPlainOnly || text != written else {
      refuse(
        path, "wrong-type", "\(label(path)) must be \(type.name), not a quoted string",
        hint: "remove the quotes", at: node.position)
      return nil
    }
    return convert(text, style, as: type, at: path, position: node.position)
  }

  private mutating func convert<Value>(
    _ text: String, _ style: YAMLNode.Style, as type: ScalarType<Value>, at path: String,
    position: SourcePosition
  ) -> Value? {
    var text = text
    // A block ends with a line break that nobody means.
    if style == .literal || style == .folded, text.hasSuffix("\n") { text.removeLast() }
    guard !text.unicodeScalars.contains(where: { $0.properties.generalCategory == .control }) else {
      refuse(
        path, "bad-value", "\(label(path)) must not contain line breaks or control characters",
        at: position)
      return nil
    }
    if type.isPath, text.expandingHome(references.environment) != text {
      text = text.expandingHome(references.environment)
      homePaths.insert(path)
    }
    do throws(ScalarFault) {
      let value = try type.read(text)
      // A path may have such a character, but it rarely does on purpose.
      if let name = text.unicodeScalars.lazy.filter(\.isBlankLike).compactMap(SavedText.name).first
      {
        report(
          Finding(
            id: "hidden-character", severity: .warning, "\(label(path)) contains \(name)",
            hint: "remove it, unless it is intended", at: position))
      }
      return value
    } catch {
      // The text may come from a variable, which no line of the file shows.
      let shown = Redaction().text(text).withoutURLPassword.excerpt
      refuse(
        path, "bad-value", "\(label(path)) must be \(type.name), not \"\(shown)\"",
        hint: error.reason, at: position)
      return nil
    }
  }

  private mutating func acceptsTag(of node: YAMLNode, at path: String) -> Bool {
    guard let tag = node.tag else { return true }
    refuse(
      path, "unexpected-tag", "\(label(path)) has the tag \(tag.excerpt)",
      hint: "YAML tags are not supported in a cluster file; remove it", at: node.position)
    return false
  }

  private func label(_ path: String) -> String { path.isEmpty ? "the cluster file" : path }
}

extension YAMLNode {
  /// Whether the node is YAML's null: empty, `~` or `null` without quotes.
  var isNull: Bool {
    guard case .scalar(let text, .plain) = content else { return false }
    return ["", "~", "null", "Null", "NULL"].contains(text)
  }

  /// What it is called in messages.
  var kindName: String {
    switch content {
    case .scalar where isNull: "empty"
    case .scalar: "a single value"
    case .sequence: "a list"
    case .mapping: "a section"
    }
  }
}
