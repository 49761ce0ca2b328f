import ArgumentParser
import ForgeReporting
import Testing

@testable import DCOSForge
@testable import ForgeDCOS
@testable import ForgeEvents
@testable import ForgeHealth
@testable import ForgeModel
@testable import ForgePlanning
@testable import ForgeTestBasics
@testable import ForgeTestSamples

@Suite(.limited(.cpu)) struct RemedyTests {
  private static let node = Samples.spec.nodes[1]

  /// Returns the command lines that the parser rejects. `§` stands for any value.
  private func rejected(_ lines: some Sequence<String>) -> [String] {
    let samples = ["--component": "docker", "--role": "agent", "--until": "quorum"]
    return lines.filter { line in
      let words = line.split(separator: " ").map(String.init)
      let filled = zip([""] + words, words).map { before, word in
        word.hasPrefix("§") ? samples[before] ?? "lxb001" : word.replacing("§", with: "")
      }
      return !line.hasPrefix("§") && (try? DCOSForge.parseAsRoot(filled)) == nil
    }
  }

  @Test func commandsSuggestedInSourceCodeParse() throws {
    func names(_ parent: any ParsableCommand.Type) -> [String] {
      parent.configuration.subcommands.flatMap { command in
        [command._commandName] + names(command).map { "\(command._commandName) \($0)" }
      }
    }
    let remedies = try SourceText.matches(of: #"(?:\W|Move)\.run\(\s*"([^"]+)"\s*[,)]"#)
    // Bare command names are not parsed, because a message may mention a command without its
    // required arguments.
    let quoted = try SourceText.matches(of: #"`dcosforge ([^`"]+)`"#)
      .union(SourceText.matches(of: #"dcosforge[:(] ?"([^"]+)""#, keepingInterpolations: true))
      .subtracting(names(DCOSForge.self))
    #expect(remedies.count > 10 && quoted.count > 10)
    #expect(rejected(TestSize.every(5, of: remedies.union(quoted).sorted())) == [])
    #expect(rejected(["repair --automatic", "snapshot delete"]).count == 2)
  }

  @Test func knownFaultsSuggestANondestructiveFixFirst() {
    var commands: Set<String> = []
    for known in KnownFaults.all {
      let next = known.addressed(to: Self.node, domain: "d", uri: "u").next
      let lines = next.compactMap(\.arguments)
      #expect(next.first?.erases == "" || known.id == "activation-torn", "\(known.id)")
      #expect(!next.text.contains("NODE"), "\(known.id)")
      #expect(next.allSatisfy { $0.text.contains("dcosforge wipe") != $0.erases.isEmpty })
      commands.formUnion(lines)
      // A known fault must not suggest a read-only command, which repairs nothing, unless the fault
      // is that a health probe timed out.
      guard known.id != "probe-timeout" else { continue }
      #expect(!lines.contains { $0.starts(with: /logs|doctor|plan|status|diagnose|console/) })
    }
    #expect(rejected(TestSize.every(5, of: commands.sorted())) == [])
  }

  @Test func commandsAcceptNodeNamesAsPositionalArguments() throws {
    #expect(rejected(["plan", "up", "diagnose"].map { "\($0) lxb001 lxb002" }) == [])
    let status = try StatusCommand.parse(["lxb001", "--node", "lxb002", "--watch", "5s"])
    #expect(status.agents.selection.names == ["lxb002", "lxb001"] && status.watch == "5s")
  }

  @Test func errorListsEachSuggestedFixOnItsOwnLineWithNondestructiveFirst() {
    let error = ForgeError(.refused, "no", next: [.wipe("a1"), .revert()], note: "a note")
    #expect(
      error.detailLines == ["→ revert the change", "  or \(Remedy.wipe("a1").text)", "  a note"])
  }

  @Test func knownFaultRemedyDependsOnWhetherTheNodeIsAnExistingMachine() throws {
    var node = Self.node
    node.existing = ExistingMachine(hostKey: [])
    let leftovers = KnownFaults.named("leftovers")?.addressed(to: node, domain: "", uri: "")
    #expect(leftovers?.next == [.reimageMachine])
  }

  private func with<Value>(user: String?, _ body: () -> Value) -> Value {
    let spec = user.map { user in
      var spec = Samples.spec
      spec.ssh.user = user
      return spec
    }
    let options = AdvisedOptions([["exec"]: [["-c", "a"]]]) { spec }
    return AdvisedOptions.$current.withValue(options, operation: body)
  }

  @Test(
    arguments: [
      ("root", "ls -l", "ls -l"), ("centos", "ls -- a", "sudo ls -- a"),
      (nil, "ls -c", "sudo ls -c"),
    ] as [(String?, ArgumentList, String)])
  func suggestedExecCommandUsesSudoUnlessSSHUserIsRoot(
    _ user: String?, _ command: ArgumentList, _ expected: String
  ) {
    let line = with(user: user) {
      AdvisedCommand.exec(command, on: Samples.name("lxb001")).description
    }
    #expect(line == "dcosforge exec -c a --node lxb001 -- \(expected)")
  }

  @Test func errorWithoutSuggestedFixesUsesThoseFromTheCatalogOfKnownFaults() {
    let error = ForgeError(.timeout, "unhealthy", on: "lxb001", code: .dockerStuck)
    let commands = with(user: "core") { RemedyRecord.all(of: error) }.map(\.command)
    #expect(commands == ["dcosforge exec -c a --node lxb001 -- sudo systemctl restart docker"])
    #expect(RemedyRecord.all(of: error).map(\.action) == ["fix"])
  }

  @Test(arguments: ["", "a note"]) func suggestedFixesRoundTripThroughTheJournal(_ note: String) {
    let remedies: [Remedy] = [
      .repair, .retry(with: "--yes"), .revert(), .edit("e"), .fix("f", "g"), .wipe("n"),
      .external(.startPool, "p", command: .virsh(["pool-start", "a b"], uri: "u")),
    ]
    for next in [remedies, []] {
      let error = ForgeError(.step, "failed", next: next, note: note, code: .machineOff)
      let event = Event(
        elapsed: .zero, wallMilliseconds: 1000, kind: .stepFinished(StepID(.quorum), .failed(error))
      )
      #expect(Event(line: EventRecord(event).json.utf8) == event)
    }
  }
}
