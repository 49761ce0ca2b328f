import ForgeGenconf
import ForgeModel
import ForgeNodeProtocol

/// A translator of a node's recorded configuration inputs into the current format. Formats 1 to 3
/// recorded a parameter's source text instead of its value. That must not count as a change, or
/// `up` would start an upgrade that nobody asked for.
struct RecordTranslator {
  private typealias Input = GenerationInputs.Input

  private let wanted: GenerationInputs
  private let parameters: [String: WrittenParameter]
  /// The lines in the current format, by their form in an earlier one.
  private var lines: [String: String] = [:]
  /// The inputs of each known `config.yaml`, by the set of lines that format 1 recorded for it. The
  /// set is matched as a whole, because format 1 misread even the names if the whole YAML file was
  /// in braces or indented.
  private var inputsByFormat1Lines: [Set<String>: [Input]] = [:]

  /// The digests of the bundled `ip-detect` in formats 1 and 2. Only its comments differ.
  private static let bundledIPDetectDigests = (old: "c3f94f7a8ebbbc3b", new: "10f647146fca6da6")

  /// Creates a translator that resolves digests with `generated`, the bootstrap node's files.
  init(_ blueprint: Blueprint, generated: GenconfFiles?) {
    self.init(
      GenerationInputs(text: blueprint.generation.inputs), blueprint.wanted.genconf,
      others: generated.map { [$0] } ?? [])
  }

  init(_ wanted: GenerationInputs, _ genconf: GenconfFiles, others: [GenconfFiles]) {
    self.wanted = wanted
    parameters = Dictionary(genconf.parameters.map { (Self.plain($0.name), $0) }) { _, last in last
    }
    if wanted["genconf/ip-detect"] == Self.bundledIPDetectDigests.new {
      lines["genconf/ip-detect \(Self.bundledIPDetectDigests.old)"] =
        "genconf/ip-detect \(Self.bundledIPDetectDigests.new)"
    }
    for files in others + [genconf] {
      let today = GenerationInputs.inputs(of: files.parameters)
      let byName = Dictionary(today.map { ($0.name, $0.line) }) { first, _ in first }
      let format1 = Self.format1(of: files.config)
      for parameter in format1 + files.parameters {
        if let line = byName[Self.plain(parameter.name)] { lines[Self.line(parameter)] = line }
      }
      inputsByFormat1Lines[Set(format1.map(Self.line))] = today
    }
  }

  private static func plain(_ name: String) -> String { name.filter { !"\"' ".contains($0) } }

  private static func line(_ parameter: WrittenParameter) -> String {
    "\(parameter.name) \(GenerationInputs.spelling(of: parameter))"
  }

  /// Converts recorded inputs to the current format. If they mean the same as `wanted`, returns its
  /// exact text. `installed` is false for the inputs of the bootstrap node's generated files.
  func translate(_ recorded: String, installed: Bool = true) -> String {
    let own = ReportText.lines(recorded).map(String.init)
    let isFixed = { (line: String) in
      ["version ", "installer ", "genconf/", "unfinished "].contains(where: line.hasPrefix)
    }
    let written = own.filter { !isFixed($0) }
    let translated =
      inputsByFormat1Lines[Set(written)]?.map(\.line) ?? written.compactMap(translate(line:))
    let text = wanted.matchingInstaller(
      in: (own.filter(isFixed).map { lines[$0] ?? $0 } + translated).joined(separator: "\n"),
      installed: installed)
    return GenerationInputs(text: text).changes(to: wanted).isEmpty ? wanted.text : text
  }

  /// Converts a line, or drops a YAML document marker or directive, which earlier formats recorded.
  private func translate(line: String) -> String? {
    if let known = lines[line] { return known }
    guard !["---", "...", "%"].contains(where: line.hasPrefix) else { return nil }
    let words = line.split(separator: " ", maxSplits: 1)
    guard words.count == 2 else { return line }
    let name = Self.plain(String(words[0]))
    let text = String(words[1].drop { $0 == " " })
    // A value with braces may be JSON, which earlier dcosforge releases recorded in clear text,
    // including any secrets in it.
    if text.contains("{") {
      var parameter = WrittenParameter(name: name, lines: [])
      parameter.value = ParameterValue.of(spelling: text) ?? text
      return GenerationInputs.input(of: parameter)?.line
    }
    guard let value = parameters[name]?.value, let today = wanted[name], today != text else {
      return "\(name) \(text)"
    }
    let isSame =
      text.count <= GenerationInputs.maximumClearTextLength
      && ParameterValue.of(spelling: text) == value
      || ParameterValue.spellings(of: value).contains {
        GenerationInputs.spelling(of: WrittenParameter(name: name, lines: $0)) == text
      }
    return "\(name) \(isSame ? today : text)"
  }

  /// Splits `config.yaml` into parameters line by line, as format 1 did.
  private static func format1(of config: [UInt8]) -> [WrittenParameter] {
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
    return parameters
  }
}

extension ObservedCluster {
  /// Returns a copy with each node's record in the current format, and corrected for drift.
  func translated(for blueprint: Blueprint) -> ObservedCluster {
    let wanted = blueprint.generation.inputs
    var known = [wanted: wanted]
    var translator: RecordTranslator?
    func translate(_ recorded: String) -> String {
      if let text = known[recorded] { return text }
      let made = translator ?? RecordTranslator(blueprint, generated: generatedConfig)
      let text = made.translate(recorded)
      translator = made
      known[recorded] = text
      return text
    }
    var observed = self
    var drifts: [ActiveConfiguration: NodeDrift] = [:]
    let files = [generatedConfig, blueprint.wanted.genconf].compactMap(\.self)
    for case (let name, .facts(var facts)) in nodes {
      guard blueprint.wanted.missing[.genconf] == nil else {
        facts.installedFrom = facts.installedFrom.map { _ in wanted }
        facts.generated = facts.generated.map { _ in wanted }
        observed.nodes[name] = .facts(facts)
        continue
      }
      if let active = facts.active {
        let drift = drifts[active] ?? NodeDrift(active, known: files)
        drifts[active] = drift
        if !drift.changes.isEmpty { observed.drifts[name] = drift }
        if drift.outdatesRecord { facts.installedFrom = drift.inputs.text }
      }
      if let record = facts.installedFrom, GenerationInputs.isGenerated(record) {
        observed.generatedNodes.insert(name)
      }
      facts.installedFrom = facts.installedFrom.map(translate)
      facts.generated = facts.generated.map {
        $0 == wanted
          ? $0
          : RecordTranslator(blueprint, generated: generatedConfig).translate($0, installed: false)
      }
      observed.nodes[name] = .facts(facts)
    }
    return observed
  }
}

extension Blueprint {
  package func hasOtherInputs(_ observed: ObservedCluster) -> Bool {
    observed.translated(for: self).nodes.values.contains { node in
      guard case .facts(let facts) = node else { return false }
      return (facts.installedFrom ?? facts.generated ?? generation.inputs) != generation.inputs
    }
  }
}
