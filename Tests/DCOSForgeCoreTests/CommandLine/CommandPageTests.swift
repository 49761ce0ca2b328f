import Foundation
import Testing

@testable import ForgeModel
@testable import ForgeTestBasics
@testable import ForgeTestHosts

/// Tests that the command reference, `--help` and the table of exit codes match the commands.
@Suite(.limited(.io)) struct CommandPageTests {
  // MARK: Command reference

  private static let introduction = """
    # Commands

    <!-- Generated from Sources/DCOSForge; DCOSFORGE_RECORD=1 make test regenerates this page. -->

    Every `dcosforge` command and its arguments, as printed by `dcosforge help COMMAND`.
    The [README](../../README.md#exit-codes) lists the exit codes.
    A `<duration>` has the form `90s`, `10m` or `1h30m`.
    A node set has the form `lxb00[1-3]` or `lxzk01,lxb001`.

    """

  @Test func commandReferenceIsUpToDate() async throws {
    let commands = Array(try await HelpDump.commands().dropFirst())
    let common = Self.commonRows(of: commands.map { $0.command })
    let options = (["## Common options"] + Self.table(common)).joined(separator: "\n") + "\n"
    let sections: [String] = commands.map { Self.section($0.words, $0.command, common: common) }
    let text = ([Self.introduction, options] + sections).joined(separator: "\n")
    try GeneratedPage.expect(text, is: "docs/reference/commands.md")
  }

  /// Returns the rows of the options that at least four commands share.
  private static func commonRows(of commands: [HelpDump.Command]) -> [String] {
    let all: [HelpDump.Argument] = commands.flatMap { arguments(of: $0) }
    let rows: [String] = all.filter { $0.kind != "positional" }.map { row($0) }
    var counts: [String: Int] = [:]
    for text in rows { counts[text, default: 0] += 1 }
    var seen: Set<String> = []
    return rows.filter { counts[$0, default: 0] >= 4 && seen.insert($0).inserted }
  }

  private static func arguments(of command: HelpDump.Command) -> [HelpDump.Argument] {
    (command.arguments ?? [])
      .filter { $0.shouldDisplay && !["help", "version"].contains($0.names?.last?.name) }
  }

  private static func table(_ rows: [String]) -> [String] {
    rows.isEmpty ? [] : ["", "| argument | description | default |", "|---|---|---|"] + rows
  }

  private static func section(
    _ words: [String], _ command: HelpDump.Command, common: [String]
  ) -> String {
    var lines = ["## \(words.joined(separator: " "))", "", command.abstract ?? ""]
    if let aliases = command.aliases, !aliases.isEmpty {
      lines += ["", "Alias: \(aliases.map { "`\($0)`" }.joined(separator: ", "))."]
    }
    let (text, examples) = parts(of: command)
    if !text.isEmpty { lines += ["", text] }
    if !examples.isEmpty { lines += ["", "```sh"] + examples + ["```"] }
    let all = arguments(of: command)
    let rows: [String] = all.map { row($0) }
    lines += table(rows.filter { !common.contains($0) })
    let shared: [HelpDump.Argument] = all.filter { common.contains(row($0)) }
    let names: [HelpDump.Argument.Name] = shared.flatMap { $0.names ?? [] }
    let list = names.filter { $0.kind == "long" }.map { "`\($0.text)`" }.joined(separator: ", ")
    if !list.isEmpty { lines += ["", "[Common options](#common-options): \(list)."] }
    return lines.joined(separator: "\n") + "\n"
  }

  private static func parts(of command: HelpDump.Command) -> (text: String, examples: [String]) {
    let parts = (command.discussion ?? "").components(separatedBy: "Examples:\n")
    let examples = parts.count > 1 ? parts[1].split(separator: "\n") : []
    return (
      parts[0].trimmingCharacters(in: .newlines),
      examples.map { $0.trimmingCharacters(in: .whitespaces) }
    )
  }

  private static func row(_ argument: HelpDump.Argument) -> String {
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

  // MARK: Help texts

  /// A sample is enough, because ArgumentParser validates every command when it dumps the help.
  @Test func helpOptionSucceedsForASampleOfTheCommands() async throws {
    let commands = try await HelpDump.commands()
    try await Executable.inDirectory { tool in
      for (words, _) in TestSize.every(8, of: commands) {
        let help = try await tool.run(words + ["--help"])
        #expect(help.succeeded, "\(words): \(help.standardError)")
      }
    }
  }

  @Test func topLevelHelpListsEveryCommandInAGroup() async throws {
    let names = try await HelpDump.commands().filter { $0.words.count == 1 }.map { $0.words[0] }
    try await Executable.inDirectory { tool in
      let help = try await tool.run("--help").standardOutput
      let groups = help.components(separatedBy: " SUBCOMMANDS:\n").dropFirst().map { group in
        group.components(separatedBy: "\n\n")[0].split(separator: "\n")
          .compactMap { $0.prefixMatch(of: /\s\s([a-z-]+)/).map { String($0.1) } }
      }
      #expect(groups.flatMap(\.self) == names)
    }
  }

  @Test func everyCommandHasExamplesThatUseOnlyItsOwnOptions() async throws {
    for (words, command) in try await HelpDump.commands()
    where command.subcommands?.isEmpty != false {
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

  // MARK: Exit codes

  /// Scripts rely on the exit codes, and `packaging/man` copies the README's table of them.
  @Test func readmeListsEveryExitCode() throws {
    let text = try String(contentsOfFile: ProjectTree.root + "/README.md", encoding: .utf8)
    let table = try #require(text.components(separatedBy: "## Exit codes\n").last)
      .components(separatedBy: "\n## ")[0]
    let codes = table.split(separator: "\n").compactMap { $0.split(separator: "|").first }
      .flatMap { $0.split(separator: ",") }
      .compactMap { Int32($0.trimmingCharacters(in: .whitespaces)) }
    #expect(codes == ExitStatus.allCases.map(\.rawValue))
  }
}
