import ArgumentParser
import ForgeModel
import ForgeSupport

/// Suggestions for a mistyped command, which ArgumentParser makes only for options.
enum UnknownCommand {
  /// The equivalents of commands from Terraform, Vagrant, kubectl and Docker Compose.
  private static let synonyms = [
    "upgrade": ["up"], "update": ["up"], "create": ["up"], "install": ["up"], "deploy": ["up"],
    "down": ["stop", "destroy"], "halt": ["stop"], "shutdown": ["stop"], "reboot": ["restart"],
    "delete": ["destroy"], "rm": ["delete", "destroy"], "reimage": ["wipe"], "diff": ["plan"],
    "health": ["status"], "ps": ["status"], "ls": ["list", "nodes"], "list": ["nodes"],
    "revert": ["restore"],
  ]

  /// Returns an error with suggestions, or nil if the arguments begin with a command or an option.
  static func error(
    in arguments: ArraySlice<String>, of parent: any ParsableCommand.Type = DCOSForge.self,
    named path: String = "dcosforge"
  ) -> ForgeError? {
    let commands = parent.configuration.subcommands
    guard let word = arguments.first, !word.hasPrefix("-"), word != "help", !commands.isEmpty
    else { return nil }
    let known = commands.first {
      $0.configuration.commandName == word || $0.configuration.aliases.contains(word)
    }
    if let known { return error(in: arguments.dropFirst(), of: known, named: "\(path) \(word)") }
    // Any other word after `backup` is the name of its archive.
    guard parent != BackupCommand.self else { return nil }
    let names = commands.compactMap { $0.configuration.commandName }
    var meant = synonyms[word, default: []].filter(names.contains)
    if meant.isEmpty, let near = nearest(to: word, among: names) { meant = [near] }
    if word == "version" { meant = ["--version"] }
    let suggestions = meant.map { "`\(path) \($0)`" }.joined(separator: " or ")
    return ForgeError(
      .configuration, "unknown command \"\(word)\"",
      next: [
        .external(
          .changeArguments,
          meant.isEmpty ? "`\(path) --help` lists the commands" : "did you mean \(suggestions)?")
      ])
  }
}
