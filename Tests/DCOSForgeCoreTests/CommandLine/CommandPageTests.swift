import Foundation
import Testing

@testable import ForgeModel
@testable import ForgeTestBasics
@testable import ForgeTestHosts

/// The command reference, the `--help` texts and the source file names match the commands.
@Suite(.limited(.io)) struct CommandPageTests {
  /// A command as the argument parser dumps it.
  private struct Command: Decodable {
    var commandName: String
    var aliases: [String]?
    var abstract: String?
    var discussion: String?
    var subcommands: [Command]?
    var arguments: [Argument]?
  }

  private struct Argument: Decodable {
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
    try await Executable.inFolder { tool in
      let dump = try await tool.run("--experimental-dump-help")
      #expect(dump.succeeded)
      text = dump.standardOutput
    }
    return try JSONDecoder().decode(Dump.self, from: Data(text.utf8)).command
  }

  /// Every command with the words that call it, in the order of the help.
  private static func commands() async throws -> [(words: [String], command: Command)] {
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

  // MARK: the page

  private static let introduction = """
    # Commands

    <!-- Generated from Sources/DCOSForge; DCOSFORGE_RECORD=1 make test regenerates this page. -->

    Every `dcosforge` command and its arguments, as printed by `dcosforge help COMMAND`.
    The [README](../../README.md#exit-codes) lists the exit codes.
    A `<duration>` has the form `90s`, `10m` or `1h30m`.
    A node set has the form `lxb00[1-3]` or `lxzk01,lxb001`.

    """

  @Test func thePageIsUpToDate() async throws {
    let sections = try await Self.commands().dropFirst().map(Self.section)
    let text = Self.introduction + "\n" + sections.joined(separator: "\n")
    try GeneratedPage.expect(text, is: "docs/reference/commands.md")
  }

  private static func section(_ words: [String], _ command: Command) -> String {
    var lines = ["## \(words.joined(separator: " "))", "", command.abstract ?? ""]
    if let aliases = command.aliases, !aliases.isEmpty {
      lines += ["", "Alias: \(aliases.map { "`\($0)`" }.joined(separator: ", "))."]
    }
    let (text, examples) = parts(of: command)
    if !text.isEmpty { lines += ["", text] }
    if !examples.isEmpty { lines += ["", "```sh"] + examples + ["```"] }
    let rows = (command.arguments ?? [])
      .filter { $0.shouldDisplay && !["help", "version"].contains($0.names?.last?.name) }.map(row)
    if !rows.isEmpty {
      lines += ["", "| argument | description | default |", "|---|---|---|"] + rows
    }
    return lines.joined(separator: "\n") + "\n"
  }

  /// The discussion without its examples, and those.
  private static func parts(of command: Command) -> (text: String, examples: [String]) {
    let parts = (command.discussion ?? "").components(separatedBy: "Examples:\n")
    let examples = parts.count > 1 ? parts[1].split(separator: "\n") : []
    return (
      parts[0].trimmingCharacters(in: .newlines),
      examples.map { $0.trimmingCharacters(in: .whitespaces) }
    )
  }

  private static func row(_ argument: Argument) -> String {
    let value = argument.valueName.map { "<\($0)>" } ?? ""
    let form =
      switch argument.kind {
      case "positional": "`\(value)`"
      case "flag": (argument.names ?? []).map { "`\($0.text)`" }.joined(separator: ", ")
      default: (argument.names ?? []).map { "`\($0.text) \(value)`" }.joined(separator: ", ")
      }
    var meaning = argument.abstract ?? ""
    if let values = argument.allValues {
      meaning += " One of \(values.map { "`\($0)`" }.joined(separator: ", "))."
    }
    let missing = argument.isOptional ? "–" : "required"
    var initial = argument.defaultValue.map { "`\($0)`" } ?? missing
    if let discussion = argument.discussion {
      let parts = discussion.components(separatedBy: "Default: ")
      if !parts[0].isEmpty { meaning += " " + parts[0].trimmingCharacters(in: .whitespaces) }
      if parts.count > 1 { initial = parts[1].trimmingCharacters(in: ["."]) }
    }
    return "| \(form) | \(meaning) | \(initial) |"
  }

  // MARK: the help

  /// `packaging/man` reads the same dump.
  @Test(.needs(.python)) func everyCommandHasAManPageWithItsOptions() async throws {
    let commands = try await Self.commands()
    try await Executable.inFolder { tool in
      let folder = tool.folder.path(percentEncoded: false)
      let made = try await LocalProgram.run(
        [ProjectTree.root + "/packaging/man", Executable.path, folder], folder: folder)
      #expect(made.succeeded, "\(made.standardError)")
      for (words, command) in commands {
        let page = try tool.read((["dcosforge"] + words).joined(separator: "-") + ".1")
          .replacing("\\-", with: "-")
        #expect(page.contains(".SH NAME"))
        let names = (command.arguments ?? []).filter(\.shouldDisplay).flatMap { $0.names ?? [] }
        for name in names where !["help", "h", "version"].contains(name.name) {
          #expect(page.contains("\\fB\(name.text)\\fR"), "\(words) lacks \(name.text)")
        }
      }
      #expect(try FileManager.default.contentsOfDirectory(atPath: folder).count == commands.count)
      let main = try tool.read("dcosforge.1")
      let guides = try Self.messageLines().filter { unsafe strstr(String($0), " guide (") != nil }
        .compactMap { $0.firstMatch(of: /(\w+) guide \(/)?.1 }
      #expect(guides.count > 5 && main.contains("share/doc/dcosforge/docs"))
      for guide in guides { #expect(main.contains("\n.B \(guide)\n"), "\(guide)") }
    }
  }

  /// The lines of the sources that can reach a user, and of the files that `init` writes.
  private static func messageLines() throws -> [Substring] {
    let directory = ProjectTree.root + "/Sources/"
    return try FileManager.default.subpathsOfDirectory(atPath: directory)
      .filter { $0.hasSuffix(".swift") || $0.contains("/Shipped/") }
      .flatMap {
        try String(contentsOfFile: directory + $0, encoding: .utf8).utf8.split(separator: 0x0A)
      }
      .map { Substring($0) }.filter { !$0.drop { $0 == " " }.hasPrefix("//") }
  }

  @Test func noMessageNamesAPageOfTheRepository() throws {
    #expect(try Self.messageLines().filter { $0.contains(".md") && $0.contains("docs/") } == [])
  }

  /// The parser checks a command's declaration only when that command is called.
  @Test func everyHelpMatchesTheGolden() async throws {
    var texts: [String] = []
    for (words, _) in try await Self.commands() {
      let arguments = words + ["--help"]
      try await Executable.inFolder { tool in
        let help = try await tool.run(arguments, environment: ["COLUMNS": "100"])
        #expect(help.succeeded, "\(words): \(help.standardError)")
        texts.append("$ dcosforge \(arguments.joined(separator: " "))\n\(help.standardOutput)")
      }
    }
    try Goldens.expect(texts.joined(), is: "help.txt")
  }

  @Test func theHelpListsEveryCommandInAShortGroup() async throws {
    let names = try await Self.commands().filter { $0.words.count == 1 }.map { $0.words[0] }
    try await Executable.inFolder { tool in
      let help = try await tool.run("--help").standardOutput
      let groups = help.components(separatedBy: " SUBCOMMANDS:\n").dropFirst().map { group in
        group.components(separatedBy: "\n\n")[0].split(separator: "\n")
          .compactMap { $0.prefixMatch(of: /\s\s([a-z-]+)/).map { String($0.1) } }
      }
      #expect(groups.flatMap(\.self) == names)
      #expect(groups.allSatisfy { $0.count <= 6 })
    }
  }

  @Test func everyCommandHasExamplesWithItsOwnOptions() async throws {
    for (words, command) in try await Self.commands() where command.subcommands?.isEmpty != false {
      let examples = Self.parts(of: command).examples
      #expect(!examples.isEmpty, "\(words) has no example")
      let options = Set((command.arguments ?? []).flatMap { $0.names ?? [] }.map(\.text))
      for example in examples {
        let own = example.components(separatedBy: " -- ")[0].split(separator: " ")
        #expect(own.dropFirst().starts(with: words.map { Substring($0) }), "\(example)")
        let used = own.filter { $0.hasPrefix("-") && $0 != "-" }
          .map { String($0.prefix { $0 != "=" }) }
        #expect(Set(used).subtracting(options) == [], "\(example)")
      }
    }
  }

  // MARK: names and codes

  @Test func everyCommandHasAFileCalledAfterIt() async throws {
    let directory = ProjectTree.root + "/Sources/DCOSForge/Commands"
    let files = try FileManager.default.subpathsOfDirectory(atPath: directory)
      .filter { $0.hasSuffix(".swift") }.map { URL(filePath: $0).lastPathComponent }
      .map { $0.replacingOccurrences(of: "Command.swift", with: "").lowercased() }
    let names = try await Self.commands().dropFirst().map { words, _ in
      words.joined().replacingOccurrences(of: "-", with: "")
    }
    #expect(files.sorted() == names.sorted())
  }

  @Test func everyExitCodeIsInTheReadme() throws {
    let text = try String(contentsOfFile: ProjectTree.root + "/README.md", encoding: .utf8)
    let table = try #require(text.components(separatedBy: "## Exit codes\n").last)
      .components(separatedBy: "\n## ")[0]
    let codes = table.split(separator: "\n").compactMap { $0.split(separator: "|").first }
      .flatMap { $0.split(separator: ",") }
      .compactMap { Int32($0.trimmingCharacters(in: .whitespaces)) }
    #expect(codes == ExitStatus.allCases.map(\.rawValue))
  }
}
