import CYAML

package struct YAMLEvent {
  package enum Kind {
    case streamStart, streamEnd, documentStart, documentEnd, alias, scalar
    case sequenceStart, sequenceEnd, mappingStart, mappingEnd
  }

  package var kind: Kind
  /// The line of the event's start. Lines and columns count from 1.
  package var line: Int
  package var column: Int
  /// The position in the input, in Unicode scalars.
  package var range: Range<Int>
  /// The anchor that a node defines, or that an alias refers to.
  package var anchor: String?
  var tag: String?
  package var text: String
  package var style: YAMLNode.Style
}

package struct YAMLParseError: Error {
  package var problem: String
  /// A line and column, counted from 1, or a byte offset for an encoding error.
  var place: Place

  enum Place {
    case byte(Int)
    case line(Int, column: Int)
  }
}

/// The events that libyaml's parser yields for one input.
@safe package struct YAMLEvents: ~Copyable {
  private let parser: OpaquePointer

  /// Creates a parser that keeps its own copy of the bytes.
  package init(_ bytes: [UInt8]) throws(YAMLParseError) {
    let opened = unsafe bytes.withUnsafeBufferPointer { buffer in
      unsafe cyaml_open(buffer.baseAddress, buffer.count)
    }
    guard let opened = unsafe opened else {
      throw YAMLParseError(problem: "out of memory", place: .byte(0))
    }
    unsafe parser = opened
  }

  deinit { unsafe cyaml_close(parser) }

  /// Returns the next event. It must not be called again after `streamEnd`.
  package mutating func next() throws(YAMLParseError) -> YAMLEvent {
    var raw = unsafe cyaml_event()
    var fault = unsafe cyaml_fault()
    guard unsafe cyaml_next(parser, &raw, &fault) else { throw unsafe YAMLParseError(fault) }
    return unsafe YAMLEvent(raw)
  }
}

extension YAMLEvent {
  fileprivate init(_ raw: cyaml_event) {
    kind =
      switch unsafe raw.kind {
      case .streamStart: .streamStart
      case .streamEnd: .streamEnd
      case .documentStart: .documentStart
      case .documentEnd: .documentEnd
      case .alias: .alias
      case .scalar: .scalar
      case .sequenceStart: .sequenceStart
      case .sequenceEnd: .sequenceEnd
      case .mappingStart: .mappingStart
      case .mappingEnd: .mappingEnd
      }
    unsafe line = Int(raw.line) + 1
    unsafe column = Int(raw.column) + 1
    unsafe range = Int(raw.start)..<Int(max(raw.start, raw.end))
    unsafe anchor = raw.anchor.map { unsafe String(cString: $0) }
    unsafe tag = raw.tag.map { unsafe String(cString: $0) }
    unsafe text = String(
      decoding: UnsafeBufferPointer(start: raw.text, count: raw.length), as: UTF8.self)
    style =
      switch unsafe raw.style {
      case .plain: .plain
      case .singleQuoted: .singleQuoted
      case .doubleQuoted: .doubleQuoted
      case .literal: .literal
      case .folded: .folded
      }
  }
}

extension YAMLParseError {
  fileprivate init(_ raw: cyaml_fault) {
    let problem = unsafe raw.problem.map { unsafe String(cString: $0) } ?? "malformed YAML"
    let context = unsafe raw.context.map { unsafe " " + String(cString: $0) } ?? ""
    self.problem = problem + context
    self.place =
      unsafe raw.is_encoding
      ? unsafe .byte(Int(raw.offset))
      : unsafe .line(Int(raw.line) + 1, column: Int(raw.column) + 1)
  }
}
