import Foundation
import Testing

@testable import ForgeModel

/// The executable's commands and options, from `--experimental-dump-help`.
enum HelpDump {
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

  /// The output, which all tests share because printing it takes several seconds.
  private static let dump = Task {
    var text = ""
    try await Executable.inDirectory { tool in
      let dump = try await tool.run("--experimental-dump-help")
      #expect(dump.succeeded)
      text = dump.standardOutput
    }
    return try JSONDecoder().decode(Dump.self, from: Data(text.utf8)).command
  }

  /// Returns every command with the words that invoke it, in the order of the help text.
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
