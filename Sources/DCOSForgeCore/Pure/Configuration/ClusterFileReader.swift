package import ForgeModel
package import ForgeSupport

/// Reads the operator's cluster file.
///
/// Any bytes are accepted: what is wrong with them comes back as findings, all in one run,
/// sorted by place. Reading touches neither files nor environment; both come in as values.
package struct ClusterFileReader: Sendable {
  /// What was read.
  package struct Reading: Sendable {
    /// The cluster; nil when there are errors.
    package var cluster: ClusterSpec?
    /// Every finding, sorted by place.
    package var findings: [Finding]
    /// The file with its defaults filled in, as `config show` prints it; nil when there are errors.
    package var settings: JSONValue?
    /// Where `dcos.version` stands; nil when the file leaves it out, or has errors.
    package var releasePlace: SourcePosition?
  }

  /// The built-in cluster, used when there is no cluster file.
  package static let emptyFile = Array("version: \(ClusterFile.supportedVersion)\n".utf8)
  /// The file that is looked for when none is named.
  package static let usualName = ClusterFile.usualName

  /// The variables that `${env:NAME}` stands for.
  private let environment: [String: String]

  package init(environment: [String: String]) { self.environment = environment }

  /// Reads a file's bytes; `file` is the name in findings, `baseDirectory` the absolute folder
  /// that relative paths begin at, and `locate` normalizes each local path.
  package func read(
    _ bytes: [UInt8], file: String, baseDirectory: String,
    locate: (String) -> String = { $0.normalizedPath }
  ) -> Reading {
    let start = SourcePosition(file: file, line: 1, column: 1)
    let yaml = YAMLReader().read(bytes, file: file)
    if let fault = yaml.fault { return finish(nil, [fault], bytes, file) }
    var decoder = ClusterFileDecoder(environment: environment)
    guard !yaml.documents.isEmpty else {
      let empty = Finding(
        id: "missing-key", "the cluster file is empty; it requires the key \"version\"",
        hint: "`dcosforge init --force` writes one", at: start)
      return finish(nil, [empty], bytes, file)
    }
    if let second = yaml.documents.dropFirst().first {
      decoder.report(
        Finding(
          id: "several-documents",
          "the cluster file contains \(yaml.documents.count) YAML documents",
          hint: "keep one; --- starts a new document", at: second.position))
    }
    let document = yaml.documents[0]
    var decoded = ClusterFile()
    decoder.section(document, ClusterFile.keys, at: "", into: &decoded)
    guard document.isUsable else {
      return finish(nil, decoder.findings, bytes, file)
    }
    // The nodes' logins are made from it.
    decoded.imported = decoded.resolvingPaths(from: baseDirectory, locate: locate).imported
    var rules = ClusterRules(file: decoded, decoder: decoder, start: start)
    let nodes = rules.check()
    let findings = rules.decoder.findings
    guard !findings.contains(where: { $0.severity == .error }) else {
      return finish(nil, findings, bytes, file)
    }
    let resolved = decoded.deriving { decoder.places[$0] != nil }.resolvingPaths(
      from: baseDirectory, locate: locate)
    let settings = JSONValue.values(of: ClusterFile.keys.map { $0.describe(resolved.filledIn) })
    var reading = finish(
      (ClusterRules.cluster(of: resolved, nodes: nodes), settings), findings, bytes, file)
    reading.releasePlace = rules.decoder.places["dcos.version"]
    return reading
  }

  /// Sorts the findings and shows the lines they point to.
  private func finish(
    _ result: (cluster: ClusterSpec, settings: JSONValue)?, _ findings: [Finding],
    _ bytes: [UInt8], _ file: String
  ) -> Reading {
    var reading = Reading(
      cluster: result?.cluster, findings: [], settings: result?.settings)
    let source = SourceText(bytes)
    let findings = CommentedParents.explaining(findings, in: source, file: file)
    guard !findings.isEmpty else { return reading }
    // The sort is made stable by the order of discovery.
    let sorted = findings.enumerated().sorted { one, other in
      switch (one.element.position, other.element.position) {
      case (let left?, let right?) where left != right: left < right
      default: one.offset < other.offset
      }
    }.map(\.element)
    reading.findings = source.quote(in: sorted).map { finding in
      var finding = finding
      guard finding.severity == .error, let place = finding.position,
        let hint = source.hiddenCharacter(near: place, orBefore: finding.id == "yaml-syntax")
      else { return finding }
      finding.hint = hint
      return finding
    }
    return reading
  }
}

extension YAMLNode {
  /// Whether the node can be a cluster file at all.
  fileprivate var isUsable: Bool {
    if case .mapping = content { tag == nil } else { false }
  }
}
