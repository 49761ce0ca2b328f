import ForgeRedaction
import ForgeSupport

/// A fragment of safely escaped HTML. Untrusted text can enter only through ``init(_:without:)``,
/// which escapes it and redacts secrets.
struct HTML: Sendable, ExpressibleByStringLiteral {
  let markup: String

  init(stringLiteral text: StaticString) { markup = Self.escaped("\(text)") }

  init(_ text: String, without secrets: Redaction) { markup = Self.escaped(secrets.text(text)) }

  private init(markup: String) { self.markup = markup }

  static func tag(
    _ name: StaticString, _ attributes: KeyValuePairs<StaticString, HTML> = [:],
    _ content: [HTML] = []
  ) -> HTML {
    let attributes = attributes.map { " \($0.key)=\"\($0.value.markup)\"" }.joined()
    let inside = content.map(\.markup).joined()
    // Void elements have no end tag.
    let isVoid = ["meta", "input"].contains("\(name)")
    return HTML(markup: "<\(name)\(attributes)>" + (isVoid ? "" : "\(inside)</\(name)>"))
  }

  init(_ number: Double, _ unit: StaticString = "") {
    markup = "\((number * 1000).rounded() / 1000)\(unit)"
  }

  /// Creates the content of a `style` element. It is not escaped, so it must contain no markup.
  init(style: StaticString) { markup = "\(style)" }

  init(_ pieces: [HTML]) { markup = pieces.map(\.markup).joined() }

  /// Escapes special characters, and replaces misleading ones such as bidirectional overrides.
  private static func escaped(_ text: String) -> String {
    TerminalText(text).content.unicodeScalars.map { entities[$0] ?? String($0) }.joined()
  }

  private static let entities: [Unicode.Scalar: String] = [
    "&": "&amp;", "<": "&lt;", ">": "&gt;", "\"": "&quot;", "'": "&#39;",
  ]
}
