import ArgumentParser
import ForgeEngine
import ForgeFiles
import ForgeModel
import ForgeNodeProtocol
import ForgeReporting
import ForgeSupport
import ForgeWorkflows
import FoundationEssentials

struct RecoverInstallerCommand: AsyncParsableCommand {
  static let configuration = CommandConfiguration(
    commandName: "recover-installer",
    abstract: "Rebuild a lost dcos_generate_config.sh from a running node.",
    discussion: """
      Every node has DC/OS's generator and all packages of its version. This compares them on two \
      nodes and copies them from an agent at low priority; nothing is written on any node. The \
      file holds no configuration, and takes the place of the vendor's. Before `up` installs from \
      it, it must reproduce the cluster's configuration ID. After an interruption, run the \
      command again to continue.

      Exit code 8: DC/OS Enterprise, an unfinished upgrade, a running version other than \
      dcos.version, no second node to compare with, or a missing or changed package.

      Examples:
        dcosforge recover-installer
        dcosforge recover-installer /srv/dcos-2.2.1.sh --node lxb002
      """)

  @Argument(
    help: ArgumentHelp(
      "The installer to write.",
      discussion: """
        Default: the path in dcos.installer.source, or dcos_generate_config.sh if that is a URL.
        """,
      valueName: "file"), completion: .file())
  var file: String?

  @OptionGroup var session: SessionOptions

  @Option(
    help: ArgumentHelp(
      "The node to copy from.",
      discussion: "Default: the first agent that responds, or else a master.",
      valueName: "node"), completion: Completions.nodes)
  var node: String?

  @Flag(help: "Take the node's files even if they were changed, or no second node has them.")
  var acceptRisk = false

  func run() async throws {
    let session = try self.session.open()
    let source = session.spec.dcos.installer
    let configured = source.isRemote ? nil : Artifacts.localPath(source)
    let path = try file?.asFilePath() ?? configured ?? "dcos_generate_config.sh"
    let progress = DownloadProgress(clock: session.clock)
    defer { progress.end() }
    var recovery = RecoverInstaller(
      session.spec, keys: session.keys, shell: try session.context().shell, clock: session.clock)
    let chosen = try await session.nodes(named: [node].compactMap(\.self))
    guard chosen.count <= 1 else { throw ValidationError("--node takes exactly one node.") }
    recovery.node = chosen.first
    recovery.acceptsRisk = acceptRisk
    recovery.progress = progress.show
    recovery.warn = {
      progress.end()
      Console.standard.printNote("warning: \($0)")
    }
    let outcome = try await withInterrupts { [recovery] in try await recovery.run(to: path) }
    progress.end()
    let second = outcome.comparedWith.map { ", compared with \($0)" } ?? ""
    var notes = [
      "Recovered DC/OS \(outcome.build.version) from \(outcome.source)\(second): "
        + "\(outcome.packages.count.of("package")), \(outcome.size.rounded). Keep a copy elsewhere."
    ]
    if configured?.isSamePath(as: path.absolutePath) != true {
      notes.append("To use it, set dcos.installer.source to its path.")
    }
    if source.sha256 != nil { notes.append("Set dcos.installer.sha256 to \(outcome.sum).") }
    let record = InstallerRecord(cluster: session.spec.name, outcome)
    try self.session.output.print(BriefResult([path], notes: notes, record: record))
  }
}
