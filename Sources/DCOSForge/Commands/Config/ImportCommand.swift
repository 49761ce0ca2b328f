import ForgeNodeProtocol
import ArgumentParser
import DCOSForgeCore
import ForgeConfiguration
import ForgeGenconf
import ForgeModel
import ForgeReporting
import ForgeSSH
import ForgeState
import ForgeSupport
import FoundationEssentials
import SystemPackage

/// Writes the files of a cluster that is already running.
struct ImportCommand: AsyncParsableCommand {
  static let configuration = CommandConfiguration(
    commandName: "import",
    abstract: "Write a cluster file and genconf/ from a running DC/OS cluster.",
    discussion: """
      Logs in with your own ssh, so your agent, keys, ssh_config and known_hosts apply; the user \
      must be root or have passwordless sudo. Nothing is changed on any node, and neither a \
      hypervisor nor a bootstrap node is needed. An unreachable agent is listed and stays in the \
      file. See docs/importing.md.

      Examples:
        dcosforge import centos@master1.example.com
        dcosforge import core@10.0.4.10 --jump admin@bastion
        dcosforge import master1 --inventory inventory.ini
      """)

  @Argument(help: ArgumentHelp("A master, as ssh takes it.", valueName: "[user@]master"))
  var destination: String

  @Option(
    name: [.customShort("c"), .customLong("config")],
    help: ArgumentHelp("The cluster file to write.", valueName: "file"),
    completion: Candidates.clusterFile)
  var config = ClusterFileReader.usualName

  @Flag(help: "Replace the cluster file and the files in genconf/, and keep copies of them.")
  var force = false

  @Option(
    help: ArgumentHelp(
      "A dcos-ansible inventory, or a config.yaml with agent_list; repeatable.",
      discussion: "Adds agents that Mesos no longer lists.", valueName: "file"), completion: .file()
  )
  var inventory: [String] = []

  @Option(
    name: .shortAndLong, help: ArgumentHelp("A private key, as for ssh -i.", valueName: "file"),
    completion: .file())
  var identity: String?

  @Option(
    name: [.customShort("J"), .long],
    help: ArgumentHelp("A jump host, as for ssh -J; it may be the master.", valueName: "host"))
  var jump: String?

  @Option(
    name: [.customShort("F"), .long],
    help: ArgumentHelp("An ssh_config, as for ssh -F.", valueName: "file"), completion: .file())
  var sshConfig: String?

  @Option(name: .shortAndLong, help: ArgumentHelp("The SSH port.", valueName: "number"))
  var port: Int?

  @Flag(help: "Add unknown host keys to known_hosts without asking; a changed key still fails.")
  var acceptHostKeys = false

  @OptionGroup var printing: OutputOptions

  mutating func validate() throws {
    config = config.asPath
    let host = /[A-Za-z0-9_][A-Za-z0-9_.:,@-]*/
    for text in [destination] + (jump.map { [$0] } ?? []) where text.wholeMatch(of: host) == nil {
      throw ValidationError("'\(text)' is not a host: expected [USER@]HOST.")
    }
    if let port, !(1...65535).contains(port) {
      throw ValidationError("--port must be from 1 to 65535.")
    }
  }

  private var genconf: String {
    FilePath(config).removingLastComponent().appending("genconf").string
  }

  func run() async throws {
    let taken = [config, genconf].first { FileManager.default.fileExists(atPath: $0) }
    if let taken, !force {
      throw ForgeError(
        .refused, "already exists", on: taken,
        advice: "import into an empty directory, or use --force to replace it")
    }
    let listed = try inventory.map(\.asPath).flatMap {
      try Inventory(try Copy.contents(of: $0), file: $0).hosts
    }
    let (first, accepts) = (login, acceptHostKeys)
    var common = try await OpenSSH.generalized(first)
    common.jumpHost = jump ?? common.jumpHost
    Console.standard.printProgress("Inspecting the nodes …")
    let cluster = try await Import(shell: OpenSSHShell(), login: common) {
      (hosts) async throws(ForgeError) in try await HostKeyPrompt.verify(hosts, accepting: accepts)
    }.run(from: first, listed: listed)

    let bytes = Array(cluster.file.text.utf8)
    let reading = ClusterFileReader(environment: ProcessInfo.processInfo.environment)
      .read(bytes, file: config, baseDirectory: "/")
    // Also when it has errors, which the operator can then fix.
    let files = try write(cluster.genconf, file: bytes)
    guard let spec = reading.cluster else { throw InvalidConfiguration(findings: reading.findings) }
    let text = ImportText(spec, cluster)
    if printing.output == .json {
      Console.standard.printData(try ImportRecord(spec, cluster, files: files).prettyJSON())
    } else {
      Console.standard.printResult(text.lines.joined(separator: "\n"))
    }
    let option =
      config == ClusterFileReader.usualName ? "" : " -c \(try ShellCommand.quoted(config))"
    Console.standard.printNote(
      (text.warnings.map { "warning: \($0)" } + [
        "Wrote \(files.joined(separator: ", ")).",
        "\(files[0]) holds the configuration's secrets and has mode 0600.",
        "Nothing was changed on the nodes. Next: dcosforge status\(option)",
      ]).joined(separator: "\n"))
  }

  private var login: OperatorLogin {
    func absolute(_ path: String) -> String {
      FilePath(FileManager.default.currentDirectoryPath).pushing(FilePath(path.asPath)).string
    }
    var login = OperatorLogin()
    let at = destination.lastIndex(of: "@")
    (login.user, login.port) = (at.map { String(destination[..<$0]) }, port)
    (login.identityFile, login.configFile) = (identity.map(absolute), sshConfig.map(absolute))
    login.jumpHost = jump
    return login.at(at.map { String(destination[$0...].dropFirst()) } ?? destination)
  }

  /// Returns the paths; the cluster file comes last, so that with it the rest is there.
  private func write(_ recovered: RecoveredGenconf, file: [UInt8]) throws -> [String] {
    do {
      try FileManager.default.createDirectory(atPath: genconf, withIntermediateDirectories: true)
    } catch {
      throw ForgeError(.configuration, "cannot be created", on: genconf, observed: "\(error)")
    }
    let files: [(path: String, bytes: [UInt8], mode: UInt16)] =
      [("\(genconf)/cluster.yaml", recovered.config, 0o600)]
      + recovered.scripts.sorted { $0.key < $1.key }.map {
        ("\(genconf)/\($0.key)", $0.value, 0o755)
      }
      + [(config, file, 0o666)]
    for (path, bytes, mode) in files { try replaceFile(path, with: bytes, mode: mode) }
    return files.map(\.path)
  }
}
