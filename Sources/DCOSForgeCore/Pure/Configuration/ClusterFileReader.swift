package import ForgeModel
package import ForgeSupport

/// A parser and validator of the cluster file that accepts any bytes and reports all problems. It
/// accesses neither the file system nor the process environment.
package struct ClusterFileReader: Sendable {
  package struct Reading: Sendable {
    /// The cluster, or nil if the file has errors.
    package var cluster: ClusterSpec?
    /// The errors and warnings, sorted by position.
    package var findings: [Finding]
    /// The settings with defaults, as `config show` prints them, or nil if the file has errors.
    package var settings: JSONValue?
    /// The position of `dcos.version`, or nil if the file omits it or has errors.
    package var dcosVersionPosition: SourcePosition?
  }

  /// The file that describes the built-in cluster, for when there is no cluster file.
  package static let emptyFile = Array("version: \(ClusterFile.supportedVersion)\n".utf8)
  package static let defaultName = ClusterFile.defaultName

  private let environment: [String: String]

  package init(environment: [String: String]) { self.environment = environment }

  /// Parses and validates a cluster file, which findings call `file`. Relative paths are resolved
  /// against the absolute `baseDirectory`, and `locate` normalizes each local path.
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
        hint: "\(dcosforge: "init --force") writes one", at: start)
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
    // The paths in the `imported` section are resolved early, because the nodes' logins are derived
    // from that section.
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
    reading.dcosVersionPosition = rules.decoder.places["dcos.version"]
    return reading
  }

  private func finish(
    _ result: (cluster: ClusterSpec, settings: JSONValue)?, _ findings: [Finding],
    _ bytes: [UInt8], _ file: String
  ) -> Reading {
    var reading = Reading(
      cluster: result?.cluster, findings: [], settings: result?.settings)
    let source = SourceText(bytes)
    let findings = CommentedParents.explaining(findings, in: source, file: file)
    guard !findings.isEmpty else { return reading }
    // Findings at the same position keep the order in which they were discovered.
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
  fileprivate var isUsable: Bool {
    if case .mapping = content { tag == nil } else { false }
  }
}
