import Algorithms
import ForgeGenconf
package import ForgeModel
package import ForgeNodeProtocol

/// The named values that DC/OS's install files are generated from. They are stored on the bootstrap
/// node beside the generated files, so that a later run can report what changed.
package struct GenerationInputs: Hashable, Sendable {
  struct Input: Hashable, Sendable {
    /// `version`, `installer`, a DC/OS parameter, or the path of a file in `genconf/`.
    var name: String
    /// The value, or 16 hex digits of its SHA-256 for a secret, mapping, file or long value.
    var value: String

    var line: String { "\(name) \(value)" }
  }

  package static let version = "version"
  static let installer = "installer"
  /// The entry that `upgrade.sh` adds to a node's stored inputs while it replaces DC/OS there.
  static let unfinished = "unfinished"

  /// The version, the installer, the files and the parameters, in that order.
  let inputs: [Input]

  /// The length in characters above which a value is recorded as a digest.
  static let maximumClearTextLength = 200

  /// The stand-in for the installer's checksum if DC/OS was installed without dcosforge.
  static let unknownInstaller = "unknown"

  /// The checksum prefix for an installer rebuilt from a node's packages, which differs each time.
  private static let recovered = "recovered-"

  init(_ wanted: WantedCluster) {
    let installer = wanted.spec.bootstrap == nil ? nil : wanted.installer
    var name = installer.map {
      ($0.isRecovered ? Self.recovered : "") + Blueprint.short($0.sum.description)
    }
    if let missing = wanted.missing[.installer] {
      // The previously recorded installer value is reused, because a checksum alone does not say
      // whether the missing installer had been recovered from a node.
      let recorded = wanted.recordedInstaller
      if missing.sum == nil || recorded == name.map({ Self.recovered + $0 }) { name = recorded }
    }
    self.init(wanted.spec.dcos.version, installer: name, wanted.genconf)
  }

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

  /// Returns the parameters' values, or their source text if DC/OS cannot read the file.
  static func inputs(of parameters: [WrittenParameter]) -> [Input] {
    guard parameters.contains(where: { $0.value != nil }) else {
      return parameters.map { Input(name: $0.name, value: spelling(of: $0)) }
    }
    return parameters.compactMap(input).uniqued(on: \.name).sorted { $0.name < $1.name }
  }

  /// Returns the input for a parameter that has a parsed value. A digest replaces a value that is
  /// long or secret, or that YAML would parse as a different value. Clear text thus cannot be
  /// mistaken for the source text of another value.
  static func input(of parameter: WrittenParameter) -> Input? {
    guard let value = parameter.value else { return nil }
    let name = parameter.name.filter { !$0.isWhitespace }
    let isOneLine = value == value.split(whereSeparator: \.isWhitespace).joined(separator: " ")
    let isHarmlessBoolean = ["true", "false"].contains(value) && !name.contains("password")
    let isShown =
      isHarmlessBoolean
      || isOneLine && !value.isEmpty && value.count <= maximumClearTextLength
        && !value.contains(where: "@{?".contains) && !isSecret(name)
        && ParameterValue.of(spelling: value) == value
    return Input(
      name: name, value: isShown ? value : Blueprint.short(Blueprint.digest(["value", value])))
  }

  /// Returns the `recorded` inputs, adjusted so that an unknown installer counts as unchanged. For
  /// an `installed` node, so does an installer rebuilt from a node's packages. Pass false for the
  /// bootstrap node's generated files, because generating them again verifies such an installer.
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

  package static func isGenerated(_ record: String) -> Bool {
    !record.utf8.split(separator: 0x0A, maxSplits: 2).contains {
      $0.elementsEqual("\(installer) \(unknownInstaller)".utf8)
    }
  }

  package static func isUnfinished(_ record: String) -> Bool {
    GenerationInputs(text: record).unfinishedChange != nil
  }

  /// Parses one input per line, with a space between its name and its value.
  init(text: String) {
    inputs = ReportText.lines(text).compactMap { line in
      // A file's line is split at the last space, because the file name may contain spaces but the
      // digest cannot.
      if line.hasPrefix("genconf/"), let blank = line.lastIndex(of: " ") {
        return Input(name: String(line[..<blank]), value: String(line[blank...].dropFirst()))
      }
      let words = line.split(separator: " ", maxSplits: 1)
      return words.count == 2 ? Input(name: String(words[0]), value: String(words[1])) : nil
    }
  }

  package var text: String { inputs.map(\.line).joined(separator: "\n") }

  package struct Change: Hashable, Sendable, CustomStringConvertible {
    package var name: String
    /// The previous value, or nil if the input was added. `new` is nil if it was removed.
    package var old: String?
    var new: String?

    package var description: String { "\(name): \(old ?? "nothing") → \(new ?? "nothing")" }
  }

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

  var version: DCOSVersion? { self[Self.version].flatMap { DCOSVersion($0) } }
  /// A short digest of the inputs that an unfinished upgrade was moving to, if any.
  var unfinishedChange: String? { self[Self.unfinished] }

  package func has(_ value: String?, for name: String) -> Bool { self[name] == value }

  subscript(_ name: String) -> String? { inputs.first { $0.name == name }?.value }

  private static func isSecret(_ parameter: String) -> Bool {
    let words = ["key", "password", "secret", "token", "credential", "auth", "proxy", "license"]
    let name = Array(parameter.utf8)
    return name.indices.contains { start in words.contains { name[start...].starts(with: $0.utf8) }
    }
  }

  /// Returns a parameter as record formats 1 to 3 stored it: its YAML source text, or a digest for
  /// a secret, compound or long value.
  static func spelling(of parameter: WrittenParameter) -> String {
    let lines = parameter.lines
    let isSecret =
      parameter.isCompound || lines.dropFirst().contains { $0.contains(":") }
      || isSecret(parameter.name)
    let text = lines.flatMap { $0.split(whereSeparator: \.isWhitespace) }.joined(separator: " ")
    return isSecret || text.contains("@") || text.count > maximumClearTextLength || text.isEmpty
      ? digest(lines.joined(separator: "\n")) : text
  }

  private static func digest(_ text: String) -> String {
    Blueprint.short(Blueprint.digest([text]))
  }
}
