import ArgumentParser
import ForgeFiles
import ForgeGenconf
import ForgeModel
import ForgeRedaction

struct RenderConfigCommand: ParsableCommand {
  static let configuration = CommandConfiguration(
    commandName: "config",
    abstract: "Print the DC/OS configuration that up uses, and where each value comes from.",
    discussion: """
      Examples:
        dcosforge render config
      """)

  @OptionGroup var cluster: ClusterOptions
  @OptionGroup var secrets: SecretOptions
  @OptionGroup var color: ColorOptions

  func run() throws {
    let spec = try cluster.specWithWarnings()
    let contents = try GenconfDirectory(of: spec).contents()
    let filled = FilledGenconf(
      config: contents.config, file: contents.configPath, cluster: spec)
    guard !filled.entries.isEmpty else {
      let review = contents.evaluated(for: spec)
      throw InvalidConfiguration(findings: review.findings(of: contents.config, spec.dcos.version))
    }
    let text = filled.annotated
    Console.standard.printData(secrets.showSecrets ? text : Redaction().settings(text))
  }
}
