import ArgumentParser
import ForgeConfiguration
import ForgeSupport

struct ConfigShowCommand: ParsableCommand {
  static let configuration = CommandConfiguration(
    commandName: "show",
    abstract: "Print the cluster file with all defaults, paths and variables filled in.",
    discussion: """
      Passwords in URLs are not redacted.

      Examples:
        dcosforge config show
        dcosforge config show -c north.yaml -o json
      """)

  @OptionGroup var cluster: ClusterOptions
  @OptionGroup var output: OutputOptions
  @OptionGroup var obsoleteVerbose: Obsolete.Verbose

  func run() throws {
    let reading = try cluster.read().reading
    guard let settings = reading.settings else {
      throw InvalidConfiguration(findings: reading.findings)
    }
    let console = Console.standard
    console.print(reading.findings)
    switch output.output {
    case .text: console.printData(ClusterFileText.yaml(settings))
    case .json: console.printDocument(settings)
    }
  }
}
