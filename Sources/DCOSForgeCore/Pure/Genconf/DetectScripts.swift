import ForgeModel

/// The address detection scripts, such as `ip-detect`, that a config.yaml refers to. The lookup
/// follows `calculate_ip_detect_contents` and related functions in `gen/calc.py`.
package struct DetectScripts {
  /// For each script, the parameter with its path, and the alternative parameter with its text.
  static let parameters = [
    (path: "ip_detect_filename", text: "ip_detect_contents"),
    (path: "ip_detect_public_filename", text: "ip_detect_public_contents"),
    (path: "ip6_detect_filename", text: "ip6_detect_contents"),
  ]

  private let given: [String: String]

  init(given: [String: String]) { self.given = given }

  /// Parses a config.yaml. If it is invalid, only the default `genconf/ip-detect` is assumed.
  package init(_ config: [UInt8]) {
    guard case .dictionary(let pairs)? = Self.value(of: config) else {
      self.init(given: [:])
      return
    }
    self.init(given: GenconfTexts(pairs).texts)
  }

  /// Parses YAML as DC/OS 2.2 does, which accepts everything that earlier versions accept.
  static func value(of text: [UInt8]) -> PythonValue? {
    try? PythonYAML.load(text, file: "", version: DCOSVersion(2, 2, 0)).value
  }

  /// The script paths that DC/OS would read, exactly as written, with their parameters.
  var paths: [(parameter: String, path: String)] {
    Self.parameters.compactMap { path, text in
      let usual = path == "ip_detect_filename" ? GenconfContents.defaultScript : ""
      let written = given[path] ?? usual
      return given[text] != nil || written.isEmpty ? nil : (path, written)
    }
  }

  package var fileNames: [String] {
    paths.map { GenconfContents.normalized($0.path) }.filter { $0.hasPrefix("genconf/") }
      .map { String($0.dropFirst("genconf/".count)) }
  }

  /// Returns the script that the nodes receive as `detect_ip`.
  package func ipDetect(among contents: GenconfContents) -> String? {
    if let text = given["ip_detect_contents"] {
      guard case .string(let script)? = Self.value(of: Array(text.utf8)) else { return text }
      return script
    }
    return paths.first.flatMap { contents.text(at: $0.path) }
      .map { String(decoding: $0, as: UTF8.self) }
  }
}
