import ArgumentParser
import ForgeConfiguration
import ForgeRedaction
import ForgeReporting
import ForgeSupport

struct ConfigShowCommand: ParsableCommand {
  static let configuration = CommandConfiguration(
    commandName: "show",
    abstract: "Print the cluster file with all defaults, paths and variables filled in.",
    discussion: """
      Examples:
        dcosforge config show
        dcosforge config show -c north.yaml -o json
      """)

  @OptionGroup var cluster: ClusterOptions
  @OptionGroup var secrets: SecretOptions
  @OptionGroup var output: OutputOptions

  func run() throws {
    let reading = try cluster.read().reading
    guard var settings = reading.settings else {
      throw InvalidConfiguration(findings: reading.findings)
    }
    if !secrets.showSecrets { settings = Self.redacted(settings) }
    Console.standard.print(reading.findings)
    try output.output.print(
      BriefResult([ClusterFileText.yaml(settings)], isData: true, record: settings))
  }

  /// Redacts the URLs, which are the only values of a cluster file that can hold a secret.
  private static func redacted(_ value: JSONValue) -> JSONValue {
    switch value {
    case .string(let text) where text.contains("://"): .string(Redaction().settings(text))
    case .array(let items): .array(items.map(redacted))
    case .object(let members):
      .object(members.map { JSONValue.Member(name: $0.name, value: redacted($0.value)) })
    default: value
    }
  }
}
