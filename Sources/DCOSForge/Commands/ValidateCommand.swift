import FoundationEssentials
import ForgeSupport
import ForgeDCOS
import ForgeModel
import ArgumentParser
import DCOSForgeCore

/// Checks the cluster file and DC/OS's own configuration.
struct ValidateCommand: ParsableCommand {
  static let configuration = CommandConfiguration(
    commandName: "validate",
    abstract: "Check the cluster file and the DC/OS configuration, as DC/OS's installer does.",
    discussion: """
      It reads only these files: it contacts nothing and changes nothing. dcosforge explain NAME \
      explains a parameter.

      Exit codes: 0 there is no error; 3 there is one, or with --strict a warning.

      Examples:
        dcosforge validate
        dcosforge validate -c north.yaml --strict
        dcosforge validate --genconf genconf --dcos-version 2.2.0
        dcosforge validate --from 1.11.13
      """)

  /// How findings are printed.
  enum Format: String, CaseIterable, ExpressibleByArgument {
    case text, json, sarif, github
  }

  @OptionGroup var cluster: ClusterOptions
  @OptionGroup var color: ColorOptions

  @Option(
    name: [.customShort("o"), .long, .customLong("format")],
    help: ArgumentHelp("The form of the findings.", valueName: "form"))
  var output = Format.text

  @Flag(name: .shortAndLong, help: "Print the table of nodes too.")
  var verbose = false

  @Option(
    help: ArgumentHelp(
      "The folder that holds the DC/OS configuration.",
      discussion: "Without -c it is evaluated alone, without a cluster file.", valueName: "folder"),
    completion: .directory)
  var genconf: String?

  @Option(
    help: ArgumentHelp(
      "The DC/OS release.", discussion: "Default: the release in the cluster file.",
      valueName: "x.y.z"))
  var dcosVersion: Release?

  @Option(
    help: ArgumentHelp(
      "The release that the nodes have.",
      discussion: "Says what the upgrade from it means. See docs/upgrading.md.",
      valueName: "x.y.z"))
  var from: Release?

  @Flag(help: "Count warnings as errors.")
  var strict = false

  @Option(
    help: ArgumentHelp("Leave out dcosforge's findings with this id; repeatable.", valueName: "id"))
  var silence: [String] = []

  func run() throws {
    let genconf = self.genconf?.asPath
    let report: InputReport
    if let genconf, cluster.config == nil {
      report = try InputReport(
        genconf: genconf, dcosVersion?.version ?? .founding, from: from?.version, silenced)
    } else {
      report = try InputReport(
        cluster, genconf: genconf, version: dcosVersion?.version, from: from?.version, silenced)
    }
    try print(report)
    if report.fails(isStrict: strict) { throw ExitCode(ExitStatus.configuration.rawValue) }
  }

  private var silenced: Set<String> { Set(silence) }

  private func print(_ report: InputReport) throws {
    let console = Console.standard
    let records = FindingReport(verdict: report.verdict, findings: report.records)
    let here = FileManager.default.currentDirectoryPath
    switch output {
    case .json: console.printData(try records.prettyJSON())
    case .sarif: console.printData(try records.relative(to: here).sarif.prettyJSON())
    case .github:
      console.printData(records.relative(to: here).gitHubLines.joined(separator: "\n"))
    case .text:
      console.print(report.findings)
      console.printResult(
        report.summary(isVerbose: verbose, isStrict: strict).joined(separator: "\n"))
    }
  }
}
