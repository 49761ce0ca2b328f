import ArgumentParser
import ForgeConfiguration
import ForgeEvents
import ForgeFiles
import ForgeGenconf
import ForgeModel
import ForgeSupport
import FoundationEssentials
import Glibc
import SystemPackage

struct InitCommand: ParsableCommand {
  static let configuration = CommandConfiguration(
    commandName: "init",
    abstract: "Write a starter cluster file and DC/OS configuration.",
    discussion: """
      The DC/OS configuration consists of cluster.yaml and ip-detect in the genconf directory next \
      to the cluster file. Only missing files are written; --force also replaces the cluster file. \
      If you have ~/.ssh/id_ed25519.pub, it is listed in ssh.authorized_keys, so that adopt can \
      recover a lost state directory.
      With --from, init writes a practice copy of another cluster, on which to try an upgrade: the \
      same DC/OS version, configuration and number of masters, on VMs in a free subnet, with up to \
      three private agents and one public agent. Parameters that tie the configuration to the \
      original are omitted. --force then replaces all of the copy's files, but never the original's.
      Examples:
        dcosforge init
        dcosforge init --masters 1 --agents 2 --memory 4GiB --dcos-version 2.2.1
        dcosforge init --name north --cidr 10.2.0.0/24 -c north/dcosforge.yaml
        dcosforge init -c -
        dcosforge init --from dcosforge.yaml -c practice/dcosforge.yaml
      """)

  @Option(
    name: [.customShort("c"), .customLong("config")],
    help: ArgumentHelp(
      "The cluster file to write; - prints it to standard output and writes no files.",
      valueName: "file"), completion: Completions.clusterFile)
  var config = ClusterFileReader.defaultName

  @Flag(help: "Replace the cluster file if it exists, and keep a copy of it.")
  var force = false

  @Option(
    help: ArgumentHelp(
      "Write a practice copy of this cluster file; other options override its values.",
      valueName: "file"), completion: Completions.clusterFile)
  var from: String?

  @Option(
    help: ArgumentHelp(
      "The cluster's name, unique on the hypervisor. (default: dcos_gsi)", valueName: "name"))
  var name: String?

  @Option(
    help: ArgumentHelp("The number of masters: 1, 3, 5, 7 or 9. (default: 3)", valueName: "count"))
  var masters: Int?

  @Option(help: ArgumentHelp("The number of agents. (default: 3)", valueName: "count"))
  var agents: Int?

  @Option(help: ArgumentHelp("Memory per VM. (default: 8GiB)", valueName: "size"))
  var memory: String?

  @Option(
    help: ArgumentHelp("The DC/OS version. (default: \(DCOSVersion.default))", valueName: "x.y.z"))
  var dcosVersion: Release?

  @Option(help: ArgumentHelp("The nodes' subnet. (default: 10.1.1.0/24)", valueName: "cidr"))
  var cidr: String?

  @Option(
    help: ArgumentHelp(
      "centos-7, rocky-8, or the path or URL of a qcow2 image. (default: centos-7)",
      valueName: "image"), completion: .file())
  var image: String?

  @OptionGroup var color: ColorOptions

  mutating func validate() {
    config = config.asPath
    if config != ClusterFileReader.defaultName {
      GivenOptions.parsed.withLock { $0.config = config }
    }
  }

  func run() throws {
    if let from { return try writeCopy(of: from) }
    var starter = try Starter(
      masters: masters ?? 3, agents: agents ?? 3, memory: memory, version: dcosVersion?.version,
      cidr: cidr, image: imageForFile)
    if let name { try starter.rename(name) }
    let hasOptions = try starter.text != Starter().text
    authorizeOwnKey(in: &starter)
    starter.setID(clusterID)
    let text = starter.text
    let bytes = Array(text.utf8)
    let reading = ClusterFileReader(environment: [:]).read(bytes, file: config, baseDirectory: "/")
    guard reading.cluster != nil else { throw InvalidConfiguration(findings: reading.findings) }
    guard config != "-" else { return Console.standard.printData(text) }
    var written: [String] = []
    var directory = FilePath(config).removingLastComponent()
    directory.components.removeAll { $0.kind == .currentDirectory }
    // If the directory cannot be created, writing the cluster file reports the error.
    _ = unsafe mkdir(directory.string, 0o777)
    if force {
      try replaceFile(config, with: bytes, mode: 0o600)
      written = [config]
    } else if try createIfMissing(config, bytes) {
      written = [config]
    }
    let wroteFile = !written.isEmpty
    if wroteFile || !hasOptions {
      written += try createMissingGenconfFiles()
    }
    guard !written.isEmpty else {
      throw ForgeError(
        .refused, "file already exists", on: config,
        next: [.retry("replace it, keeping a copy,", with: "--force")])
    }
    printNextSteps(after: written, for: wroteFile ? reading.cluster : nil)
  }

