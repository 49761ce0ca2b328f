import ArgumentParser

struct ReportCommand: AsyncParsableCommand {
  static let configuration = CommandConfiguration(
    commandName: "report",
    abstract: "Write an HTML report of the cluster's health and its last run.",
    discussion: """
      The report is a single self-contained file without scripts. Secrets are redacted, as in \
      evidence bundles. A report is also written when up succeeds with changes, and when up, wipe, \
      repair --auto, restore, stop, start or restart fails with exit code 1 or 4 to 7. Exit code 0 \
      means that the report was written, regardless of the cluster's health.
      Examples:
        dcosforge report
        dcosforge report cluster.html
      """)

  @OptionGroup var place: ClusterLocationOptions
  @OptionGroup var color: ColorOptions
  @OptionGroup var reading: HealthOptions

  @Argument(
    help: ArgumentHelp(
      "The file to write.", discussion: "Default: report.html in the state directory.",
      valueName: "file"))
  var file: String?

  func run() async throws {
    let path = try await place.open().limited(to: reading.nodeTimeout?.duration).writeReport(
      to: file?.asFilePath(), nodeTimeout: reading.nodeTimeout?.duration)
    Console.standard.printResult(path)
  }
}
