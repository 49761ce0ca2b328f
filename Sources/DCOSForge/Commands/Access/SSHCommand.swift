import ArgumentParser
import ForgeFiles
import ForgeModel
import ForgeNodeProtocol
import ForgeSSH
import ForgeSupport
import FoundationEssentials

struct SSHCommand: AsyncParsableCommand {
  static let configuration = CommandConfiguration(
    commandName: "ssh",
    abstract: "Open a shell or run a command on a node, using the cluster's SSH login.",
    discussion: """
      Runs OpenSSH's ssh, which verifies the node's expected host key. The exit code is that of \
      ssh: the command's own, or 255 if the connection fails. After --, a single argument is run \
      by the node's shell; several arguments are passed literally.
      --config prints an ssh_config for ssh -F, scp, rsync and Ansible, covering all nodes or the \
      given node set. Use the short option -c to specify the cluster file.
      Examples:
        dcosforge ssh lxzk01
        dcosforge ssh lxb001 -- 'df -h | sort'
        dcosforge ssh --config >nodes.ssh
      """)

  @Option(
    name: .customShort("c"),
    help: ArgumentHelp("The cluster file, as in other commands.", valueName: "file"),
    completion: Completions.clusterFile)
  var clusterFile: String?

  @OptionGroup var stateDirectory: DirectoryOptions
  @OptionGroup var color: ColorOptions

  @Flag(help: "Print an ssh_config.")
  var config = false

  @Argument(
    help: ArgumentHelp("The node, or with --config a node set.", valueName: "node"),
    completion: Completions.nodes)
  var node: String?

  @OptionGroup var selection: NodeSelection

  @Argument(parsing: .postTerminator, help: "The command to run, after --.")
  var command: [String] = []

  func validate() throws {
    GivenOptions.parsed.withLock { $0.config = clusterFile }
    if !config, node == nil, selection.isEmpty {
      throw ValidationError("Specify a node, or use --config.")
    }
    if config, !command.isEmpty {
      throw ValidationError("--config cannot be combined with a command.")
    }
  }

  func run() async throws {
    var cluster = ClusterOptions()
    cluster.config = clusterFile
    let session = try stateDirectory.open(cluster)
    if config, let node, FileManager.default.fileExists(atPath: node), NodeName(node) == nil {
      throw ForgeError(
        .configuration, "is a file, not a node", on: node,
        next: [
          .external(.changeArguments, "use -c for the cluster file; --config prints an ssh_config")
        ])
    }
    let isWhole = node == nil && selection.isEmpty
    let named = node.map { [$0] } ?? []
    let nodes =
      isWhole ? session.spec.nodes : try await selection.nodes(named: named, of: session)
    let faults = nodes.compactMap { session.keys.faults[$0.name] }
    if !config, let fault = faults.first { throw fault }
    Console.standard.printErrors(faults, in: session.spec)
    // A missing key is only a warning: the exit code must stay that of ssh, and an ssh_config may
    // be printed before the first `up`.
    for error in nodes.compactMap({ session.keys.missing[$0.name] }).prefix(1) {
      Console.standard.printWarning(error)
    }
    let client = try SSHClientConfig(
      session.spec, userKeyPath: session.stateDirectory.userKeyPath.absolutePath,
      formerKeyPaths: session.stateDirectory.formerUserKeys(besides: session.user)
        .map(\.path.absolutePath),
      knownHostsPath: session.stateDirectory.knownHostsPath.absolutePath)
    if config {
      let sound = nodes.filter { session.keys.faults[$0.name] == nil }
      Console.standard.printData(client.text(for: sound))
      guard sound.count == nodes.count else { throw ExitCode(ExitStatus.configuration.rawValue) }
      return
    }
    let only = try await selection.node(named: node, of: session, for: "ssh")
    let line = command.isEmpty ? nil : try ShellCommand.commandLine(command)
    let words = client.arguments(for: only, command: line)
    try ExternalProgram.exec(words)
    throw ForgeError(
      .configuration, "ssh not found in PATH", next: [.install(.ssh)])
  }
}
