import ForgeModel

/// The normal form of DC/OS parameter values, in which different YAML spellings are equal. The
/// installer converts every value to a string, and lists and mappings to JSON, so `true` equals
/// `'true'`, and a list equals its JSON text.
package enum ParameterValue {
  /// Returns each parameter's normal form, or nil if the installer could not parse the file.
  static func all(in config: [UInt8]) -> [String: String]? {
    guard let document = try? PythonYAML.load(config, file: "", version: .default),
      case .dictionary(let pairs) = document.value
    else { return nil }
    var values: [String: String] = [:]
    for pair in pairs {
      let name = pair.key.shown.split(whereSeparator: \.isWhitespace).joined(separator: "_")
      values[name] = text(of: pair.value)
    }
    return values
  }

  /// Returns the normal form of YAML whose lines were joined into one, such as `- a - b`.
  package static func of(spelling: String) -> String? {
    let lines = spelling.hasPrefix("- ") ? "\n" + spelling.replacing(" - ", with: "\n- ") : spelling
    return all(in: Array("value: \(lines)\n".utf8))?["value"]
  }

  /// Returns a value's common YAML spellings, each as the lines that would follow its key.
  package static func spellings(of value: String) -> [[String]] {
    let quotes: [(String) -> String] = [
      { $0 }, { "'\($0.replacing("'", with: "''"))'" }, { PythonJSON.dump(.string($0)) ?? $0 },
    ]
    var found = quotes.map { [" " + $0(value)] }
    let booleanSpellings = [
      "true": ["True", "TRUE", "yes", "on"], "false": ["False", "FALSE", "no", "off"],
    ]
    found += booleanSpellings[value, default: []].map { [" " + $0] }
    if case .list(let items)? = try? PythonJSON.load(value) {
      for quote in quotes {
        let texts = items.map { quote($0.shown) }
        found += [", ", ","].map { [" [\(texts.joined(separator: $0))]"] }
        found += ["", " ", "  ", "    "].map { indent in texts.map { "\(indent)- \($0)" } }
      }
    }
    // Keep only the spellings that parse back to the same value, because some texts mean something
    // else without quotes.
    return found.filter { lines in
      let separator = lines.first?.drop { $0 == " " }.hasPrefix("- ") == true ? "\n" : ""
      let file = "value:" + separator + lines.joined(separator: "\n") + "\n"
      return all(in: Array(file.utf8))?["value"] == value
    }
  }

  private static func text(of value: PythonValue) -> String? {
    guard case .string(let text) = value else { return PythonJSON.dump(sorted(value)) }
    guard ["[", "{"].contains(text.first), let json = try? PythonJSON.load(text) else {
      return text
    }
    return PythonJSON.dump(sorted(json))
  }

  private static func sorted(_ value: PythonValue) -> PythonValue {
    switch value {
    case .list(let items): .list(items.map(sorted))
    case .dictionary(let pairs):
      .dictionary(
        pairs.map { PythonPair(key: $0.key, value: sorted($0.value)) }
          .sorted { $0.key.shown < $1.key.shown })
    default: value
    }
  }
}
