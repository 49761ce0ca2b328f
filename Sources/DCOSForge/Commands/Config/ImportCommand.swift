import ArgumentParser
import ForgeConfiguration
import ForgeDCOS
import ForgeFiles
import ForgeModel
import ForgeReporting
import ForgeSSH
import ForgeSupport
import ForgeWorkflows
import FoundationEssentials
import SystemPackage

struct ImportCommand: AsyncParsableCommand {
  static let configuration = CommandConfiguration(
    commandName: "import",
    abstract: "Write a cluster file and genconf/ from a running DC/OS cluster.",
    discussion: """
      Logs in with your own ssh, so your agent, keys, ssh_config and known_hosts apply; the user \
      must be root or have passwordless sudo. Nothing is changed on any node, and neither a \
      hypervisor nor a bootstrap node is needed. An unreachable agent is listed and stays in the \
      file. Over the files of an earlier import, it shows what has changed in the cluster; \
      --force applies that and keeps your own edits. See the importing guide (`man dcosforge`).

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
    completion: Completions.clusterFile)
  var config = ClusterFileReader.defaultName

  @Flag(help: "Update the cluster file and the files in genconf/, and keep copies of them.")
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
    if config != ClusterFileReader.defaultName {
      GivenOptions.parsed.withLock { $0.config = config }
    }
    let login = login
    guard login.user.map(OperatorLogin.isUser) ?? true, OperatorLogin.isDestination(login.host),
      !login.host.contains(",")
    else { throw ValidationError("'\(destination)' is not a host: expected [USER@]HOST.") }
    if let jump, !OperatorLogin.isDestination(jump) {
      throw ValidationError("'\(jump)' is not a host: expected [USER@]HOST[:PORT].")
    }
    if let port, !(1...65535).contains(port) {
      throw ValidationError("--port must be from 1 to 65535.")
    }
  }

  func run() async throws {
    let files = ImportedFiles(config: config)
    let earlier = files.earlier()
    if earlier == nil { try force ? files.refuseUnreadable() : files.refuseExisting() }
    let inventories = try inventory.map(\.asPath).map {
      try Inventory(try Copy.contents(of: $0), file: $0)
    }
    var cluster = try await inspect(inventories.flatMap(\.hosts), earlier: earlier?.spec)
    cluster.warnings = inventories.flatMap(\.warnings) + variableWarnings + cluster.warnings
    let update = try earlier.flatMap { try files.merging(cluster, into: $0, options: login) }
    if let update {
      cluster.warnings += update.warnings
      try show(update)
    } else if !force {
      try files.refuseExisting()
    }
    let bytes = update?.clusterFile ?? Array(cluster.file.text.utf8)
    // The imported cluster file and DC/OS configuration are written even if they contain errors, so
    // that the operator can fix them.
    let (paths, changed) = try files.write(cluster, update: update, earlier: earlier)
    let reading = files.read(bytes)
    guard let spec = reading.cluster else { throw InvalidConfiguration(findings: reading.findings) }
    let result = ImportResult(spec, cluster, files: paths, changes: update?.changes)
    try printing.output.print(result)
    Console.standard.printNote(
      (result.warnings.map { "warning: \($0)" } + [
        changed.isEmpty ? "No file has changed." : "Wrote \(changed.joined(separator: ", ")).",
        "\(paths[0]) holds the configuration's secrets and has mode "
          + "\(LocalFile.mode(of: paths[0])).",
      ] + Self.recoveryNote(cluster, spec) + [
        "Nothing was changed on the nodes. Next: \(cluster.nextCommand)"
      ]).joined(separator: "\n"))
  }

  private static func recoveryNote(_ cluster: ImportedCluster, _ spec: ClusterSpec) -> [String] {
    guard !cluster.isServed, spec.unsupported == nil, spec.bootstrap == nil,
      !FileManager.default.fileExists(atPath: spec.dcos.installer.location)
    else { return [] }
    return [
      "The bootstrap node no longer serves this installation, so new nodes and changes need "
        + "dcos_generate_config.sh. If it is lost: dcosforge recover-installer"
    ]
  }

  private func inspect(
    _ listed: [Inventory.Host], earlier: ClusterSpec?
  ) async throws -> ImportedCluster {
    let given = login
    let accepts = acceptHostKeys
    let known = (earlier?.members ?? []).compactMap { node in
      node.existing?.login.map { (node.address, $0) }
    }
    // If no SSH options were given, use the login that the existing cluster file specifies for the
    // machine being contacted.
    let isBare = given == OperatorLogin().at(given.host)
    let recorded = isBare ? known.first { $1.host == given.host }?.1 : nil
    var guess = try await LoginGuess(from: recorded ?? given)
    if let jump = jump ?? (recorded == nil ? nil : earlier?.imported?.login.jumpHost) {
      guess.route(through: jump)
    }
    Console.standard.printProgress("Inspecting the nodes …")
    var reader = Import(shell: OpenSSHShell(for: nil), login: guess.common) {
      (hosts) async throws(ForgeError) in try await HostKeyPrompt.verify(hosts, accepting: accepts)
    }
    reader.logins = guess.logins(to:)
    reader.known = Dictionary(known) { first, _ in first }
    return try await reader.run(from: recorded ?? given, listed: listed)
  }

  /// Prints the changes since the previous import, and throws unless `--force` was given.
  private func show(_ update: Reimport) throws {
    let kept = update.kept.isEmpty ? [] : ["Your edits stay: \(update.kept.brief)."]
    let lines =
      update.changes.isEmpty
      ? ["The files have all that is in the cluster."]
      : ["Changed in the cluster:"] + update.changes.map { "  \($0)" }
    Console.standard.printNote(TerminalText((lines + kept).joined(separator: "\n")))
    guard force else {
      throw ForgeError(
        .refused, "already exists; nothing was written", on: config,
        next: [
          .retry(update.changes.isEmpty ? "rewrite the files" : "update the files", with: "--force")
        ])
    }
  }

  /// The warnings about `host_vars` and `group_vars`, which Ansible reads but `import` does not.
  private var variableWarnings: [String] {
    let directories = inventory.flatMap { file in
      ["host_vars", "group_vars"].map {
        FilePath(file.asPath).removingLastComponent().appending($0).string
      }
    }
    return Set(directories).sorted().filter(FileManager.default.fileExists(atPath:)).map {
      "\($0) is not read; if it has logins, pass the output of `ansible-inventory --list`"
    }
  }

  private var login: OperatorLogin {
    var login = OperatorLogin()
    let isURI = destination.hasPrefix("ssh://")
    let rest = destination.dropFirst(isURI ? "ssh://".count : 0)
    let at = rest.lastIndex(of: "@")
    login.user = at.map { String(rest[..<$0]) }
    login.port = port
    login.identityFile = identity?.asPath.absolutePath
    login.configFile = sshConfig?.asPath.absolutePath
    login.jumpHost = jump
    guard isURI else { return login.at(String(at.map { rest[$0...].dropFirst() } ?? rest)) }
    let place = URLAuthority(of: destination)
    return login.at(place.host.filter { !"[]".contains($0) }, port: place.port.flatMap { Int($0) })
  }
}
