/// Text that is safe to print to a terminal, because its control characters are replaced. Only this
/// type creates escape sequences, and all output for users goes through it.
package struct TerminalText: Hashable, Sendable, ExpressibleByStringLiteral {
  package private(set) var content: String

  /// Sanitizes untrusted text, and keeps its tabs and line feeds.
  package init(_ text: String) { content = text.cleaned }

  package init(bytes: [UInt8]) { self.init(String(decoding: bytes, as: UTF8.self)) }

  /// Sanitizes untrusted text and applies a style, an SGR parameter (ECMA-48, section 8.3.117).
  package init(_ text: String, style: String) {
    content = "\u{1B}[\(style)m\(text.cleaned)\u{1B}[0m"
  }

  package init(stringLiteral text: String) { self.init(text) }

  package init(lines: [TerminalText]) {
    content = lines.map(\.content).joined(separator: "\n")
  }

  private init(sequence: String) { content = sequence }

  package static func + (one: TerminalText, other: TerminalText) -> TerminalText {
    TerminalText(sequence: one.content + other.content)
  }

  /// The sequence that resets the modes and colors that another program has left.
  package static let softReset = TerminalText(sequence: "\u{1B}[!p")
  /// The sequence that clears the screen and the scrollback buffer.
  package static let clearScreen = TerminalText(sequence: "\u{1B}[H\u{1B}[2J\u{1B}[3J")
  /// The sequence that clears the current line and moves the cursor to its start.
  package static let clearLine = TerminalText(sequence: "\r\u{1B}[K")

  /// Returns the sequence that moves up `count` lines and clears the screen from there down. It
  /// first returns to the first column, because an echoed key such as `^C` moves the cursor.
  package static func clear(lines count: Int) -> TerminalText {
    TerminalText(sequence: "\r\u{1B}[\(count)A\u{1B}[J")
  }
}

extension Unicode.Scalar {
  /// Whether the character could move the cursor, change the display, or reverse the text.
  fileprivate var controlsTerminal: Bool {
    guard value < 0x20 || value > 0x7E, self != "\t", self != "\n" else { return false }
    return switch properties.generalCategory {
    case .control, .lineSeparator, .paragraphSeparator: true
    // Persian and emoji are written with joiners and tags, which reorder and hide nothing.
    case .format: ![0x200C...0x200D, 0xE0020...0xE007F].contains { $0.contains(value) }
    default: false
    }
  }
}

extension Substring.UnicodeScalarView {
  /// Removes what follows an ESC (ECMA-48, sections 5.3 to 5.6), but never a line feed.
  fileprivate mutating func dropEscapeSequence() {
    // `ESC ]` starts a title or link. It ends with BEL, or with `ESC \`, which is dropped next.
    guard first != "]" else {
      self = drop { $0 >= " " }
      if first == "\u{07}" { removeFirst() }
      return
    }
    self = first == "[" ? dropFirst().drop { " "..."?" ~= $0 } : drop { " "..."/" ~= $0 }
    if let final = first, "0"..."~" ~= final { removeFirst() }
  }
}

extension String {
  /// The text without escape sequences and carriage returns. Any other character that could control
  /// a terminal becomes U+FFFD, except for tabs and line feeds.
  package var cleaned: String {
    let isPlain = utf8.allSatisfy { 0x20...0x7E ~= $0 || $0 == 0x0A || $0 == 0x09 }
    if isPlain { return self }
    var text = String.UnicodeScalarView()
    var rest = unicodeScalars[...]
    while let scalar = rest.popFirst() {
      if scalar == "\u{1B}" {
        rest.dropEscapeSequence()
      } else if scalar != "\r" {
        text.append(scalar.controlsTerminal ? "\u{FFFD}" : scalar)
      }
    }
    return String(text)
  }

  /// The cleaned text on one line, which can safely be truncated or padded to a width.
  package var printable: String {
    let text = cleaned
    guard text.utf8.contains(where: { $0 < 0x20 }) else { return text }
    return text.replacing("\t", with: " ").replacing("\n", with: "\u{FFFD}")
  }

  /// The text with `\uXXXX` for each terminal control character. JSON text still decodes the same.
  package var escaped: String {
    guard unicodeScalars.contains(where: \.controlsTerminal) else { return self }
    var text = ""
    for scalar in unicodeScalars {
      guard scalar.controlsTerminal else {
        text.unicodeScalars.append(scalar)
        continue
      }
      for unit in scalar.utf16 { text += "\\u" + unit.zeroPadded(to: 4, radix: 16) }
    }
    return text
  }

  /// The number of terminal columns. East Asian wide characters and emoji count as two.
  package var terminalWidth: Int {
    reduce(0) { $0 + ($1.unicodeScalars.first.map(Self.isWide) == true ? 2 : 1) }
  }

  private static func isWide(_ scalar: Unicode.Scalar) -> Bool {
    scalar.value >= 0x1100 && wideRanges.contains { $0.contains(scalar.value) }
  }

  private static let wideRanges: [ClosedRange<UInt32>] = [
    0x1100...0x115F, 0x2E80...0x303E, 0x3041...0xA4CF, 0xAC00...0xD7A3, 0xF900...0xFAFF,
    0xFE30...0xFE6F, 0xFF00...0xFF60, 0xFFE0...0xFFE6, 0x1F300...0x1FAFF, 0x20000...0x3FFFD,
  ]
}

extension String {
  package func padded(to width: Int) -> String {
    self + String(repeating: " ", count: max(0, width - terminalWidth))
  }

  package func cut(to width: Int) -> String {
    // The text is first limited to eight Unicode scalars per column, because one character can have
    // any number of scalars, although in legitimate text it rarely has many.
    let text = shortened(to: 8 * width)
    guard text.terminalWidth > width else { return text }
    var used = 0
    let kept = text.prefix {
      used += String($0).terminalWidth
      return used < width
    }
    return kept + (width > 0 ? "…" : "")
  }
}

extension Int {
  package func of(_ word: String) -> String { "\(self) \(word)\(self == 1 ? "" : "s")" }
}

extension StringProtocol {
  /// Returns the first `limit` Unicode scalars, with an ellipsis if the text was longer. The limit
  /// counts scalars because one character can have any number of them.
  package func shortened(to limit: Int) -> String {
    let rest = unicodeScalars.dropFirst(limit)
    return rest.isEmpty ? String(self) : String(self[..<rest.startIndex]) + "…"
  }

  /// The start of the text, with control characters escaped, for quoting in a message.
  package var excerpt: String {
    shortened(to: 60).unicodeScalars.map { scalar in
      scalar.properties.generalCategory == .control || scalar.properties.generalCategory == .format
        ? "\\u{" + String(scalar.value, radix: 16) + "}" : String(scalar)
    }.joined()
  }
}
