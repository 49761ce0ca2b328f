import ForgeEvents
import ForgeRedaction
import ForgeSupport

/// A piece of HTML.
///
/// Text from outside comes in through ``init(_:without:)`` only: escaped, so that it can become no
/// markup, and without secrets. Names of elements and attributes are literals of our own.
struct HTML: Sendable, ExpressibleByStringLiteral {
  let markup: String

  /// A text of our own.
  init(stringLiteral text: StaticString) { markup = Self.escaped("\(text)") }

  /// A text from anywhere.
  init(_ text: String, without secrets: Redaction) { markup = Self.escaped(secrets.text(text)) }

  private init(markup: String) { self.markup = markup }

  /// An element.
  static func tag(
    _ name: StaticString, _ attributes: KeyValuePairs<StaticString, HTML> = [:],
    _ content: [HTML] = []
  ) -> HTML {
    let attributes = attributes.map { " \($0.key)=\"\($0.value.markup)\"" }.joined()
    let inside = content.map(\.markup).joined()
    // Those have no end tag.
    let isVoid = ["meta", "input"].contains("\(name)")
    return HTML(markup: "<\(name)\(attributes)>" + (isVoid ? "" : "\(inside)</\(name)>"))
  }

  /// A number, with its unit in CSS or SVG.
  init(_ number: Double, _ unit: StaticString = "") {
    markup = "\((number * 1000).rounded() / 1000)\(unit)"
  }

  /// The content of an element that holds no markup and no text from outside: a style sheet.
  init(style: StaticString) { markup = "\(style)" }

  /// Pieces one after the other.
  init(_ pieces: [HTML]) { markup = pieces.map(\.markup).joined() }

  /// What could steer a reader's eyes, such as a mark that turns text round, is replaced as for a
  /// terminal.
  private static func escaped(_ text: String) -> String {
    var escaped = ""
    for character in TerminalText(text).content.unicodeScalars {
      switch character {
      case "&": escaped += "&amp;"
      case "<": escaped += "&lt;"
      case ">": escaped += "&gt;"
      case "\"": escaped += "&quot;"
      case "'": escaped += "&#39;"
      default: escaped.unicodeScalars.append(character)
      }
    }
    return escaped
  }
}
