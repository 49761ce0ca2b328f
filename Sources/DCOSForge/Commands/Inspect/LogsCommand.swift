import ArgumentParser
import ForgeDCOS
import ForgeEngine
import ForgeEvents
import ForgeFiles
import ForgeModel
import ForgeNodeProtocol
import ForgeWorkflows
import Glibc

struct LogsCommand: AsyncParsableCommand {
  static let configuration = CommandConfiguration(
    commandName: "logs",
    abstract: "Show the logs of nodes or of an app, or collect an evidence bundle.",
    discussion: """
      Reads all masters and agents unless nodes are specified; the components generate and serve \
      are on the bootstrap node. Lines are sorted by time and secrets are redacted.
      Exit codes: 5 a node is unreachable; 6 a node's logs could not be read; 7 timed out. Logs \
      from the other nodes are still shown.
      Examples:
        dcosforge logs lxzk01 --component exhibitor
        dcosforge logs --role agent --since 10m --follow
        dcosforge logs --app /web -n 20
        dcosforge logs --bundle evidence.tar.gz
      """)

  @OptionGroup var session: SessionOptions

  @Argument(
    help: ArgumentHelp("Nodes or node sets, such as lxb00[1-3].", valueName: "node"),
    completion: Completions.nodes)
  var names: [String] = []

  @OptionGroup var selection: NodeSelection

  @Option(
    name: .customLong("component"),
    help: ArgumentHelp(
      "A component (such as exhibitor, install, docker) or a systemd unit; repeatable.",
      valueName: "name"), completion: .list(LogSource.names))
  var components: [String] = []

  @Option(
    help: ArgumentHelp(
      "Show the stdout and stderr of an app, pod, job or service, and of its last ended task.",
      valueName: "id"))
  var app: String?

  @Flag(name: .shortAndLong, help: "Follow new lines until Ctrl-C.")
  var follow = false

  @Option(
    help: ArgumentHelp(
      "Show lines since this time: 10m, 2h, today, \"2024-05-01 12:30\" in UTC.",
      valueName: "time"))
  var since: String?

  @Flag(help: "Show only lines since the last boot.")
  var boot = false

  @Option(
    name: [.customShort("n"), .long],
    help: ArgumentHelp(
      "Maximum number of lines per node, or with --app per task and stream.",
      discussion: "Default: 200; unlimited with --since or --boot.", valueName: "number"))
  var lines: Int?

  @Option(
    help: ArgumentHelp(
      "Collect evidence from all nodes and the hypervisor into this archive.",
      valueName: "file.tar.gz"),
    completion: .file())
  var bundle: String?

  /// The limit on lines per node, unless `--lines`, `--since` or `--boot` is given.
  static let defaultLineLimit = 200

  func validate() throws {
    if let lines, lines < 1 { throw ValidationError("-n must be at least 1") }
    let hasOthers =
      !names.isEmpty || !components.isEmpty || follow || since != nil || boot || lines != nil
      || !selection.isEmpty || app != nil
    if bundle != nil, hasOthers {
      throw ValidationError(
        "--bundle collects everything and cannot be combined with other options")
    }
    if app != nil, !components.isEmpty || follow || since != nil || boot {
      throw ValidationError(
        "--app cannot be combined with --component, --follow, --since or --boot, which apply to "
          + "the nodes' journals")
    }
  }

  func run() async throws {
    let session = try self.session.open()
    if let bundle { return try await writeBundle(session, into: bundle.asFilePath()) }
    let nodes = try await chosen(session)
    let query = try query(session)
    let logs = Logs(
      session.spec, keys: session.keys, context: try session.context(),
      redaction: session.redaction)
    let isJSON = self.session.output == .json
    if let app {
      let report = try await logs.read(app: app, lines: lines ?? Self.defaultLineLimit, on: nodes)
      await LogPrinter.show(report.outputs, isJSON: isJSON)
      return try end(notes: report.notes, failures: report.failures, session)
    }
    let printer = LogPrinter(
      nodes, units: nodes.flatMap { logs.units(of: $0, query).all }, isJSON: isJSON)
    if follow { return try await followUntilInterrupted(logs, query, nodes, printer) }
    let report = try await logs.read(query, on: nodes)
    await printer.show(report.entries)
    try end(notes: report.notes, failures: report.failures, session)
  }

  private func end(notes: [String], failures: [ForgeError], _ session: Session) throws {
    for note in notes { Console.standard.printNote(note) }
    Console.standard.printErrors(failures, in: session.spec)
    if let failure = failures.first { throw ExitCode(failure.exitStatus.rawValue) }
  }

  private func chosen(_ session: Session) async throws(ForgeError) -> [NodeSpec] {
    if names.isEmpty, selection.isEmpty {
      let needsBootstrap = components.contains { $0 == "generate" || $0 == "serve" }
      return needsBootstrap ? session.spec.nodes : session.spec.members
    }
    return try await selection.nodes(named: names, of: session)
  }

  private func query(_ session: Session) throws(ForgeError) -> Logs.Query {
    var query = Logs.Query()
    for name in components {
      query.sources.append(try LogSource(name, session.spec.dcos.version))
    }
    if let since {
      query.start = LogRequest.Start(since, now: session.clock.wallMilliseconds / 1000)
      if query.start == nil {
        throw ForgeError(
          .configuration, "not a valid time", on: since,
          next: [
            .external(
              .changeArguments,
              "use 10m, 2h30m, \"3 days ago\", 2024-05-01, \"2024-05-01 12:30\", today")
          ])
      }
    }
    query.isThisBootOnly = boot
    query.lines = lines ?? (since == nil && !boot ? Self.defaultLineLimit : nil)
    return query
  }

  /// Follows the logs until the first Ctrl-C, which counts as success.
  private func followUntilInterrupted(
    _ logs: Logs, _ query: Logs.Query, _ nodes: [NodeSpec], _ printer: LogPrinter
  ) async throws {
    // Exit when the reader closes the pipe, as `tail -f` does.
    signal(SIGPIPE, SIG_DFL)
    do {
      try await withInterrupts {
        try await logs.follow(query, on: nodes) {
          await printer.show($0)
        } say: {
          Console.standard.printNote($0)
        }
      }
    } catch is Interrupted {
      return
    }
    throw ForgeError(.unreachable, "no node's log can be followed", next: [.run("diagnose")])
  }

  private func writeBundle(_ session: Session, into path: String) async throws {
    // Check that the archive can be written before querying any node.
    _ = try AtomicFile(at: path)
    Console.standard.printProgress("Querying all nodes and the hypervisor (up to a minute) …")
    let bundle = try await session.evidence(occasion: "dcosforge logs --bundle")
    try await EvidenceArchive.write(bundle, to: path)
    Console.standard.printResult("\(path): \(bundle.summary)")
  }
}
