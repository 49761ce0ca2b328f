import ArgumentParser

/// Shows what is made of the operator's files.
struct RenderCommand: ParsableCommand {
  static let configuration = CommandConfiguration(
    commandName: "render",
    abstract: "Print the configuration that dcosforge generates from the input files.",
    subcommands: [RenderConfigCommand.self])
}
