import ForgeConfiguration
package import ForgeModel

extension WrittenParameter {
  /// Returns the top-level parameters of a DC/OS configuration, in file order. In a block-style
  /// file, each keeps its original lines, because earlier releases of dcosforge recorded those
  /// lines as what DC/OS's installation files were generated from. A file that is not a mapping
  /// counts as a single parameter.
  package static func all(in config: [UInt8]) -> [WrittenParameter] {
    let values = ParameterValue.all(in: config)
    var parameters = written(in: config)
    for index in parameters.indices {
      let name = parameters[index].name.filter { !$0.isWhitespace }
      parameters[index].value = values?[name]
    }
    // Add the parameters that come from a merge key, which have no lines of their own.
    let named = Set(parameters.map { $0.name.filter { !$0.isWhitespace } })
    for (name, value) in (values ?? [:]).sorted(by: { $0.key < $1.key }) where !named.contains(name)
    {
      parameters.append(WrittenParameter(name: name, lines: [value]))
      parameters[parameters.count - 1].value = value
    }
    return parameters
  }

  private static func written(in config: [UInt8]) -> [WrittenParameter] {
    let lines = SourceText(config).lines
    // Any DC/OS version will do here, because the rewrites that let libyaml parse what PyYAML
    // accepts are the same for all versions and preserve line numbers.
    let bytes = PyYAMLDialect(version: .default).read(config, file: "").bytes
    guard let outline = try? GenconfOutline(bytes) else {
      return [
        WrittenParameter(name: "config.yaml", lines: lines.map(String.init), isCompound: true)
      ]
    }
    guard outline.isBlock else {
      let text = String(decoding: bytes, as: UTF8.self).unicodeScalars
      return outline.entries.map {
        $0.parameter(in: text, linesInsideScalars: outline.linesInsideScalars)
      }
    }
    var starts = outline.entries[...]
    var parameters: [WrittenParameter] = []
    for (number, line) in zip(1..., lines) {
      let isInside = outline.linesInsideScalars.contains(number)
      guard isInside || !Self.isComment(line) else { continue }
      if let entry = starts.first, entry.key.line == number {
        starts.removeFirst()
        parameters.append(entry.parameter(startingAt: line))
      } else if parameters.isEmpty || line.hasPrefix("...") && !isInside {
        // Document markers such as `---` and `...` count as parameters, because earlier dcosforge
        // releases included them when they recorded a configuration.
        let parts = line.split(separator: ":", maxSplits: 1).map(String.init)
        parameters.append(
          WrittenParameter(name: parts.first ?? "", lines: Array(parts.dropFirst())))
      } else {
        parameters[parameters.count - 1].lines.append(String(line))
      }
    }
    return parameters.map(\.trimmed)
  }

  fileprivate static func isComment(_ line: some StringProtocol) -> Bool {
    let first = line.first { $0 != " " && $0 != "\t" }
    return first == nil || first == "#"
  }

  /// The parameter without the trailing blank lines that a block scalar picks up.
  fileprivate var trimmed: WrittenParameter {
    var trimmed = self
    while trimmed.lines.last?.allSatisfy(\.isWhitespace) == true, trimmed.lines.count > 1 {
      trimmed.lines.removeLast()
    }
    return trimmed
  }
}

/// The positions of the top-level parameters in the text of a DC/OS configuration.
private struct GenconfOutline {
  struct Entry {
    var key: YAMLEvent
    /// The range of the value, in Unicode scalars from the start of the file.
    var value: Range<Int>
    var isCompound: Bool
  }

  private struct NotAMappingError: Error {}

  var entries: [Entry] = []
  /// Whether the top-level mapping is in block style, with each key at the start of a line.
  var isBlock = false
  /// The numbers of the lines that start inside a quoted or block scalar.
  var linesInsideScalars: Set<Int> = []

  init(_ bytes: [UInt8]) throws {
    let text = Array(String(decoding: bytes, as: UTF8.self).unicodeScalars)
    var events = try YAMLEvents(bytes)
    var root: Int?
    var open: [YAMLEvent.Kind] = []
    var entry: Entry?
    while true {
      let event = try events.next()
      switch event.kind {
      case .streamStart, .documentStart: continue
      case .streamEnd, .documentEnd:
        guard root != nil else { throw NotAMappingError() }
        return
      case .mappingEnd, .sequenceEnd: open.removeLast()
      case .mappingStart, .sequenceStart, .scalar, .alias:
        let lines = Self.linesInside(event, text)
        linesInsideScalars.formUnion(lines)
        if let root, open.count == 1, entry == nil {
          guard event.kind == .scalar else { throw NotAMappingError() }
          if entries.isEmpty { isBlock = event.column == 1 && event.range.lowerBound == root }
          entry = Entry(key: event, value: event.range, isCompound: false)
          continue
        }
        if open.count == 1 { entry?.value = event.range }
        if !lines.isEmpty || event.kind == .scalar && open.dropFirst().contains(.mappingStart) {
          entry?.isCompound = true
        }
        if event.kind == .mappingStart || event.kind == .sequenceStart {
          guard root != nil || event.kind == .mappingStart else { throw NotAMappingError() }
          root = root ?? event.range.lowerBound
          open.append(event.kind)
          continue
        }
      }
      guard open.count == 1, var done = entry else { continue }
      done.value = done.value.lowerBound..<max(done.value.lowerBound, event.range.upperBound)
      entries.append(done)
      entry = nil
    }
  }

  private static func linesInside(_ event: YAMLEvent, _ text: [Unicode.Scalar]) -> Range<Int> {
    guard event.kind == .scalar, event.style != .plain else { return 0..<0 }
    var written = text[event.range]
    if event.style == .literal || event.style == .folded {
      // A block scalar's range extends to the start of the next line or token, so trim the final
      // line break and indentation.
      while written.last == " " { written.removeLast() }
      if written.last == "\n" { written.removeLast() }
      if written.last == "\r" { written.removeLast() }
    }
    let breaks = String(String.UnicodeScalarView(written)).count { $0.isNewline }
    return event.line + 1..<event.line + 1 + breaks
  }
}

extension GenconfOutline.Entry {
  /// Creates the parameter from the line with its key. The caller appends the remaining lines.
  func parameter(startingAt line: Substring) -> WrittenParameter {
    var name = line.prefix { $0 != ":" }
    var rest = line.dropFirst(name.count)
    if key.style != .plain || key.column > 1 || key.text.contains(":") {
      rest = line.dropFirst(key.column - 1 + key.range.count).drop { $0 != ":" }
      name = plainName[...]
    }
    return WrittenParameter(
      name: String(name), lines: rest.count > 1 ? [String(rest.dropFirst())] : [],
      isCompound: isCompound)
  }

  /// Extracts the parameter from a flow-style file, where a value may start or end within a line.
  func parameter(
    in text: String.UnicodeScalarView, linesInsideScalars: Set<Int>
  ) -> WrittenParameter {
    let start = text.index(text.startIndex, offsetBy: value.lowerBound)
    let written = String(text[start..<text.index(text.startIndex, offsetBy: value.upperBound)])
    let first = 1 + String(text[..<start]).count { $0.isNewline }
    let lines = zip(
      first..., written.split(omittingEmptySubsequences: false, whereSeparator: \.isNewline)
    )
    .filter { number, line in
      linesInsideScalars.contains(number) || !WrittenParameter.isComment(line)
    }
    return WrittenParameter(
      name: plainName, lines: lines.map { String($0.1) }, isCompound: isCompound)
  }

  private var plainName: String {
    key.text.split(whereSeparator: \.isWhitespace).joined(separator: "_")
  }
}
