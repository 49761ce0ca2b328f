import ArgumentParser
import ForgeFiles
import ForgeModel
import ForgeNodeProtocol
import ForgeReporting
import ForgeWorkflows
import SystemPackage

struct ExecCommand: AsyncParsableCommand {
  static let configuration = CommandConfiguration(
    commandName: "exec",
    abstract: "Run a command on several nodes in parallel.",
    discussion: """
      Each line of output is prefixed with the node's name. After --, a single argument is run by \
      the node's shell; several arguments are passed literally. Without --stdin, the command's \
      standard input is empty. With --stdin, local standard input is read completely first, then \
      sent to every node.
      --script runs a local script with the interpreter in its shebang line; arguments after -- \
      are passed to the script.
      Exit codes (the worst across all nodes): 0 succeeded on every node; 6 failed on a node; 7 \
      timed out; 5 a node is unreachable. Use `dcosforge ssh` to get the command's own exit code.
      Examples:
        dcosforge exec lxb001 -- df -h
        dcosforge exec --role agent --script tune.sh -- --dry-run
        dcosforge exec --all --stdin -- sh -c 'cat >>/etc/hosts' <hosts
        dcosforge exec --node 'lxzk0[1-3]' -- 'systemctl --failed | head'
        dcosforge exec --all --parallel 10 --timeout 5m -- yum -y install sysstat
      """)

  @OptionGroup var session: SessionOptions

  @Argument(
    help: ArgumentHelp("A node or node set, such as lxb00[1-3].", valueName: "node"),
    completion: Completions.nodes)
  var node: String?

  @OptionGroup var selection: NodeSelection

  @Flag(name: [.customShort("i"), .long], help: "Pass standard input to the command on each node.")
  var stdin = false

  @Option(
    help: ArgumentHelp("A local script to run on each node.", valueName: "file"),
    completion: .file())
  var script: String?

  @Option(help: ArgumentHelp("Maximum number of nodes to run on at once.", valueName: "number"))
  var parallel = 64

  @Option(help: ArgumentHelp("Timeout per node.", valueName: "duration"))
  var timeout = TimeLimit(.seconds(600))

  @Argument(parsing: .postTerminator, help: "The command to run, after --.")
  var command: [String] = []

  func validate() throws {
    if parallel < 1 { throw ValidationError("--parallel must be at least 1") }
    if command.isEmpty, script == nil {
      throw ValidationError("Specify a command after --, or use --script.")
    }
  }

  func run() async throws {
    let session = try self.session.open().limited(to: timeout.duration)
    let nodes = try await selection.nodes(named: node.map { [$0] } ?? [], of: session)
    let (line, input) = try commandAndInput()
    defer { withExtendedLifetime(input) {} }
    let exec = Execute(
      session.spec, keys: session.keys, context: try session.context(), atOnce: parallel,
      input: try input?.content())
    let shown = script.map { ([$0] + command).joined(separator: " ") } ?? line
    let isJSON = self.session.output == .json
    let timeout = timeout.duration
    let results = try await withInterrupts { () -> [Result<CommandResult.Status, ForgeError>] in
      if isJSON {
        let results = await exec.run(line, on: nodes, timeout: timeout)
        let record = ExecRecord(shown, nodes, results)
        Console.standard.printDocument(record)
        return results.map { $0.map(\.status) }
      }
      return await exec.stream(line, on: nodes, timeout: timeout) { (lines) throws(ForgeError) in
        try await Console.standard.print(lines, isAlone: nodes.count == 1)
      }
    }
    if !isJSON { report(nodes, results, in: session.spec) }
    let worst = Execute.exitStatus(of: results)
    if worst != .success { throw ExitCode(worst.rawValue) }
  }

  /// Returns the command line and its input: the `--script` file, then the local standard input.
  private func commandAndInput() throws(ForgeError) -> (line: String, input: Spool?) {
    guard script != nil || stdin else { return (try ShellCommand.commandLine(command), nil) }
    let input = try Spool()
    var line = ""
    if let script {
      let text = try Copy.contents(of: script.asPath)
      line = try ShellCommand.running(script: text, named: script, command, hasInput: stdin)
      try input.write(text)
    } else {
      line = try ShellCommand.commandLine(command)
    }
    if stdin { try input.take(.standardInput) }
    return (line, input)
  }

  private func report(
    _ nodes: [NodeSpec], _ results: [Result<CommandResult.Status, ForgeError>], in spec: ClusterSpec
  ) {
    var errors: [ForgeError] = []
    for (node, result) in zip(nodes, results) {
      switch result {
      case .success(.exited(0)): continue
      case .success(.exited(let status)):
        Console.standard.printNote("\(node.name): exit status \(status)")
      case .success(.signalled(let name)):
        Console.standard.printNote("\(node.name): killed by signal \(name)")
      case .failure(let error): errors.append(error)
      }
    }
    Console.standard.printErrors(errors, in: spec)
  }
}
