import ForgeConfiguration
import ForgeFiles
import ForgeGenconf
import ForgeModel
import FoundationEssentials
import Glibc
import SystemPackage

/// The implementation of `init --from`, which writes a practice copy of another cluster.
extension InitCommand {
  private struct Output {
    var path: String
    var bytes: [UInt8]
    var mode: UInt16
  }

  func writeCopy(of path: String) throws {
    guard config != "-" else {
      throw ForgeError(
        .configuration, "--from writes several files and cannot be used with -c -",
        next: [.external(.changeArguments, Self.separateDirectoryAdvice)])
    }
    let environment = ProcessInfo.processInfo.environment
    let input = try ClusterFileInput.load(path: path, environment: environment)
    let reading = input.reading(environment: environment)
    guard let source = reading.cluster else {
      throw InvalidConfiguration(findings: reading.findings)
    }
    let genconf = try GenconfDirectory(of: source).contents()
    let practice = try PracticeCopy(of: source, config: genconf.config, file: genconf.configPath)
    let network = try cidr ?? practice.freeNetwork().description
    var starter = try Starter(
      copying: source, masters: masters, agents: agents, memory: memory,
      version: dcosVersion?.version, cidr: network, image: imageForFile)
    if let name {
      guard name != source.name else {
        throw ForgeError(.configuration, "--name must differ from the original's name")
      }
      try starter.rename(name)
    }
    // Reuse the source cluster's installer if the new cluster has the same DC/OS version and no
    // installer next to its cluster file.
    let own = FilePath(config).removingLastComponent().appending("dcos_generate_config.sh").string
    if dcosVersion?.version ?? source.dcos.version == source.dcos.version,
      Self.identity(of: source.dcos.installer.location) != nil, Self.identity(of: own) == nil
    {
      starter.useInstaller(
        ArtifactSource(source.dcos.installer.location, sha256: source.dcos.installer.sha256))
    }
    authorizeOwnKey(in: &starter)
    starter.setID(clusterID)
    let bytes = Array(starter.text.utf8)
    let result = ClusterFileReader(environment: [:]).read(bytes, file: config, baseDirectory: "/")
    guard let cluster = result.cluster else {
      throw InvalidConfiguration(findings: result.findings)
    }
    try practice.check(cluster.network.cidr)
    var outputs = try genconfFiles(practice.config(for: cluster), from: genconf)
    // The cluster file is written last, so that an interrupted run never leaves it next to a
    // configuration that belongs to another cluster.
    outputs.append(Output(path: config, bytes: bytes, mode: 0o600))
    var originals = [input.name, source.dcos.genconf, genconf.configPath]
    originals += genconf.files.keys.map { "\(source.dcos.genconf)/\($0)" }
    try write(outputs, sparing: originals)
    if !practice.omitted.isEmpty {
      Console.standard.printNote(
        "omitted parameters specific to \(source.name): \(practice.omitted.joined(separator: ", "))"
      )
    }
    printNextSteps(after: outputs.map(\.path), for: cluster)
  }

  private static let separateDirectoryAdvice =
    "write the copy to its own directory, such as with -c practice/dcosforge.yaml"

  private func genconfFiles(
    _ configuration: [UInt8], from original: GenconfDirectory.Contents
  ) -> [Output] {
    func output(_ name: String, _ bytes: [UInt8], _ mode: UInt16) -> Output {
      Output(path: genconf.appending(name).string, bytes: bytes, mode: mode)
    }
    // genconf/ may contain config.yaml or cluster.yaml, but not both.
    let hasOther = FileManager.default.fileExists(atPath: genconf.appending("config.yaml").string)
    var outputs = [output(hasOther ? "config.yaml" : "cluster.yaml", configuration, 0o600)]
    for file in ShippedGenconf.starter where file.name == "ip-detect" {
      outputs.append(output(file.name, file.bytes, 0o777))
    }
    for name in original.files.keys.sorted() where name.hasPrefix("check_bins/") {
      outputs.append(output(name, original.files[name] ?? [], 0o700))
    }
    return outputs
  }

  /// Writes the files. Writes none if that would overwrite one of the original cluster's files
  /// (`originals`) or, without `--force`, any existing file.
  private func write(_ outputs: [Output], sparing originals: [String]) throws {
    let directories = outputs.map { FilePath($0.path).removingLastComponent().string }
    let spared = Set(originals.compactMap { Self.identity(of: $0) })
    for path in outputs.map(\.path) + directories {
      guard let identity = Self.identity(of: path), spared.contains(identity) else { continue }
      throw ForgeError(
        .refused, "belongs to the original cluster", on: path,
        next: [.external(.changeArguments, Self.separateDirectoryAdvice)])
    }
    for output in outputs {
      _ = try AtomicFile.place(output.path)
      guard force || Self.identity(of: output.path) == nil else {
        throw ForgeError(
          .refused, "file already exists", on: output.path,
          next: [.retry("replace it, keeping a copy,", with: "--force")])
      }
    }
    // Sorting puts parents first. If a directory cannot be created, writing its file reports the
    // error.
    for directory in directories.sorted() { _ = unsafe mkdir(directory, 0o777) }
    for output in outputs { try replaceFile(output.path, with: output.bytes, mode: output.mode) }
  }

  private static func identity(of path: String) -> [UInt64]? {
    var status = stat()
    guard unsafe stat(path, &status) == 0 else { return nil }
    return [UInt64(status.st_dev), UInt64(status.st_ino)]
  }
}
