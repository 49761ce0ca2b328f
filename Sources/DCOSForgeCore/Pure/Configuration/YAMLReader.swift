import CYAML
package import ForgeModel
import ForgeSupport

/// A parser of untrusted bytes into YAML documents with source positions. It preserves repeated
/// keys, tags and quoting, and leaves scalars and merge keys for callers to interpret.
package struct YAMLReader: Sendable {
  /// The bounds on the memory and time that parsing any input may take.
  package struct Limits: Sendable {
    package var bytes = 1 << 20
    /// The nesting depth, also inside aliases. libyaml's running time grows with its square.
    package var depth = 64
    /// The number of nodes before aliases are expanded.
    package var nodes = 100_000
    package var expandedNodes = 200_000
    /// The size of all scalars and tags after aliases and tag prefixes are expanded.
    package var expandedBytes = 4 << 20
    /// The number of `%TAG` lines, each of which libyaml compares with all the others.
    package var directives = 100

    package init() {}
  }

  package static var library: String {
    "libyaml " + (unsafe String(cString: cyaml_version()))
  }

  package struct Reading: Sendable {
    /// The documents before the first error. An empty document is an empty plain scalar.
    package var documents: [YAMLNode]
    /// The error that stopped the parser, without its `sourceLine`.
    package var fault: Finding?
  }

  package var limits: Limits

  package init(limits: Limits = Limits()) { self.limits = limits }

  package func read(_ bytes: [UInt8], file: String) -> Reading {
    let hasByteOrderMark = bytes.starts(with: SavedText.byteOrderMark)
    var reading = Reading(documents: [], fault: nil)
    do throws(Finding) {
      try refuseUnreadable(bytes, file: file)
      let content = hasByteOrderMark ? Array(bytes.dropFirst(3)) : bytes
      var composer = try YAMLComposer(content, file: file, limits: limits)
      while let document = try composer.nextDocument() { reading.documents.append(document) }
    } catch { reading.fault = error }
    return reading
  }

  private func refuseUnreadable(_ bytes: [UInt8], file: String) throws(Finding) {
    let start = SourcePosition(file: file, line: 1, column: 1)
    guard bytes.count <= limits.bytes else {
      throw Finding(
        id: "yaml-limit", "the file is larger than \(ByteCount(bytes: Int64(limits.bytes)))",
        hint: "a cluster file has a few hundred lines; is this the right file?", at: start)
    }
    if let encoding = SavedText.foreignEncoding(of: bytes) {
      throw Finding(
        id: "yaml-encoding", "the file is \(encoding)", hint: "save it as UTF-8", at: start)
    }
    let directives = bytes.split(whereSeparator: { $0 == 0x0A || $0 == 0x0D })
      .count { $0.starts(with: "%TAG".utf8) }
    guard directives <= limits.directives else {
      throw Finding(
        id: "yaml-limit", "the file has more than \(limits.directives) %TAG lines", at: start)
    }
  }
}

/// A builder of trees from libyaml's events that enforces the reader's limits.
private struct YAMLComposer: ~Copyable {
  private var events: YAMLEvents
  private let bytes: [UInt8]
  private let file: String
  private let limits: YAMLReader.Limits
  private var anchors: [String: YAMLNode] = [:]
  /// The anchors of nodes that are still being parsed, to which an alias would be recursive.
  private var open: Set<String> = []
  private var nodes = 0
  private var expandedNodes = 0
  private var expandedBytes = 0

  init(_ bytes: [UInt8], file: String, limits: YAMLReader.Limits) throws(Finding) {
    self.bytes = bytes
    self.file = file
    self.limits = limits
    do throws(YAMLParseError) { self.events = try YAMLEvents(bytes) } catch {
      throw Finding(id: "yaml-limit", error.problem)
    }
  }

  mutating func nextDocument() throws(Finding) -> YAMLNode? {
    while true {
      let event = try next()
      switch event.kind {
      case .streamEnd: return nil
      case .documentStart:
        anchors = [:]
        return try compose(try next(), depth: 1)
      default: continue
      }
    }
  }

