import ArgumentParser
import ForgeModel
import ForgeReporting
import ForgeWorkflows

struct DisksListCommand: AsyncParsableCommand {
  static let configuration = CommandConfiguration(
    commandName: "list",
    abstract: "List the kept disks with their size, origin and date, and the unused layers.",
    discussion: """
      Examples:
        dcosforge disks list -o json
      """)

  @OptionGroup var session: SessionOptions

  func run() async throws { try await Self.show(try session.open(), as: session.output) }

  static func show(_ session: Session, as output: OutputFormat) async throws {
    let (disks, layers) = try await KeptDisks(session.spec, context: try session.context())
      .list(keys: session.keys) { Console.standard.printNote($0) }
    try output.print(KeptDiskResult(cluster: session.spec.name, disks, layers: layers))
  }
}
