import ForgeModel
import ForgeNodeProtocol

/// Inputs as 96dbb5d recorded them on nodes. For an unchanged configuration they must not differ
/// from today's, or `up` would begin an upgrade that nobody asked for.
extension GenerationInputs {
  /// The shipped ip-detect, which differs between the two formats in its comments only.
  private static let shippedDetect = (old: "c3f94f7a8ebbbc3b", new: "10f647146fca6da6")

  /// Translates the lines of a record that say in format 1 what these inputs say.
  func translating(_ recorded: String, of config: [UInt8]) -> String {
    let old = Self.format1(of: config)
    var lines = [
      "genconf/ip-detect \(Self.shippedDetect.old)":
        self["genconf/ip-detect"] == Self.shippedDetect.new
        ? "genconf/ip-detect \(Self.shippedDetect.new)" : nil
    ]
    for input in old {
      let name = input.name.filter { !"\"' ".contains($0) }
      lines[input.line] = self[name].map { Input(name: name, value: $0).line }
    }
    let text = ReportText.lines(recorded)
      .map { lines[String($0)].flatMap(\.self) ?? String($0) }.joined(separator: "\n")
    // Of a file in braces, or one that is indented as a whole, the names were misread too.
    let files = inputs.prefix {
      [Self.version, Self.installer].contains($0.name) || $0.name.hasPrefix("genconf/")
    }
    let misread = (files + old).map { lines[$0.line].flatMap(\.self) ?? $0.line }
    return text == misread.joined(separator: "\n") ? self.text : text
  }

  /// Format 1 read the configuration by lines, without comments and blank lines.
  private static func format1(of config: [UInt8]) -> [Input] {
    var parameters: [WrittenParameter] = []
    for line in String(decoding: config, as: UTF8.self).split(whereSeparator: \.isNewline) {
      let text = line.drop { $0 == " " || $0 == "\t" }
      guard let first = text.first, first != "#" else { continue }
      if text.startIndex > line.startIndex || first == "-", !parameters.isEmpty {
        parameters[parameters.count - 1].lines.append(String(line))
      } else {
        let parts = line.split(separator: ":", maxSplits: 1).map(String.init)
        parameters.append(
          WrittenParameter(name: parts.first ?? "", lines: Array(parts.dropFirst())))
      }
    }
    return parameters.map { Input(name: $0.name, value: value(of: $0)) }
  }
}

extension ObservedCluster {
  /// The observation with the records of nodes in today's format.
  func translated(for blueprint: Blueprint) -> ObservedCluster {
    let wanted = blueprint.generation.inputs
    var known = [wanted: wanted]
    func translate(_ recorded: String) -> String {
      if let text = known[recorded] { return text }
      let inputs = GenerationInputs(text: wanted)
      let text = inputs.matchingInstaller(
        in: inputs.translating(recorded, of: blueprint.wanted.genconf.config))
      known[recorded] = text
      return text
    }
    var observed = self
    for case (let name, .facts(var facts)) in nodes {
      facts.installedFrom = facts.installedFrom.map(translate)
      facts.generated = facts.generated.map(translate)
      observed.nodes[name] = .facts(facts)
    }
    return observed
  }
}
