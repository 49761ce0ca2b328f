package import ForgeGenconf
import ForgeKeys
package import ForgeModel
package import ForgePlanning
internal import FoundationEssentials
internal import SystemPackage

/// The operator's folder with DC/OS's configuration and detect scripts.
package struct GenconfDirectory: Sendable {
  /// The folder's path.
  package let path: String
  private var cluster: ClusterSpec?

  /// Names a folder; nothing is read yet.
  package init(path: String) { self.path = path }

  /// The directory of a cluster, whose values replace the placeholders that `init` writes.
  package init(of cluster: ClusterSpec, path: String? = nil) {
    self.path = path ?? cluster.dcos.genconf
    self.cluster = cluster
  }

  /// The names the configuration may have here; DC/OS itself reads only the second.
  static let configNames = ["cluster.yaml", "config.yaml"]

  /// What else is sent along when it is there.
  static let optionalNames = [
    "ip-detect-public", "ip6-detect", "fault-domain-detect", "license.txt",
  ]

  /// The largest file that is taken from the folder, in bytes.
  static let sizeLimit = 16 << 20

  /// What lies in the folder.
  package struct Contents: Sendable {
    /// The path of DC/OS's configuration.
    package var configPath: String
    /// DC/OS's configuration.
    package var config: [UInt8]
    /// The files that matter beside it, by their name in `genconf/`.
    package var files: [String: [UInt8]]
    /// Whether `check_bins` holds a folder, which DC/OS cannot pack.
    package var checkDirectoryHasSubdirectory: Bool
    /// About files that are not read, or must not be there.
    package var warnings: [Finding] = []

    /// As DC/OS's installer finds them.
    package var asInstallerSees: GenconfContents {
      let pairs = files.map { ("genconf/" + $0.key, $0.value) } + [("genconf/config.yaml", config)]
      return GenconfContents(
        contents: Dictionary(uniqueKeysWithValues: pairs),
        checkDirectoryHasSubdirectory: checkDirectoryHasSubdirectory)
    }

    /// What DC/OS would say to it as the configuration of a planned cluster.
    package func evaluated(for cluster: ClusterSpec) -> EvaluatedGenconf {
      EvaluatedGenconf(
        config: config, file: configPath, contents: asInstallerSees, for: cluster)
    }
  }

  /// Reads the folder for `up`; throws category `configuration` naming everything that is missing.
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

  /// A cluster's files with the parameters that follow from its nodes, not validated.
  package static func filled(for cluster: ClusterSpec) throws(ForgeError) -> GenconfFiles {
    let files = try GenconfDirectory(of: cluster).read()
    return files.with(
      config: FilledGenconf(config: files.config, file: "", cluster: cluster).config)
  }

  /// Whether there is no configuration, not even under a near name.
  package var isAbsent: Bool {
    Self.configNames.allSatisfy { !exists($0) && NearFile.beside(path + "/" + $0).isEmpty }
  }

  /// Reads the folder for an evaluation, in which a missing `ip-detect` is DC/OS's to report.
  ///
  /// Throws category `configuration` when there is no configuration, or more than one.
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
      warnings: nearNames.filter { files[$0.name] == nil }.map {
        Finding(
          id: "ignored-file", severity: .warning, "\(path)/\($0.name) is ignored",
          hint: "the file must be named \($0.wanted); rename or remove it")
      } + (files["check_bins/pkginfo.json"] == nil ? [] : [packageFileFinding]))
  }

  /// Source: `make_custom_check_bins_package` in `gen/build_deploy/bash.py`.
  private var packageFileFinding: Finding {
    Finding(
      id: "check-bins-pkginfo", severity: .error,
      "\(path)/check_bins/pkginfo.json makes the installer crash",
      hint: "remove it: DC/OS adds that file itself")
  }

  /// The files whose names are near to those that are read.
  private var nearNames: [(name: String, wanted: String)] {
    (Self.configNames + ["ip-detect", "check_bins"]).flatMap { wanted in
      NearFile.beside(path + "/" + wanted).filter { !NumberedCopy.isCopy($0) }.map { ($0, wanted) }
    }
  }

  /// The shipped files that the folder lacks: one configuration, whatever its name, is enough.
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
          nearNames.first { !exists($0.wanted) }.map { "rename \($0.name) to \($0.wanted)" }
            ?? "set dcos.genconf in the cluster file, or create genconf/ with `dcosforge init`")
      ]
    )
  }

  /// Further files of the folder: the scripts that parameters name, and those that the text
  /// mentions, which are among the inputs that nodes have recorded.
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

  /// The names in a folder, sorted; none when it is not there.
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
        advice: "it must be a regular file of at most \(Self.sizeLimit >> 20) MiB")
    }
  }
}
