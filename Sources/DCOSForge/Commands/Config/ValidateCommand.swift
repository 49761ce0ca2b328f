import ArgumentParser
import ForgeModel
import ForgeReporting
import FoundationEssentials

struct ValidateCommand: ParsableCommand {
  static let configuration = CommandConfiguration(
    commandName: "validate",
    abstract: "Check the cluster file and the DC/OS configuration for errors.",
    discussion: """
      The DC/OS configuration is checked the same way as by the DC/OS installer. Reads only local \
      files: connects to nothing and changes nothing. Use `dcosforge explain NAME` to look up a \
      parameter.
      Exit codes: 0 no errors; 3 errors found, or warnings with --strict.
      Examples:
        dcosforge validate
        dcosforge validate -c north.yaml --strict
        dcosforge validate --genconf genconf --dcos-version 2.2.0
        dcosforge validate --from 1.11.13
      """)

  enum Format: String, CaseIterable, ExpressibleByArgument {
    case text, json, sarif, github
  }

  @OptionGroup var cluster: ClusterOptions
  @OptionGroup var color: ColorOptions

  @Option(
    name: [.customShort("o"), .long, .customLong("format")],
    help: ArgumentHelp("Output format.", valueName: "format"))
  var output = Format.text

  @Flag(name: .shortAndLong, help: "Also print the node table.")
  var verbose = false

  @Option(
    help: ArgumentHelp(
      "The directory containing the DC/OS configuration.",
      discussion: "Without -c, it is validated without a cluster file.", valueName: "dir"),
    completion: .directory)
  var genconf: String?

  @Option(
    help: ArgumentHelp(
      "The DC/OS version.",
      discussion: """
        Default: the version in the cluster file; \(DCOSVersion.default) with --genconf and no -c.
        """,
      valueName: "x.y.z"))
  var dcosVersion: Release?

  @Option(
    help: ArgumentHelp(
      "The DC/OS version currently installed on the nodes.",
      discussion:
        "Also checks the upgrade from that version. See the upgrading guide (`man dcosforge`).",
      valueName: "x.y.z"))
  var from: Release?

  @Flag(help: "Treat warnings as errors.")
  var strict = false

  @Option(
    help: ArgumentHelp(
      """
      Suppress dcosforge's findings with this ID; repeatable. Errors in the cluster file or the \
      upgrade are still reported.
      """, valueName: "id"))
  var silence: [String] = []

  func run() throws {
    let genconf = self.genconf?.asPath
    let report: InputReport
    if let genconf, cluster.config == nil {
      report = try InputReport(
        genconf: genconf, dcosVersion?.version ?? .default, from: from?.version, silenced)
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
    case .json: console.printDocument(records)
    case .sarif: console.printDocument(records.relative(to: here).sarif)
    case .github:
      console.printData(records.relative(to: here).gitHubLines.joined(separator: "\n"))
    case .text:
      console.print(report.findings)
      console.printResult(
        report.summary(isVerbose: verbose, isStrict: strict).joined(separator: "\n"))
    }
  }
}
