import ForgeConfiguration
import ForgeGenconf
package import ForgeModel
import ForgeNodeProtocol
package import ForgePlanning

/// The merge of a new import into the files that an earlier import wrote. It takes the masters'
/// changes, preserves the operator's edits, and removes no node.
package struct Reimport: Sendable {
  package private(set) var clusterFile: [UInt8]
  package private(set) var config: [UInt8]
  /// The new content of each changed file in `genconf/`, or nil for a file to delete.
  package private(set) var files: [String: [UInt8]?] = [:]
  package private(set) var changes: [String] = []
  /// The settings that the operator has edited but not yet applied to the cluster.
  package private(set) var kept: [String] = []
  package private(set) var warnings: [String] = []
  /// The inputs that changed in the cluster but could not be written to the local files.
  private var failed: [String] = []
  private let own: GenerationInputs

  /// Computes the merge. `options` are this import's SSH options, which go into the cluster file.
  /// `base` is the DC/OS configuration that the earlier import found, against which changes are
  /// detected until the masters have recorded theirs. `read` parses a cluster file, or returns nil
  /// if it has errors.
  package init(
    _ found: ImportedCluster, into spec: ClusterSpec, file: [UInt8], genconf: GenconfFiles,
    base: String?, options: OperatorLogin = OperatorLogin(), read: ([UInt8]) -> ClusterSpec?
  ) {
    clusterFile = file
    config = genconf.config
    let own = GenerationInputs(spec.dcos.version, installer: nil, genconf)
    self.own = own
    var active = found.active
    if active.record.inputs.isEmpty { active.record.inputs = base ?? own.text }
    let drift = NodeDrift(active, known: [genconf])
    let edits = drift.edits(missingFrom: own)
    var taken = edits.map(\.name)
    // Until dcosforge has generated the masters' configuration itself, also compare it with the
    // last import. What `adopt` recorded on the masters may already include a change made after
    // that import.
    if let base, !GenerationInputs.isGenerated(active.record.inputs) {
      taken += NodeDrift.changes(on: active, since: base, missingFrom: own).map(\.name)
        .filter { !taken.contains($0) }
    }
    warnings = edits.filter { !own.has($0.old, for: $0.name) }.map {
      "\($0.name) has also changed in the cluster; repeat your edit after \(dcosforge: "adopt")"
    }
    let differences = own.changes(to: drift.inputs)
    changes = differences.filter { taken.contains($0.name) }.map(\.description)
    kept = differences.map(\.name).filter { !taken.contains($0) }

    var text = YAMLText(file)
    if taken.contains(GenerationInputs.version), let version = active.version {
      text.set("version", in: "dcos", to: "\(version)")
      edit(text, read, else: "set dcos.version to \(version)") { $0.dcos.version == version }
      if clusterFile == file { failed.append(GenerationInputs.version) }
    }
    // The bootstrap URL is also rewritten if it contains credentials, because an earlier dcosforge
    // build (commit f3c29dd) wrote it to the cluster file with its password.
    if let old = spec.imported?.bootstrapURL, taken.contains("bootstrap_url") || old.contains("@"),
      let url = found.file.imported.bootstrapURL
    {
      text = YAMLText(clusterFile)
      text.set("bootstrap_url", in: "imported", to: url)
      if !taken.contains("bootstrap_url") { changes.append("imported.bootstrap_url: \(url)") }
      edit(text, read, else: "set imported.bootstrap_url to \(url)") {
        $0.imported?.bootstrapURL == url
      }
    }
    apply(options, to: spec, read)
    addNodes(of: found, to: spec, read)
    for name in taken where name.hasPrefix("genconf/") {
      let path = String(name.dropFirst("genconf/".count))
      // The import has already warned about any custom DC/OS check program that could not be
      // downloaded.
      let isOnNode = !drift.inputs.has(nil, for: name)
      if found.genconf.scripts[path] != nil || !isOnNode {
        files[path] = .some(found.genconf.scripts[path])
      } else {
        failed.append(name)
      }
    }
    merge(
      taken.filter { $0 != GenerationInputs.version && !$0.hasPrefix("genconf/") },
      of: found.genconf, into: genconf)
  }

  /// Returns the baseline for the next `import`. Changes that could not be written to the files are
  /// left out, because that import would mistake their absence for an edit by the operator.
  package func base(after found: ImportedCluster) throws(ForgeError) -> String {
    try GenerationInputs(found.active, of: "").taking(failed, from: own).text
  }

  private mutating func edit(
    _ text: YAMLText, _ read: ([UInt8]) -> ClusterSpec?, else advice: String,
    isSatisfied: (ClusterSpec) -> Bool
  ) {
    if read(text.bytes).map(isSatisfied) == true {
      clusterFile = text.bytes
    } else {
      warnings.append("the cluster file cannot be edited safely: \(advice)")
    }
  }

  private mutating func apply(
    _ options: OperatorLogin, to spec: ClusterSpec, _ read: ([UInt8]) -> ClusterSpec?
  ) {
    guard var imported = read(clusterFile)?.imported else { return }
    var login = imported.login.at("", user: options.user, port: options.port)
    login.identityFile = options.identityFile ?? login.identityFile
    login.configFile = options.configFile ?? login.configFile
    login.jumpHost = options.jumpHost ?? login.jumpHost
    guard login != imported.login else { return }
    imported.login = login
    changes.append("imported.ssh gets the options of this command")
    let file = ImportedClusterFile(
      title: "", imported, version: spec.dcos.version, docker: "", nodes: [])
    var text = YAMLText(clusterFile)
    let section = file.text.split(separator: "\n").drop { $0 != "imported:" }
      .prefix { $0 == "imported:" || $0.hasPrefix(" ") }
    text.replace("imported", with: section.joined(separator: "\n"))
    edit(text, read, else: "put the options into imported.ssh") { $0.imported == imported }
  }

  private mutating func addNodes(
    of found: ImportedCluster, to spec: ClusterSpec, _ read: ([UInt8]) -> ClusterSpec?
  ) {
    let known = Set(spec.nodes.map(\.address))
    let listed = Set(found.file.nodes.map(\.address))
    let missing = spec.members.filter { !listed.contains($0.address) }.map(\.name.description)
    if !missing.isEmpty {
      warnings.append("the cluster does not list \(missing.brief); remove the nodes that have left")
    }
    var added = found.file.nodes.filter { !known.contains($0.address) }
    guard !added.isEmpty else { return }
    for (index, node) in added.enumerated() where spec.node(node.name) != nil {
      added[index].name = ImportedClusterFile.name(
        hostname: "", role: node.role, address: node.address)
    }
    changes += added.map { "new \($0.role.rawValue) \($0.name) (\($0.address))" }
    let lines = added.map { ImportedClusterFile.line(of: $0, spec.imported?.login ?? .init()) }
    var text = YAMLText(clusterFile)
    text.append(lines, to: "nodes")
    edit(text, read, else: "add to nodes, in place of any that they replace, \(lines.brief)") {
      $0.nodes.count == spec.nodes.count + added.count
    }
  }

  private mutating func merge(
    _ names: [String], of node: RecoveredGenconf, into own: GenconfFiles
  ) {
    guard !names.isEmpty else { return }
    func values(_ parameters: [WrittenParameter]) -> [String: String] {
      parameters.reduce(into: [:]) { $0[$1.name.filter { !$0.isWhitespace }] = $1.value }
    }
    let theirs = values(GenconfFiles(node).parameters)
    var text = YAMLText(config)
    var wanted = values(own.parameters)
    for name in names {
      text.replace(name, with: node.values[name].map { RecoveredGenconf.entry(name, $0) } ?? "")
      wanted[name] = theirs[name]
    }
    config = text.bytes
    guard values(WrittenParameter.all(in: config)) != wanted else { return }
    // The in-place edit failed, as it does for a YAML file in flow style or with anchors, so the
    // whole file is regenerated.
    let entries = wanted.sorted { $0.key < $1.key }.map { name, value in
      RecoveredGenconf.entry(name, value == theirs[name] ? node.values[name] ?? value : value)
    }
    config = Array(entries.joined().utf8)
  }
}