  /// The cluster file's `id`. `--force` keeps the old one, because the cluster stays the same.
  var clusterID: String {
    (force && config != "-" ? existingCluster?.id : nil) ?? UUID().uuidString.lowercased()
  }

  func authorizeOwnKey(in starter: inout Starter) {
    if let key = PersonalKey.read() { starter.authorize(key) }
  }

  /// Prints the written paths and the next steps. `cluster` is nil if the existing file was kept.
  func printNextSteps(after written: [String], for cluster: ClusterSpec?) {
    Console.standard.printNote(
      "wrote \(written.joined(separator: ", ")); next: \(AdvisedCommand.dcosforge("validate"))")
    if let keys = cluster?.ssh.authorizedKeys {
      Console.standard.printNote(
        keys.isEmpty
          ? "Found no key in ~/\(PersonalKey.path). Add one to ssh.authorized_keys\n"
            + "(ssh-keygen -t ed25519): without it, losing the state directory locks you out."
          : "Listed ~/\(PersonalKey.path) in ssh.authorized_keys.")
    }
    if let url = cluster?.dcos.installer.fallbackURL {
      Console.standard.printNote(
        "Put your copy of dcos_generate_config.sh next to \(config). Without one, up tries\n"
          + "\(url),\nwhich may no longer be available.")
    }
    if let name = cluster?.name, Self.isInUse(name) {
      Console.standard.printNote(
        "warning: you already have a cluster named \(name). On the same hypervisor, up and\n"
          + "destroy with this file act on that cluster if they have a node in common. For a\n"
          + "separate one, run init again with --force, --name and --cidr.")
    }
  }

  /// Returns whether the local journal shows a cluster of this name that has not been destroyed.
  /// Only the journal is consulted, because `init` contacts no hypervisor.
  private static func isInUse(_ name: String) -> Bool {
    let environment = ProcessInfo.processInfo.environment
    guard let root = try? StateDirectory.defaultRoot(environment: environment),
      let history = try? StateDirectory(root: root, cluster: name).history(),
      let last = history.runs.last(where: { $0.planned > 0 })
    else { return false }
    return last.command != "destroy" || last.status != .success
  }

  /// The `--image` value to write. A relative path is made absolute if the cluster file is in
  /// another directory, because paths in that file are relative to it.
  var imageForFile: String? {
    guard let image = image?.asPath, !image.contains("://"), image.contains(where: "./".contains),
      !FilePath(config).removingLastComponent().isEmpty
    else { return image?.asPath }
    return image.absolutePath
  }

  private var existingCluster: ClusterSpec? {
    let environment = ProcessInfo.processInfo.environment
    // Only a regular file is read, because reading a FIFO or a device would block.
    guard
      (try? FileManager.default.attributesOfItem(atPath: config))?[.type] as? FileAttributeType
        == .typeRegular,
      let input = try? ClusterFileInput.load(path: config, environment: environment)
    else { return nil }
    return input.reading(environment: environment).cluster
  }

  var genconf: FilePath { FilePath(config).removingLastComponent().appending("genconf") }

  private func createMissingGenconfFiles() throws -> [String] {
    let missing = GenconfDirectory(path: genconf.string).missing
    if !missing.isEmpty, unsafe mkdir(genconf.string, 0o777) != 0, errno != EEXIST {
      throw cannotWrite(genconf.string, Errno(rawValue: errno))
    }
    return try missing.compactMap { file in
      let path = genconf.appending(file.name).string
      return try createIfMissing(path, file.bytes, isExecutable: file.isExecutable) ? path : nil
    }
  }

  /// Creates the file, or returns false if it exists, even if it was created concurrently.
  private func createIfMissing(_ path: String, _ bytes: [UInt8], isExecutable: Bool = false) throws
    -> Bool
  {
    do {
      let file = try FileDescriptor.open(
        FilePath(path), .writeOnly, options: [.create, .exclusiveCreate, .closeOnExec],
        permissions: FilePermissions(rawValue: isExecutable ? 0o777 : 0o600))
      do {
        _ = try file.closeAfter { try file.writeAll(bytes) }
      } catch {
        unsafe unlink(path)
        throw error
      }
      return true
    } catch Errno.fileExists {
      _ = try AtomicFile.place(path)
      return false
    } catch {
      throw cannotWrite(path, error)
    }
  }

  private func cannotWrite(_ path: String, _ error: any Error) -> ForgeError {
    ForgeError(.configuration, "the file cannot be written", on: path, observed: "\(error)")
  }
}
