import Foundation
import Testing

@testable import ForgeModel

/// The commands of the built executable, from `--experimental-dump-help`.
enum HelpDump {
  /// A command as the argument parser dumps it.
  struct Command: Decodable {
    var commandName: String
    var aliases: [String]?
    var abstract: String?
    var discussion: String?
    var subcommands: [Command]?
    var arguments: [Argument]?
  }

  struct Argument: Decodable {
    struct Name: Decodable {
      var kind: String
      var name: String

      var text: String { kind == "long" ? "--\(name)" : "-\(name)" }
    }

    var kind: String
    var shouldDisplay: Bool
    var isOptional: Bool
    var names: [Name]?
    var valueName: String?
    var defaultValue: String?
    var allValues: [String]?
    var abstract: String?
    var discussion: String?
  }

  private struct Dump: Decodable {
    var command: Command
  }

  /// What the parser knows of all commands; to print it takes seconds.
  private static let dump = Task {
    var text = ""
    try await Executable.inDirectory { tool in
      let dump = try await tool.run("--experimental-dump-help")
      #expect(dump.succeeded)
      text = dump.standardOutput
    }
    return try JSONDecoder().decode(Dump.self, from: Data(text.utf8)).command
  }

  /// Every command with the words that call it, in the order of the help.
  static func commands() async throws -> [(words: [String], command: Command)] {
    var commands: [(words: [String], command: Command)] = []
    func add(_ command: Command, _ words: [String]) {
      commands.append((words, command))
      for child in command.subcommands ?? [] where child.commandName != "help" {
        add(child, words + [child.commandName])
      }
    }
    add(try await dump.value, [])
    try #require(commands.count > 20)
    return commands
  }
}
