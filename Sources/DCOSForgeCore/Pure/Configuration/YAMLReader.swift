import CYAML
package import ForgeModel
import ForgeSupport

/// Parses untrusted bytes as YAML into documents with source positions, or into one finding that
/// explains the failure. The reader preserves what is written, including repeated keys, tags and
/// quoting, and leaves the interpretation of scalars and merge keys to its callers. ``Limits``
/// bounds its memory and time for any input.
package struct YAMLReader: Sendable {
  /// These limits bound the memory and time that parsing one input may take.
  package struct Limits: Sendable {
    /// The input may be at most this many bytes long.
    package var bytes = 1 << 20
    /// This limits the nesting depth, including the levels inside aliases. libyaml's running time
    /// grows with the square of the depth.
    package var depth = 64
    /// This limits the number of YAML nodes before aliases are expanded.
    package var nodes = 100_000
    /// This limits the number of YAML nodes after all aliases are expanded.
    package var expandedNodes = 200_000
    /// This limits the total size of scalars and tags after all aliases and tag prefixes are
    /// expanded.
    package var expandedBytes = 4 << 20
    /// This limits the number of `%TAG` lines, because libyaml compares each one with all the
    /// others.
    package var directives = 100

    package init() {}
  }

  /// Returns the name and version of the underlying YAML library.
  package static var library: String {
    "libyaml " + (unsafe String(cString: cyaml_version()))
  }

  /// Contains the parsed documents and the error, if any, that stopped the parser.
  package struct Reading: Sendable {
    /// These are the documents before the first error. An empty document is represented as an empty
    /// plain scalar.
    package var documents: [YAMLNode]
    /// This is the error that stopped the parser, or nil if the whole input was read. Its
    /// `sourceLine` is not filled in yet.
    package var fault: Finding?
  }

  package var limits: Limits

  package init(limits: Limits = Limits()) { self.limits = limits }

  /// Parses every document in the input. `file` is the file name to use in source positions.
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

/// Builds `YAMLNode` trees from libyaml's events while enforcing the reader's limits.
private struct YAMLComposer: ~Copyable {
  private var events: YAMLEvents
  private let bytes: [UInt8]
  private let file: String
  private let limits: YAMLReader.Limits
  private var anchors: [String: YAMLNode] = [:]
  /// These anchors belong to nodes that are still being parsed, so an alias to one of them is
  /// recursive.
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

  /// Returns the next document, or nil at the end of the input.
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
