import ArgumentParser
import ForgeConfiguration

struct ConfigSchemaCommand: ParsableCommand {
  static let configuration = CommandConfiguration(
    commandName: "schema",
    abstract: "Print the JSON Schema of the cluster file.",
    discussion: """
      Examples:
        dcosforge config schema >dcosforge.schema.json
      """)

  func run() throws {
    Console.standard.printDocument(ClusterFileSchema.value)
  }
}
