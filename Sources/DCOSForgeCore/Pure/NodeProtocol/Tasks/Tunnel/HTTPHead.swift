/// The start line and header fields of an HTTP/1 message (RFC 9112). The tunnel reads nothing else
/// of a message. Each character stands for one byte, so that other fields pass unchanged.
package struct HTTPHead: Sendable {
  /// The most bytes in a head. nginx accepts 32 KiB.
  package static let sizeLimit = 64 << 10
  private static let lineEnd: [UInt8] = [0x0D, 0x0A]

  private let startLine: String
  private var fields: [String]

  package init(_ startLine: String, _ fields: [String]) {
    self.startLine = startLine
    self.fields = fields
  }

  /// Removes the head from the start of `bytes`, or returns nil if it is not complete yet.
  package init?(takingFrom bytes: inout [UInt8]) {
    guard let end = bytes.firstRange(of: Self.lineEnd + Self.lineEnd) else { return nil }
    let lines = bytes[..<end.lowerBound].split(whereSeparator: Self.lineEnd.contains).map {
      String(String.UnicodeScalarView($0.map { Unicode.Scalar($0) }))
    }
    self.init(lines.first ?? "", Array(lines.dropFirst()))
    bytes.removeFirst(end.upperBound)
  }

  package var bytes: [UInt8] {
    ([startLine] + fields + [""]).flatMap { line in
      line.unicodeScalars.map { UInt8(truncatingIfNeeded: $0.value) } + Self.lineEnd
    }
  }

  var method: String { String(startLine.prefix { $0 != " " }) }
  var target: String { String(startLine.split(separator: " ").dropFirst().first ?? "") }
  package var status: Int? { NodeNumbers.HTTPStatus.read(target) }

  /// The value of a field. Those of a repeated field are joined, so none of them goes unseen.
  package subscript(name: String) -> String? {
    get {
      let values = fields.filter { Self.isField($0, name) }.map {
        $0.dropFirst(name.count + 1).split(whereSeparator: \.isWhitespace).joined(separator: " ")
      }
      return values.isEmpty ? nil : values.joined(separator: ", ")
    }
    set {
      fields.removeAll { Self.isField($0, name) }
      if let newValue { fields.append("\(name): \(newValue)") }
    }
  }

  private static func isField(_ line: String, _ name: String) -> Bool {
    line.prefix(name.count + 1).lowercased() == name.lowercased() + ":"
  }

  /// Returns a whole response of plain text.
  package static func response(_ status: String, _ text: String) -> [UInt8] {
    let body = Array("dcosforge: \(text)\n".utf8)
    let fields = [
      "Content-Type: text/plain; charset=utf-8", "Content-Length: \(body.count)",
      "X-Content-Type-Options: nosniff", "Connection: close",
    ]
    return HTTPHead("HTTP/1.1 \(status)", fields).bytes + body
  }
}
