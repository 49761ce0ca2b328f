import ArgumentParser
import Foundation
import Testing

@testable import DCOSForge
@testable import ForgeEvents
@testable import ForgeHealth
@testable import ForgeModel
@testable import ForgePlanning
@testable import ForgeReporting
@testable import ForgeTestBasics
@testable import ForgeTestHosts
@testable import ForgeTestSamples

/// Tests that advised commands repeat the user's `-c` and `--state-dir` options.
@Suite(.limited(.io)) struct AdvisedOptionsTests {
  private func with<Value>(
    config: String? = "a", variable: String? = nil, _ body: () throws -> Value
  ) rethrows -> Value {
    let options = GivenOptions(config: config, stateDir: "s").advised(variable: variable)
    return try AdvisedOptions.$current.withValue(options, operation: body)
  }

  @Test(
    arguments: [
      ("up", "up -c a --state-dir s"), ("exec n -- ls -c", "exec -c a --state-dir s n -- ls -c"),
      ("snapshot delete x", "snapshot delete -c a --state-dir s x"),
      ("disks list", "disks list -c a --state-dir s"), ("disks", "disks -c a --state-dir s"),
      ("validate", "validate -c a"), ("init", "init -c a"),
      ("destroy -c b", "destroy --state-dir s -c b"), ("explain x", "explain x"),
    ] as [(ArgumentList, String)])
  func configAndStateDirOptionsAreAddedToEachSuggestedCommandThatAcceptsThem(
    _ arguments: ArgumentList, _ expected: String
  ) {
    #expect(with { "\(dcosforge: arguments)" } == "`dcosforge \(expected)`")
  }

  @Test func suggestedImportCommandRepeatsClusterFileFromEnvironmentUnlessItIsStandardInput() {
    let command = AdvisedCommand.dcosforge("import m", "adopt")
    #expect(
      with(config: nil, variable: "v") { command.description }
        == "dcosforge import -c v m && dcosforge adopt --state-dir s")
    #expect(
      with(config: "-") { command.description }
        == "dcosforge import m && dcosforge adopt -c - --state-dir s"
    )
  }

  @Test func suggestedCommandGetsOnlyTheOptionsListedInItsHelp() {
    func check(_ command: any ParsableCommand.Type, _ words: [String]) {
      let children = command.configuration.subcommands
      for child in children { check(child, words + [child._commandName]) }
      guard children.isEmpty else { return }
      let help = DCOSForge.helpMessage(for: command, columns: 200)
      let options = [("\n  -c", " -c a"), ("\n  --state-dir", " --state-dir s")]
      let advised = AdvisedCommand.dcosforge([words])
      #expect(
        with { advised.description } == advised.description
          + options.filter { help.contains($0.0) }.map(\.1).joined())
    }
    check(DCOSForge.self, [])
  }

  /// The cluster file does not exist, so a command that parses stops before it does anything.
  @Test func commandsSuggestedForKnownFaultsParseWithInsertedOptions() async throws {
    let commands = with(config: "it's $absent.yaml") {
      KnownFaults.all.flatMap { fault -> [String] in
        let fault = fault.addressed(to: Samples.spec.nodes[1], domain: "", uri: "")
        let mentioned = fault.fix.split(separator: "`").dropFirst().map(String.init)
        return mentioned + fault.next.map(\.line) + [fault.command?.description ?? ""]
      }
    }.filter { $0.hasPrefix("dcosforge ") && !$0.hasPrefix("dcosforge explain") }
    #expect(Set(commands).count > 60)
    try await Executable.inDirectory { tool in
      for line in TestSize.every(12, of: Set(commands).sorted()) {
        let output = try await tool.runScriptWithToolOnPath(in: line).standardOutput
        #expect(
          output.contains("it's $absent.yaml: the cluster file cannot be read"),
          "\(line): \(output)")
      }
    }
  }

  @Test func usersOptionsAreAddedToCommandsInAdviceButNotInObservedOutputOrJournal() throws {
    let text = "run `dcosforge up`"
    let error = ForgeError(.step, "failed", observed: text, next: [.run("up")])
    let event = Event(
      elapsed: .zero, wallMilliseconds: 0, kind: .stepFinished(StepID(.quorum), .failed(error)))
    let advised = "run `dcosforge up -c a --state-dir s`"
    let scratch = try Scratch()
    try with {
      #expect(error.detailLines == [text, "→ " + advised])
      #expect(EventRecord(event).json.ranges(of: advised).count == 2)
      try Journal(path: scratch.file("journal")).append(event)
    }
    let journal = try String(contentsOfFile: scratch.file("journal"), encoding: .utf8)
    #expect(journal.ranges(of: text).count == 3)
  }

  @Test func suggestedCommandsRepeatTheUsersOptionsWithShellQuoting() async throws {
    try await Executable.inDirectory { tool in
      let made = try await tool.run("init", "-c", "my lab.yaml").standardError
      let next = try #require(made.firstMatch(of: /next: (dcosforge .*)/)).1
      #expect(next == "dcosforge validate -c 'my lab.yaml'")
      #expect(try await tool.runScriptWithToolOnPath(in: String(next)).succeeded)
      let empty = try await tool.run("timeline", "--config=my lab.yaml", "--state-dir=-s")
      #expect(empty.standardError.contains("`dcosforge up -c 'my lab.yaml' --state-dir ./-s`"))
      let ssh = try await tool.run("ssh", "-c", "my lab.yaml", "--state-dir", "s", "lxb00[1-2]")
      #expect(ssh.standardError.contains("`dcosforge exec -c 'my lab.yaml' --state-dir s`"))
    }
  }
}
