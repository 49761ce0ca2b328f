import ForgeGenconf
package import ForgeModel
package import ForgeNodeProtocol

/// Everything that DC/OS is generated from, one named value each: kept on the bootstrap node beside
/// what was generated, so that a later run can report what changed.
package struct GenerationInputs: Hashable, Sendable {
  struct Input: Hashable, Sendable {
    /// The parameter's name, `version`, `installer`, or the file's name in `genconf/`.
    var name: String
    /// The value; of secrets, mappings, files and long values the first sixteen digits of the
    /// SHA-256.
    var value: String

    var line: String { "\(name) \(value)" }
  }

  /// The names of inputs that are no parameters.
  package static let version = "version"
  static let installer = "installer"
  /// Stands among the inputs of a node while its DC/OS is exchanged (`upgrade.sh`).
  static let unfinished = "unfinished"

  /// The version, the installer, the files, then the parameters.
  let inputs: [Input]

  /// The longest value that is kept as it is.
  static let longest = 200

  /// In the place of the installer's checksum, on a cluster that was installed by hand.
  static let unknownInstaller = "unknown"

  /// Before a recovered installer's checksum, which differs with each recovery.
  private static let recovered = "recovered-"

  init(_ wanted: WantedCluster) {
    let installer = wanted.spec.bootstrap == nil ? nil : wanted.installer
    var name = installer.map {
      ($0.isRecovered ? Self.recovered : "") + Blueprint.short($0.sum.description)
    }
    if let missing = wanted.missing[.installer] {
      // A checksum does not say whether its file is a recovered one.
      let recorded = wanted.recordedInstaller
      if missing.sum == nil || recorded == name.map({ Self.recovered + $0 }) { name = recorded }
    }
    self.init(wanted.spec.dcos.version, installer: name, wanted.genconf)
  }

  /// What a node runs with; throws category `step` if its configuration cannot be read.
  package init(_ active: ActiveConfiguration, of node: String) throws(ForgeError) {
    let genconf = GenconfFiles(try RecoveredGenconf(active.files, of: node))
    let own = Self(active.version ?? DCOSVersion(0, 0, 0), installer: nil, genconf)
    let programs = active.checkPrograms.sorted { $0.key < $1.key }.map {
      "\ngenconf/check_bins/\($0.key) \(Blueprint.short($0.value.description))"
    }
    self.init(text: own.text + programs.joined())
  }

  package init(_ version: DCOSVersion, installer: String?, _ genconf: GenconfFiles) {
    var inputs = [
      Input(name: Self.version, value: version.description),
      Input(name: Self.installer, value: installer ?? Self.unknownInstaller),
      Input(name: "genconf/ip-detect", value: Self.digest(genconf.ipDetect)),
    ]
    for (name, content) in genconf.others.sorted(by: { $0.key < $1.key }) {
      inputs.append(
        Input(
          name: "genconf/\(name)",
          value: Blueprint.short(SHA256Sum(hashing: content).description)))
    }
    self.inputs = inputs + Self.inputs(of: genconf.parameters)
  }

  /// By name; only of a file that DC/OS cannot read, the spellings.
  static func inputs(of parameters: [WrittenParameter]) -> [Input] {
    guard parameters.contains(where: { $0.value != nil }) else {
      return parameters.map { Input(name: $0.name, value: spelling(of: $0)) }
    }
    var seen: Set<String> = []
    return parameters.compactMap(input).filter { seen.insert($0.name).inserted }
      .sorted { $0.name < $1.name }
  }

  /// A value is kept in the clear only where YAML reads that text as the same value, so that it
  /// cannot be mistaken for a spelling of another.
  static func input(of parameter: WrittenParameter) -> Input? {
    guard let value = parameter.value else { return nil }
    let name = parameter.name.filter { !$0.isWhitespace }
    let isOneLine = value == value.split(whereSeparator: \.isWhitespace).joined(separator: " ")
    let isShown =
      ["true", "false"].contains(value) && !name.contains("password")
      || isOneLine && !value.isEmpty && value.count <= longest
        && !value.contains(where: "@{?".contains) && !isSecret(name)
        && ParameterValue.of(spelling: value) == value
    return Input(
      name: name, value: isShown ? value : Blueprint.short(Blueprint.digest(["value", value])))
  }

  /// A node's record, in which an unknown installer counts as any other of the same version.
  ///
  /// So does a recovered one in what a node has `installed`. The bootstrap node generates again,
  /// which is that installer's proof.
  func matchingInstaller(in recorded: String, installed: Bool) -> String {
    let old = GenerationInputs(text: recorded)
    guard old.version == version, let theirs = old[Self.installer], let ours = self[Self.installer],
      [theirs, ours].contains(where: {
        $0 == Self.unknownInstaller || installed && $0.hasPrefix(Self.recovered)
      })
    else { return recorded }
    return recorded.replacing(
      "\(Self.installer) \(theirs)", with: "\(Self.installer) \(ours)", maxReplacements: 1)
  }

  /// Whether dcosforge has generated what a record describes, and not only found it on the node.
  package static func isGenerated(_ record: String) -> Bool {
    !record.utf8.split(separator: 0x0A, maxSplits: 2).contains {
      $0.elementsEqual("\(installer) \(unknownInstaller)".utf8)
    }
  }

  /// Whether a record is that of a node in the middle of an upgrade.
  package static func isUnfinished(_ record: String) -> Bool {
    GenerationInputs(text: record).unfinishedChange != nil
  }

  /// Reads ``text``; lines that have no value are left out.
  init(text: String) {
    inputs = ReportText.lines(text).compactMap { line in
      // A file's name may have blanks, and its digest has none.
      if line.hasPrefix("genconf/"), let blank = line.lastIndex(of: " ") {
        return Input(name: String(line[..<blank]), value: String(line[blank...].dropFirst()))
      }
      let words = line.split(separator: " ", maxSplits: 1)
      return words.count == 2 ? Input(name: String(words[0]), value: String(words[1])) : nil
    }
  }

  /// A line for each input: its name, a blank, its value.
  package var text: String { inputs.map(\.line).joined(separator: "\n") }

  /// An input that became another value.
  package struct Change: Hashable, Sendable, CustomStringConvertible {
    package var name: String
    /// The values; nil where there was none, or is none any more.
    package var old: String?
    var new: String?

    /// `dns_search: a.de → b.de`.
    package var description: String { "\(name): \(old ?? "nothing") → \(new ?? "nothing")" }
  }

  /// What became another value from these inputs to others.
  package func changes(to others: GenerationInputs) -> [Change] {
    let before = values
    let after = others.values
    let names = inputs.map(\.name) + others.inputs.map(\.name).filter { before[$0] == nil }
    return names.compactMap { name in
      let old = before[name]
      let new = after[name]
      return old == new ? nil : Change(name: name, old: old, new: new)
    }
  }

  private var values: [String: String] {
    Dictionary(inputs.map { ($0.name, $0.value) }) { first, _ in first }
  }

  /// The release.
  var version: DCOSVersion? { self[Self.version].flatMap { DCOSVersion($0) } }
  /// Of a node whose upgrade is unfinished: to which inputs (``Upgrade/note(for:)``).
  var unfinishedChange: String? { self[Self.unfinished] }

  package func has(_ value: String?, for name: String) -> Bool { self[name] == value }

  subscript(_ name: String) -> String? { inputs.first { $0.name == name }?.value }

  private static func isSecret(_ parameter: String) -> Bool {
    let words = ["key", "password", "secret", "token", "credential", "auth", "proxy", "license"]
    let name = Array(parameter.utf8)
    return name.indices.contains { start in words.contains { name[start...].starts(with: $0.utf8) }
    }
  }

  /// What formats 1 to 3 recorded of a parameter: in block style the file's own words.
  static func spelling(of parameter: WrittenParameter) -> String {
    let lines = parameter.lines
    let isSecret =
      parameter.isCompound || lines.dropFirst().contains { $0.contains(":") }
      || isSecret(parameter.name)
    let text = lines.flatMap { $0.split(whereSeparator: \.isWhitespace) }.joined(separator: " ")
    return isSecret || text.contains("@") || text.count > longest || text.isEmpty
      ? digest(lines.joined(separator: "\n")) : text
  }

  private static func digest(_ text: String) -> String {
    Blueprint.short(Blueprint.digest([text]))
  }
}
