import ForgeModel

/// The scripts that a configuration names for finding a node's addresses.
///
/// Source: `calculate_ip_detect_contents` and its siblings in `gen/calc.py`.
package struct DetectScripts {
  /// The parameters with a script's path, and those that give the script itself in its place.
  static let parameters = [
    (path: "ip_detect_filename", text: "ip_detect_contents"),
    (path: "ip_detect_public_filename", text: "ip_detect_public_contents"),
    (path: "ip6_detect_filename", text: "ip6_detect_contents"),
  ]

  private let given: [String: String]

  init(given: [String: String]) { self.given = given }

  /// Reads a configuration; one that cannot be read names only the usual script.
  package init(_ config: [UInt8]) {
    guard case .dictionary(let pairs)? = Self.value(of: config) else {
      self.init(given: [:])
      return
    }
    self.init(given: GenconfTexts(pairs).texts)
  }

  /// The latest release reads all that earlier ones do.
  static func value(of text: [UInt8]) -> PythonValue? {
    try? PythonYAML.load(text, file: "", version: DCOSVersion(2, 2, 0)).value
  }

  /// The paths that are read, as written, with their parameters.
  var paths: [(parameter: String, path: String)] {
    Self.parameters.compactMap { path, text in
      let usual = path == "ip_detect_filename" ? GenconfContents.usualScript : ""
      let written = given[path] ?? usual
      return given[text] != nil || written.isEmpty ? nil : (path, written)
    }
  }

  /// The paths that lead into `genconf/`, relative to it.
  package var fileNames: [String] {
    paths.map { GenconfContents.normalized($0.path) }.filter { $0.hasPrefix("genconf/") }
      .map { String($0.dropFirst("genconf/".count)) }
  }

  /// The script that nodes get as `detect_ip`; nil when it is missing.
  package func ipDetect(among contents: GenconfContents) -> String? {
    if let text = given["ip_detect_contents"] {
      guard case .string(let script)? = Self.value(of: Array(text.utf8)) else { return text }
      return script
    }
    return paths.first.flatMap { contents.text(at: $0.path) }
      .map { String(decoding: $0, as: UTF8.self) }
  }
}
