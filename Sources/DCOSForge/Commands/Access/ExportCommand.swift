import ArgumentParser
import ForgeFiles
import ForgeModel
import ForgeNodeProtocol
import ForgeReporting
import ForgeWorkflows

struct ExportCommand: AsyncParsableCommand {
  static let configuration = CommandConfiguration(
    commandName: "export",
    abstract: "Write the apps, pods, groups and jobs to files that the dcos CLI can add.",
    discussion: """
      Writes one file per ID to apps/, pods/, groups/ and jobs/, and lists the definitions that \
      download from Mesosphere's servers and will fail when restarted. Add the groups first, \
      parents before children. The files may contain secrets.
      Exit codes: 5 no master is reachable; 6 the export failed or is incomplete; 8 the directory \
      is not empty.
      Examples:
        dcosforge export
        dcosforge export definitions --force
      """)

  @Argument(help: "The directory to write.", completion: .directory)
  var directory = "export"

  @OptionGroup var session: SessionOptions

  @Flag(
    help: "Write to a non-empty directory; a JSON file that is replaced or removed leaves a copy.")
  var force = false

  func run() async throws {
    let session = try self.session.open()
    let target = try ExportDirectory(directory.asFilePath(), force: force)
    let masters = MasterQueries(session.spec, keys: session.keys, context: try session.context())
    let definitions = try await masters.definitions()
    let copies = try target.write(definitions)
    Console.standard.printNote(copies.map { "kept a copy: \($0)" }.joined(separator: "\n"))
    try self.session.output.print(ExportResult(session.spec, definitions, directory: target.path))
    if let first = definitions.all.first {
      let mode = LocalFile.mode(of: "\(target.path)/\(first.path)")
      Console.standard.printNote("note: the files may contain secrets, and have mode \(mode)")
    }
    let missing = definitions.failures.map { "\($0.key.plural) were not exported: \($0.value)" }
    guard missing.isEmpty else {
      throw ForgeError(
        .step, "the export is incomplete", observed: missing.sorted().joined(separator: "\n"),
        next: [
          .retry("once every scheduler is up, export again", with: "--force"),
          .run("backup", to: "save larger definitions, as apps.json, pods.json and jobs.json"),
        ]
      )
    }
  }
}