  private mutating func next() throws(Finding) -> YAMLEvent {
    do throws(YAMLParseError) { return try events.next() } catch { throw finding(for: error) }
  }

  private mutating func compose(_ event: YAMLEvent, depth: Int) throws(Finding) -> YAMLNode {
    let position = SourcePosition(file: file, line: event.line, column: event.column)
    guard depth <= limits.depth else {
      throw Finding(
        id: "yaml-limit", "nested more than \(limits.depth) levels deep", at: position)
    }
    if event.kind == .alias { return try resolve(event.anchor ?? "", at: position, depth: depth) }
    nodes += 1
    expandedNodes += 1
    guard nodes <= limits.nodes else {
      throw Finding(id: "yaml-limit", "more than \(limits.nodes) values", at: position)
    }
    try expand(by: event.text.utf8.count + (event.tag?.utf8.count ?? 0), at: position)
    if let anchor = event.anchor { open.insert(anchor) }
    let content = try compose(contentOf: event, depth: depth)
    let node = YAMLNode(content, tag: event.tag, position: position)
    if let anchor = event.anchor {
      open.remove(anchor)
      anchors[anchor] = node
    }
    return node
  }

  private mutating func compose(contentOf event: YAMLEvent, depth: Int) throws(Finding)
    -> YAMLNode.Content
  {
    switch event.kind {
    case .sequenceStart:
      var items: [YAMLNode] = []
      var item = try next()
      while item.kind != .sequenceEnd {
        items.append(try compose(item, depth: depth + 1))
        item = try next()
      }
      return .sequence(items)
    case .mappingStart:
      var pairs: [YAMLPair] = []
      var key = try next()
      while key.kind != .mappingEnd {
        let node = try compose(key, depth: depth + 1)
        pairs.append(YAMLPair(key: node, value: try compose(try next(), depth: depth + 1)))
        key = try next()
      }
      return .mapping(pairs)
    default: return .scalar(event.text, event.style)
    }
  }

  private mutating func resolve(_ name: String, at position: SourcePosition, depth: Int)
    throws(Finding) -> YAMLNode
  {
    guard !open.contains(name) else {
      throw Finding(
        id: "recursive-alias", "the alias *\(name.excerpt) is used inside the value it refers to",
        at: position)
    }
    guard var node = anchors[name] else {
      throw Finding(
        id: "undefined-alias", "no anchor &\(name.excerpt) is defined before this alias",
        hint: "quote the value if the asterisk is part of it", at: position)
    }
    expandedNodes += node.weight
    guard expandedNodes <= limits.expandedNodes else {
      throw Finding(
        id: "yaml-limit", "aliases expand the file to more than \(limits.expandedNodes) values",
        at: position)
    }
    guard depth + node.height - 1 <= limits.depth else {
      throw Finding(
        id: "yaml-limit", "aliases nest the file more than \(limits.depth) levels deep",
        at: position)
    }
    try expand(by: node.textBytes, at: position)
    node.position = position
    return node
  }

  private mutating func expand(by count: Int, at position: SourcePosition) throws(Finding) {
    expandedBytes += count
    guard expandedBytes > limits.expandedBytes else { return }
    let limit = ByteCount(bytes: Int64(limits.expandedBytes))
    throw Finding(
      id: "yaml-limit", "aliases or tags expand the file to more than \(limit)", at: position)
  }

  private func finding(for fault: YAMLParseError) -> Finding {
    switch fault.place {
    case .line(let line, let column):
      let position = SourcePosition(file: file, line: line, column: column)
      let isFlow = SourceText(bytes).line(at: position)?.contains(where: "{[".contains) ?? false
      return Finding(
        id: "yaml-syntax", fault.problem,
        hint: isFlow ? "inside { } and [ ], quote values that contain any of [ ] { } , : #" : "",
        at: position)
    case .byte(let offset):
      let before = SourceText(Array(bytes.prefix(offset)))
      let position = SourcePosition(
        file: file, line: before.lines.count,
        column: (before.lines.last?.unicodeScalars.count ?? 0) + 1)
      return Finding(
        id: "yaml-encoding", fault.problem, hint: "the file must be UTF-8 text", at: position)
    }
  }
}
