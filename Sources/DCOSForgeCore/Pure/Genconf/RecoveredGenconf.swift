import ForgeConfiguration
package import ForgeModel

/// The `genconf/` that a node's DC/OS was generated from, rebuilt from the node's own files.
///
/// The same files always give the same bytes: `adopt` relies on it.
package struct RecoveredGenconf: Sendable {
  /// `cluster.yaml`; it holds the configuration's secrets.
  package let config: [UInt8]
  /// The detect scripts, and the check programs once they are downloaded, by path in `genconf/`.
  package var scripts: [String: [UInt8]]
  /// The parameters whose path had to change, because it does not lead into `genconf/`.
  package private(set) var movedPaths: Set<String> = []
  /// The detect scripts as they were generated, by the paths that the node's own parameters have.
  package private(set) var originalScripts: [String: [UInt8]] = [:]
  /// The scripts in `/opt/mesosphere/bin` that were edited, and come from no file of their own.
  package private(set) var editsWithoutFile: [String] = []
  /// The parameters that are text; DC/OS stores lists and mappings as JSON.
  package let values: [String: String]

  /// The parameter with a script's path, the script's usual name, and its name on a node.
  private static let detectors = [
    (parameter: "ip_detect_filename", usual: "ip-detect", installed: "detect_ip"),
    ("ip_detect_public_filename", "ip-detect-public", "detect_ip_public"),
    ("ip6_detect_filename", "ip6-detect", "detect_ip6"),
  ]

  /// `files` are `user.config.full.yaml` as `config`, and the scripts of `/opt/mesosphere/bin`.
  package init(_ files: [String: [UInt8]], of node: String) throws(ForgeError) {
    let reading = YAMLReader().read(files["config"] ?? [], file: "user.config.full.yaml")
    let unreadable = ForgeError(
      .step, "cannot read the DC/OS configuration", on: node,
      observed: "/opt/mesosphere/etc/user.config.full.yaml is missing or not as DC/OS writes it",
      advice: "try another node", disposition: .final)
    guard case .mapping(let pairs)? = reading.documents.first?.content, reading.fault == nil else {
      throw unreadable
    }
    var values: [String: String] = [:]
    for pair in pairs {
      guard case .scalar(let name, _) = pair.key.content,
        case .scalar(let text, _) = pair.value.content
      else { throw unreadable }
      values[name] = text
    }
    var scripts: [String: [UInt8]] = [:]
    for (parameter, usual, installed) in Self.detectors {
      let path = values[parameter] ?? (usual == "ip-detect" ? "genconf/\(usual)" : "")
      let contents = parameter.replacing("_filename", with: "_contents")
      let original = Self.script(contents, in: files["generated"] ?? [])
      if path.isEmpty || values[contents] != nil, let original, original != files[installed] ?? [] {
        editsWithoutFile.append(installed)
      }
      guard !path.isEmpty, let script = files[installed] else { continue }
      originalScripts[path] = original ?? script
      // The path is part of the configuration's ID, so it changes only where it has to.
      let name = path.wholeMatch(of: /genconf\/([A-Za-z0-9][A-Za-z0-9_-]*(?:\.sh)?)/)?.1
      scripts[name.map(String.init) ?? usual] = script
      guard name == nil else { continue }
      values[parameter] = "genconf/\(usual)"
      movedPaths.insert(parameter)
    }
    self.values = values
    self.scripts = scripts
    let lines = values.sorted { $0.key < $1.key }.map { Self.entry($0, $1) }
    config = Array(lines.joined().utf8)
  }

  /// Each entry is a JSON string with `yaml.dump` of a script (`gen/calc.py`).
  private static func script(_ parameter: String, in entries: [UInt8]) -> [UInt8]? {
    let key = Array("\"\(parameter)\":".utf8)
    guard let entry = entries.split(separator: 0x0A).first(where: { $0.starts(with: key) }),
      case .string(let dump)? = DetectScripts.value(of: Array(entry.dropFirst(key.count))),
      case .string(let script)? = DetectScripts.value(of: Array(dump.utf8))
    else { return nil }
    return Array(script.utf8)
  }

  /// The masters of a cluster with static master discovery; any other ignores `master_list`.
  package var masters: [IPv4Address] {
    let list =
      values["master_discovery", default: "static"] == "static" ? values["master_list"] : ""
    return (list ?? "").split { !"0123456789.".contains($0) }.compactMap(IPv4Address.init)
  }

  /// Whether a release surely uses none of these parameters with this configuration.
  package func ignores(_ names: [String], in version: DCOSVersion) -> Bool {
    let files = Dictionary(uniqueKeysWithValues: scripts.map { ("genconf/\($0.key)", $0.value) })
    var resolver = GenconfResolver(
      parameters: GenconfParameters.known(in: version), given: values,
      files: GenconfContents(contents: files), version: version, isSSH: false)
    let outcome = resolver.resolve()
    let used = outcome.missing.union(outcome.values.keys).union(outcome.reports.keys)
    return outcome.crash == nil && used.isDisjoint(with: names)
  }

  /// The lines of `cluster.yaml` that give a parameter this value.
  package static func entry(_ name: String, _ text: String) -> String {
    func node(_ content: YAMLNode.Content) -> YAMLNode {
      YAMLNode(content, position: SourcePosition(file: "", line: 0, column: 0))
    }
    // Only a list that the installer turns into the same text again (json.dumps).
    let isList = text.wholeMatch(of: /\["[0-9A-Za-z.:-]+"(?:, "[0-9A-Za-z.:-]+")*\]/) != nil
    let items = text.split { "[]\", ".contains($0) }.map {
      node(.scalar(String($0), .singleQuoted))
    }
    let value: YAMLNode.Content =
      isList ? .sequence(items) : .scalar(text, text.contains("\n") ? .literal : .singleQuoted)
    let pair = YAMLPair(key: node(.scalar(name, .plain)), value: node(value))
    return YAMLWriter.text(of: node(.mapping([pair]))) ?? ""
  }
}
