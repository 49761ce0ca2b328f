import Foundation
import Testing

@testable import ForgeModel
@testable import ForgeTestBasics
@testable import ForgeTestHosts
@testable import ForgeTestSandboxes

/// Tests of the man pages that `packaging/man` generates.
@Suite(.limited(.io)) struct CommandPageTests {
  @Test(.needs(.python)) func everyCommandHasManPageThatListsItsOptions() async throws {
    let commands = try await HelpDump.commands()
    try await Executable.inDirectory { tool in
      let directory = tool.directory.path(percentEncoded: false)
      let made = try await LocalProgram.run(
        [ProjectTree.root + "/packaging/man", Executable.path, directory], directory: directory)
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
      #expect(
        try FileManager.default.contentsOfDirectory(atPath: directory).count == commands.count)
      let main = try tool.read("dcosforge.1")
      #expect(main.contains("share/doc/dcosforge/docs"))
      #expect(main.contains("\n.B troubleshooting\n"))
    }
  }
}
