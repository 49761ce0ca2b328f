import Foundation
import Testing

@testable import ForgeEngine
@testable import ForgeEvents
@testable import ForgeFiles
@testable import ForgeGenconf
@testable import ForgeHealth
@testable import ForgeModel
@testable import ForgeNodeProtocol
@testable import ForgePlanning
@testable import ForgeReporting
@testable import ForgeTestBasics
@testable import ForgeTestHosts
@testable import ForgeTestPlans
@testable import ForgeTestSamples
@testable import ForgeTestSimulated
@testable import ForgeWorkflows

/// Tests that a script that follows the manual finds what it uses.
@Suite(.limited(.io)) struct DocumentedInterfaceTests {
  @Test func everyOptionAndJSONFieldInTheManualExists() async throws {
    let pages = try Self.pages()
    let options = try await Self.options()
    let shownOptions = pages.values.flatMap { Self.options(in: $0, of: Set(options.keys)) }
    #expect(shownOptions.count > 500)
    #expect(shownOptions.filter { options[$0.owner]?.contains($0.name) != true } == [])

    let fields = try await Self.records().mapValues {
      Self.paths(in: try JSONSerialization.jsonObject(with: JSONEncoder().encode($0)))
    }
    let shownFields =
      try Self.fields(inFormats: #require(pages["docs/formats.md"]))
      + pages.values.flatMap(Self.fields(afterCommandsIn:))
    #expect(shownFields.count > 100)
    let missing = shownFields.filter { field in
      !fields[field.owner, default: []].contains {
        $0.hasPrefix(field.parent + ".") && $0.hasSuffix("." + field.name)
      }
    }
    #expect(missing == [])
  }

  // MARK: The manual

  private struct Shown: Equatable, CustomStringConvertible {
    /// The command, which is empty for an option of any command, or `error`.
    var owner: String
    /// The path of the field that contains this one at any depth, such as `.nodes`.
    var parent = ""
    var name: String

    var description: String { "\(owner)\(parent) \(name)" }
  }

  /// The options of `virsh`, OpenSSH and DC/OS's installer that look like ours in the manual.
  private static let foreignOptions = [
    "--migrateuri", "--undefinesource", "--disable-preflight", "--tls", "-l",
  ]

  private static func pages() throws -> [String: String] {
    let names = try FileManager.default.subpathsOfDirectory(atPath: ProjectTree.root + "/docs")
    let paths = ["README.md"] + names.filter { $0.hasSuffix(".md") }.map { "docs/" + $0 }
    return try paths.reduce(into: [:]) {
      $0[$1] = try String(contentsOfFile: ProjectTree.root + "/" + $1, encoding: .utf8)
    }
  }

  private static func codeSpans(in text: some StringProtocol) -> [String] {
    text.components(separatedBy: "`").enumerated().filter { $0.offset % 2 == 1 }.map(\.element)
  }

  /// Returns the options in command lines, in code spans and in the reference's tables.
  private static func options(in page: String, of commands: Set<String>) -> [Shown] {
    func options(in code: String, of context: String) -> [Shown] {
      let words = code.split(whereSeparator: \.isWhitespace).map(String.init)
        .prefix { !["--", "|", "||", "&&", "#"].contains($0) }.drop { $0 == "dcosforge" }
      let command = [2, 1].map { words.prefix($0).joined(separator: " ") }.first(
        where: commands.contains)
      guard command != nil || words.first?.hasPrefix("-") == true else { return [] }
      return words.compactMap { $0.prefixMatch(of: /--[a-z][a-z-]*|-[a-z]/).map { String($0.0) } }
        .filter { !foreignOptions.contains($0) }.map { Shown(owner: command ?? context, name: $0) }
    }
    return page.components(separatedBy: "\n## ").flatMap { section in
      let title = String(section.prefix { $0 != "\n" })
      return section.components(separatedBy: "```").enumerated().flatMap { index, text in
        let lines = text.components(separatedBy: "\n")
        if index % 2 == 1 {
          return lines.filter { $0.hasPrefix("dcosforge ") }.flatMap { options(in: $0, of: "") }
        }
        let rows = commands.contains(title) ? lines.filter { $0.hasPrefix("| `-") } : []
        return codeSpans(in: text).flatMap { options(in: $0, of: "") }
          + rows.flatMap { codeSpans(in: $0.split(separator: "|")[0]) }
          .flatMap { options(in: $0, of: title) }
      }
    }
  }

  /// Returns the fields that the section "JSON output" names. A table's header says whose they are,
  /// and in a paragraph the command before them does.
  private static func fields(inFormats page: String) throws -> [Shown] {
    let section = try #require(page.components(separatedBy: "\n## JSON output\n").dropFirst().first)
    return section.components(separatedBy: "\n## ")[0].components(separatedBy: "\n\n").flatMap {
      block -> [Shown] in
      let lines = block.split(separator: "\n")
      guard let header = lines.first, header.hasPrefix("|") else {
        var owner = "events"
        return codeSpans(in: block).flatMap { word -> [Shown] in
          if ["diagnose", "backup", "backup list"].contains(word) { owner = word }
          return fieldNames(in: block).contains(word) ? [Shown(owner: owner, name: word)] : []
        }
      }
      let owner = codeSpans(in: header).first ?? "error"
      return lines.dropFirst(2).flatMap { row in
        let cells = row.split(separator: "|")
        let paths = codeSpans(in: cells[0]).map { $0.replacing("[]", with: "") }
        return paths.map { Shown(owner: owner, name: $0) }
          + fieldNames(in: String(cells[1])).map {
            Shown(owner: owner, parent: "." + paths[0], name: $0)
          }
      }
    }
  }

  /// Returns the code spans of a description that are neither values nor commands. Values are
  /// those of an enumeration, or else stand in parentheses.
  private static func fieldNames(in text: String) -> [String] {
    let commands = ["up", "status", "diagnose", "repair", "explain", "backup"]
    return codeSpans(in: text.replacing(/\([^)]*\)/, with: "")).filter { word in
      word.wholeMatch(of: /[a-z][A-Za-z_]*/) != nil
        && (!commands.contains(word) || text.contains("field `\(word)`"))
        && ClusterHealth.Verdict(rawValue: word) == nil
        && ForgeError.Category(rawValue: word) == nil
        && ForgeError.Disposition(rawValue: word) == nil
    }
  }

  /// Returns the fields that follow `COMMAND -o json`, in the same sentence or as a filter of `jq`.
  private static func fields(afterCommandsIn page: String) -> [Shown] {
    page.components(separatedBy: "\n").filter { $0.contains(" -o json") }
      .compactMap { $0.firstMatch(of: /([a-z]+) -o json(?:`[^`.]*`| \| jq (?:-r )?\.)(\w+)/) }
      .map { Shown(owner: String($0.1), name: String($0.2)) }
  }

  // MARK: The program

  /// Returns the options of each command, and under the empty name those of all commands.
  private static func options() async throws -> [String: Set<String>] {
    var options: [String: Set<String>] = [:]
    for (words, command) in try await HelpDump.commands() {
      let names = (command.arguments ?? []).flatMap { $0.names ?? [] }.map(\.text)
      var owners = ["", words.joined(separator: " ")] + (command.aliases ?? [])
      // A group takes the options of its default subcommand.
      owners += words.dropLast()
      for owner in owners { options[owner, default: []].formUnion(names) }
    }
    return options
  }

  private static func paths(in json: Any, below parent: String = "") -> [String] {
    if let items = json as? [Any] { return items.flatMap { paths(in: $0, below: parent) } }
    return (json as? [String: Any] ?? [:]).flatMap { name, value in
      ["\(parent).\(name)"] + paths(in: value, below: "\(parent).\(name)")
    }
  }

  /// Returns each command's record, with a value in the optional fields too.
  private static func records() async throws -> [String: any Encodable] {
    let node = Samples.spec.nodes[0]
    let error = ForgeError(.refused, "", next: [.wipe("\(node.name)")], code: .mastersLost)
    var failure = EventRecord.Failure(error)
    failure.nextRemedies?[0].id = ""
    failure.nextRemedies?[0].options = ""
    failure.nextRemedies?[0].purpose = ""

    let health = HealthSample().health
    var diagnosis = DiagnosisRecord(
      Samples.spec,
      Diagnosis(health: health, fault: KnownFaults.of(error), journal: [], console: []),
      trial: [TrialResult(node.name, .passed)], at: 0)
    diagnosis.status.cause = .init(node: "", component: "", unit: "", evidence: "")
    diagnosis.status.survival = ""
    diagnosis.status.masterFailure?.reason = ""
    diagnosis.status.sampling = ""
    diagnosis.status.drift = [Drift(nodes: [], changes: [])]
    diagnosis.status.unlistedAgents = []
    diagnosis.status.closedAgents = []
    diagnosis.status.workloads = [.init(name: "", kind: "", wanted: 1, ready: 0, cause: "")]
    diagnosis.status.nodes[0].drained = DrainRecord(since: "", reason: "")
    diagnosis.status.unfinishedWipes = []
    diagnosis.status.unfinishedDrains = []
    diagnosis.status.runningCommands = []
    diagnosis.status.unfinishedRestore = true
    diagnosis.status.nodes[0].seconds = 1
    diagnosis.status.nodes[0].dcos = ""
    diagnosis.status.nodes[0].components[0].waitsOn = ""

    var planned = Planner(Samples.wanted(), observed: Samples.empty).plan()
    let size = ByteCount.gibibytes(1)
    planned.keptDisks = [
      KeptDisk(
        id: VolumeID("disk", in: "pool", on: "hv1"), node: node.name, generation: 1, purpose: "",
        volume: VolumeRecord(name: "disk", capacity: size, allocation: size, modified: 0),
        supersededOn: "hv2")
    ]
    var plan = PlanRecord(Samples.spec, planned)
    plan.steps[0].hypervisor = ""
    plan.losses = [.init(kind: "", object: "", node: "", detail: "", app: "", size: 0)]
    plan.placement = [:]
    plan.apps = [.init(id: "", kind: "", signal: "", instances: 1, ready: 1, minimum: 0, gap: "")]
    plan.estimate = RunEstimate(planned, of: Samples.spec, from: []).map(PlanRecord.Estimate.init)

    let archive = try await BackupArchive.read(
      try #require(Release.all.last).url("backup.tar.gz").path)
    let stored = StoredBackup(path: "", kind: .named, time: 0, bytes: 0, contents: .init(archive))
    var output = CommandResult(status: .exited(0))
    output.omitted = 1
    return [
      "status": diagnosis.status, "diagnose": diagnosis, "plan": plan, "error": failure,
      "events": EventRecord(ending: error, .refused, at: 0),
      "validate": FindingReport(verdict: nil, findings: []),
      "exec": ExecRecord("", [node], [.success(output)]),
      "backup list": BackupsRecord(cluster: "", [stored], at: 0),
      "backup": BackupRecord(cluster: "", archive, deleted: []),
    ]
  }
}
