import ForgeConfiguration
import ForgeFiles
import ForgeGenconf
import ForgeModel
import ForgeNodeProtocol
import ForgePlanning
import ForgeWorkflows
import FoundationEssentials
import Glibc
import SystemPackage

/// The files that `import` produces: the cluster file and the `genconf/` directory.
struct ImportedFiles {
  /// The files of an earlier import, including any edits since.
  struct Earlier {
    var spec: ClusterSpec
    var bytes: [UInt8]
    var genconf: GenconfFiles
    var configPath: String
  }

  let config: String

  /// The file in `genconf/` that records the DC/OS configuration that the last import found. The
  /// next import compares against it to detect the operator's edits.
  private static let baseName = ".imported"

  private var directory: FilePath { FilePath(config).removingLastComponent() }
  private var genconf: String { directory.appending("genconf").string }

  func read(_ bytes: [UInt8]) -> ClusterFileReader.Reading {
    let base = FilePath(FileManager.default.currentDirectoryPath).pushing(directory)
    return ClusterFileReader(environment: ProcessInfo.processInfo.environment)
      .read(bytes, file: config, baseDirectory: base.lexicallyNormalized().string)
  }

  func earlier() -> Earlier? {
    guard let bytes = try? Copy.contents(of: config), let spec = read(bytes).cluster,
      spec.imported != nil
    else { return nil }
    let directory = GenconfDirectory(path: spec.dcos.genconf)
    guard let files = try? directory.read(), let path = try? directory.contents().configPath,
      files.parameters.contains(where: { $0.value != nil })
    else { return nil }
    return Earlier(spec: spec, bytes: bytes, genconf: files, configPath: path)
  }

  func refuseExisting() throws(ForgeError) {
    guard let taken = [config, genconf].first(where: FileManager.default.fileExists(atPath:))
    else { return }
    throw ForgeError(
      .refused, "already exists", on: taken,
      next: [
        .external(.changeArguments, "import into an empty directory"),
        .retry("replace it, keeping a copy,", with: "--force"),
      ])
  }

  /// Merges a new import into the files of an earlier one, or returns nil if they describe another
  /// cluster. Throws if the earlier import's record is unreadable, because edits would then be
  /// lost.
  func merging(
    _ cluster: ImportedCluster, into earlier: Earlier, options: OperatorLogin
  ) throws(ForgeError) -> Reimport? {
    let masters = Set(earlier.spec.nodes(.master).map(\.address))
    let ids = [cluster.file.imported.clusterID, earlier.spec.imported?.clusterID ?? ""]
    let isIDUnknown = ids.contains("") || ids.contains(ImportedSpec.unknownID)
    let isSame =
      isIDUnknown ? cluster.file.nodes.contains { masters.contains($0.address) } : ids[0] == ids[1]
    guard isSame else { return nil }
    // A user or port that works only for the node from which the import started must not become the
    // default for all nodes.
    var options = options
    if cluster.file.imported.login.user == nil { options.user = nil }
    if cluster.file.imported.login.port == nil { options.port = nil }
    return Reimport(
      cluster, into: earlier.spec, file: earlier.bytes, genconf: earlier.genconf,
      base: try Self.base(of: earlier.spec), options: options
    ) { read($0).cluster }
  }

  static func base(of spec: ClusterSpec) throws(ForgeError) -> String? {
    let path = "\(spec.dcos.genconf)/\(baseName)"
    if unsafe access(path, F_OK) != 0, errno == ENOENT { return nil }
    do {
      return String(decoding: try Copy.contents(of: path), as: UTF8.self)
    } catch {
      throw ForgeError(
        .refused, "the record of the last import cannot be read", on: path,
        observed: error.observed,
        next: [
          .external(.provideFile, "make it readable"),
          .external(.changeArguments, "import into an empty directory"),
        ])
    }
  }

  /// Throws if `genconf/` has the record of an earlier import. Call this method after failing to
  /// read that import's files, which may contain edits that a new import would replace.
  func refuseUnreadable() throws(ForgeError) {
    let path = "\(genconf)/\(Self.baseName)"
    guard FileManager.default.fileExists(atPath: path) else { return }
    throw ForgeError(
      .refused, "is missing or has errors, so the earlier import cannot be updated", on: config,
      next: [
        .edit("pass its cluster file with -c, and fix what \(dcosforge: "validate") reports"),
        .external(.moveForeignObject, "to replace all files, remove \(path)"),
      ])
  }

  /// Writes the files. Returns all their paths, with the DC/OS configuration first, and the changed
  /// ones. The cluster file is written after `genconf/`, so that its presence implies the other
  /// files. `.imported` comes last, so that an interrupted update is repeated.
  func write(_ cluster: ImportedCluster, update: Reimport?, earlier: Earlier?) throws -> (
    paths: [String], changed: [String]
  ) {
    let earlier = update == nil ? nil : earlier
    let genconf = earlier.map { shown($0.spec.dcos.genconf) } ?? genconf
    let scripts = update?.files ?? cluster.genconf.scripts.mapValues { $0 }
    let configPath = earlier.map { shown($0.configPath) } ?? "\(genconf)/cluster.yaml"
    let checks = "\(genconf)/check_bins"
    let outputs: [(path: String, bytes: [UInt8]?, mode: UInt16)] =
      [(configPath, update?.config ?? cluster.genconf.config, 0o600)]
      + scripts.sorted { $0.key < $1.key }.map { ("\(genconf)/\($0.key)", $0.value, 0o755) }
      + [(config, update?.clusterFile ?? Array(cluster.file.text.utf8), 0o600)]
    let manager = FileManager.default
    func create(_ directory: String) throws(ForgeError) {
      guard !directory.isEmpty else { return }
      try change(directory) {
        try manager.createDirectory(atPath: directory, withIntermediateDirectories: true)
      }
    }
    let written = outputs.filter { $0.bytes != nil }
    let changed = written.filter { manager.contents(atPath: $0.path).map(Array.init) != $0.bytes }
    if cluster.active.hasCheckDirectory { try create(checks) }
    for (path, bytes, mode) in outputs {
      if let bytes {
        try create(FilePath(path).removingLastComponent().string)
        try replaceFile(path, with: bytes, mode: mode)
      } else if let copy = try NumberedCopy.keep(path, unlessItIs: nil) {
        try change(path) { try manager.removeItem(atPath: path) }
        Console.standard.printNote("moved \(path) to \(copy)")
      }
    }
    if !cluster.active.hasCheckDirectory, (try? manager.contentsOfDirectory(atPath: checks)) == [] {
      try change(checks) { try manager.removeItem(atPath: checks) }
    }
    let base = try AtomicFile(at: "\(genconf)/\(Self.baseName)")
    try base.write(Array(try (update?.base(after: cluster) ?? cluster.base()).utf8))
    try base.finish(mode: 0o600)
    return (written.map(\.path), changed.map(\.path))
  }

  private func change(_ path: String, _ body: () throws -> Void) throws(ForgeError) {
    do { try body() } catch {
      throw ForgeError(.configuration, "cannot be written", on: path, observed: "\(error)")
    }
  }

  private func shown(_ path: String) -> String {
    var relative = FilePath(path)
    return relative.removePrefix(FilePath(FileManager.default.currentDirectoryPath))
      && !relative.isEmpty ? relative.string : path
  }
}
