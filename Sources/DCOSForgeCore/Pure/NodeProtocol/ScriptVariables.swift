package import ForgeModel

/// The parameters of a node script, which precede it as quoted assignments.
package struct ScriptVariables: ExpressibleByDictionaryLiteral {
  private var pairs: [(name: String, value: any ShellValue)]

  package init(dictionaryLiteral pairs: (String, any ShellValue)...) { self.pairs = pairs }

  static func + (first: Self, second: Self) -> Self {
    var all = first
    all.pairs += second.pairs
    return all
  }

  var text: String { pairs.map { "\($0.name)=\($0.value.quoted)\n" }.joined() }
  package var words: [String] { pairs.flatMap(\.value.shellWords) }
}

/// A value of a script's variable.
package protocol ShellValue {
  var shellWords: [String] { get }
  var quoted: String { get }
}

extension ShellValue {
  package var quoted: String { shellWords.joined().shellQuoted }
}

extension ShellValue where Self: CustomStringConvertible {
  package var shellWords: [String] { [description] }
}

extension String: ShellValue {}
extension Int: ShellValue {}
extension Int64: ShellValue {}
extension IPv4Address: ShellValue {}
extension SHA256Sum: ShellValue {}
extension DCOSVersion: ShellValue {}

extension Bool: ShellValue {
  package var shellWords: [String] { [self ? "1" : "0"] }
}

/// Nil becomes the empty string.
extension Optional: ShellValue where Wrapped: ShellValue {
  package var shellWords: [String] { self?.shellWords ?? [""] }
}

extension Array: ShellValue where Element: ShellValue {
  package var shellWords: [String] { flatMap(\.shellWords) }
  package var quoted: String { "(\(map(\.quoted).joined(separator: " ")))" }
}
