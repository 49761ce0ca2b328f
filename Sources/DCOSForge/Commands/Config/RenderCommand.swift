import ArgumentParser

struct RenderCommand: ParsableCommand {
  static let configuration = CommandConfiguration(
    commandName: "render",
    abstract: "Print the configuration that dcosforge generates from the input files.",
    subcommands: [RenderConfigCommand.self])
}
