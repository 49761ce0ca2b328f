package import ForgeGenconf
import ForgeKeys
package import ForgeModel
package import ForgePlanning
internal import FoundationEssentials
internal import SystemPackage

/// The `genconf/` directory, with the DC/OS configuration and the detect scripts.
package struct GenconfDirectory: Sendable {
  package let path: String
  private var cluster: ClusterSpec?

  package init(path: String) { self.path = path }

  /// Refers to a cluster's `genconf/`, or to `path`. The cluster's values replace the placeholders
  /// that `init` writes.
  package init(of cluster: ClusterSpec, path: String? = nil) {
    self.path = path ?? cluster.dcos.genconf
    self.cluster = cluster
  }

  /// The possible names of the configuration file. DC/OS itself reads only `config.yaml`.
  static let configNames = ["cluster.yaml", "config.yaml"]

  /// The files that are sent to DC/OS's installer if they exist.
  static let optionalNames = [
    "ip-detect-public", "ip6-detect", "fault-domain-detect", "license.txt",
  ]

  /// The most bytes in a file.
  static let sizeLimit = 16 << 20

  package struct Contents: Sendable {
    package var configPath: String
    package var config: [UInt8]
    /// The other relevant files, by their path relative to `genconf/`.
    package var files: [String: [UInt8]]
    /// Whether `check_bins` has a subdirectory, which DC/OS cannot package.
    package var checkDirectoryHasSubdirectory: Bool
    /// Warnings about files that are ignored or must not be there.
    package var warnings: [Finding] = []

    package var asInstallerSees: GenconfContents {
      let pairs = files.map { ("genconf/" + $0.key, $0.value) } + [("genconf/config.yaml", config)]
      return GenconfContents(
        contents: Dictionary(uniqueKeysWithValues: pairs),
        checkDirectoryHasSubdirectory: checkDirectoryHasSubdirectory)
    }

    package func evaluated(for cluster: ClusterSpec) -> EvaluatedGenconf {
      EvaluatedGenconf(
        config: config, file: configPath, contents: asInstallerSees, for: cluster)
    }
  }

  /// Reads the files that `up` needs, or throws an error that lists every missing one.
  package func read() throws(ForgeError) -> GenconfFiles {
    var contents = try self.contents()
    guard let script = DetectScripts(contents.config).ipDetect(among: contents.asInstallerSees)
    else { throw incomplete(["ip-detect is missing"]) }
    let ipDetect = contents.files.removeValue(forKey: "ip-detect") ?? []
    var files = GenconfFiles(
      config: contents.config, ipDetect: String(decoding: ipDetect, as: UTF8.self),
      others: contents.files)
    files.installedDetect = script
    return files
  }

  /// Reads the files and fills in the parameters derived from the nodes, without validation.
  package static func filled(for cluster: ClusterSpec) throws(ForgeError) -> GenconfFiles {
    let files = try GenconfDirectory(of: cluster).read()
    return files.with(
      config: FilledGenconf(config: files.config, file: "", cluster: cluster).config)
  }

  /// Whether there is no configuration file, not even one with a similar name.
  package var isAbsent: Bool {
    Self.configNames.allSatisfy { !exists($0) && SimilarFiles.beside(path + "/" + $0).isEmpty }
  }

  /// Reads the directory, which must have exactly one configuration file. A missing `ip-detect` is
  /// left for the evaluation to report.
  package func contents() throws(ForgeError) -> Contents {
    let faults = configFaults
    guard faults.isEmpty, let name = Self.configNames.first(where: exists) else {
      throw incomplete(
        faults + (isAbsent && !exists("ip-detect") ? ["ip-detect is missing"] : []))
    }
    var config = try bytes(name)
    var files: [String: [UInt8]] = [:]
    for name in ["ip-detect"] + Self.optionalNames + named(in: config) where exists(name) {
      files[name] = try bytes(name)
    }
    if let cluster {
      config = ShippedGenconf.expanding(config: config, for: cluster)
      files["ip-detect"] = files["ip-detect"].map {
        ShippedGenconf.expanding(ipDetect: $0, for: cluster)
      }
    }
    var hasDirectory = false
    for name in try names(under: "check_bins") where !NumberedCopy.isCopy(name) {
      if isDirectory("check_bins/\(name)") { hasDirectory = true; continue }
      files["check_bins/\(name)"] = try bytes("check_bins/\(name)")
    }
    return Contents(
      configPath: path + "/" + name, config: config, files: files,
      checkDirectoryHasSubdirectory: hasDirectory,
      warnings: similarNames.filter { files[$0.name] == nil }.map {
        Finding(
          id: "ignored-file", severity: .warning, "\(path)/\($0.name) is ignored",
          hint: "the file must be named \($0.wanted); rename or remove it")
      } + (files["check_bins/pkginfo.json"] == nil ? [] : [packageFileFinding]))
  }

  /// The finding for a `pkginfo.json` in `check_bins`. See `make_custom_check_bins_package` in
  /// DC/OS's `gen/build_deploy/bash.py`.
  private var packageFileFinding: Finding {
    Finding(
      id: "check-bins-pkginfo", severity: .error,
      "\(path)/check_bins/pkginfo.json makes the installer crash",
      hint: "remove it: DC/OS adds that file itself")
  }

  private var similarNames: [(name: String, wanted: String)] {
    (Self.configNames + ["ip-detect", "check_bins"]).flatMap { wanted in
      SimilarFiles.beside(path + "/" + wanted).filter { !NumberedCopy.isCopy($0) }.map {
        ($0, wanted)
      }
    }
  }

  package var missing: [ShippedGenconf.File] {
    ShippedGenconf.starter.filter { file in
      let names = Self.configNames.contains(file.name) ? Self.configNames : [file.name]
      return !names.contains(where: exists)
    }
  }

  private var configFaults: [String] {
    switch Self.configNames.filter(exists).count {
    case 0: ["neither cluster.yaml nor config.yaml exists"]
    case 1: []
    default: ["both cluster.yaml and config.yaml exist"]
    }
  }

  private func incomplete(_ faults: [String]) -> ForgeError {
    ForgeError(
      .configuration, "the genconf directory is incomplete", on: path,
      observed: faults.joined(separator: "; "),
      next: [
        .external(
          .provideFile,
          similarNames.first { !exists($0.wanted) }.map { "rename \($0.name) to \($0.wanted)" }
            ?? "set dcos.genconf in the cluster file, or create genconf/ with \(dcosforge: "init")")
      ]
    )
  }

  /// Returns the scripts that `config`'s parameters name, and any file that it mentions as
  /// `genconf/NAME`, because the nodes have recorded those among the inputs to their configuration.
  private func named(in config: [UInt8]) -> [String] {
    let text = String(decoding: config, as: UTF8.self)
    let mentioned = ((try? names(under: "")) ?? []).filter { text.contains("genconf/\($0)") }
    return (mentioned + DetectScripts(config).fileNames).filter {
      !Self.configNames.contains($0) && !isDirectory($0)
    }
  }

  private func exists(_ name: String) -> Bool {
    FileManager.default.fileExists(atPath: path + "/" + name)
  }

  private func isDirectory(_ name: String) -> Bool {
    var isDirectory = false
    return FileManager.default.fileExists(atPath: path + "/" + name, isDirectory: &isDirectory)
      && isDirectory
  }

  private func names(under directory: String) throws(ForgeError) -> [String] {
    guard directory.isEmpty || exists(directory) else { return [] }
    do {
      return try FileManager.default.contentsOfDirectory(atPath: path + "/" + directory).sorted()
    } catch {
      throw ForgeError(
        .configuration, "cannot be read", on: path + "/" + directory, observed: "\(error)")
    }
  }

  private func bytes(_ name: String) throws(ForgeError) -> [UInt8] {
    do {
      let file = try FileDescriptor.open(
        FilePath(path + "/" + name), .readOnly, options: [.closeOnExec, .nonBlocking])
      defer { try? file.close() }
      let bytes = try file.bytes(limit: Self.sizeLimit + 1)
      guard bytes.count <= Self.sizeLimit else { throw Errno.fileTooLarge }
      return bytes
    } catch {
      throw ForgeError(
        .configuration, "cannot be read", on: path + "/" + name, observed: "\(error)",
        next: [
          .external(
            .provideFile, "it must be a regular file of at most \(Self.sizeLimit >> 20) MiB")
        ])
    }
  }
}
