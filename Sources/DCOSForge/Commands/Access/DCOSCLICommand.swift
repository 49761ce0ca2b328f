import ArgumentParser
import ForgeDCOS
import ForgeModel
import ForgeNodeProtocol
import ForgeWorkflows

struct DCOSCLICommand: AsyncParsableCommand {
  static let configuration = CommandConfiguration(
    commandName: "dcos-cli",
    abstract: "Configure the dcos CLI for this cluster (runs dcos cluster setup).",
    discussion: """
      The prompts and the exit code are those of the dcos CLI. If the cluster requires a login, \
      dcos uses https with --insecure, because the DC/OS certificate is self-signed.
      Examples:
        dcosforge dcos-cli
        dcosforge dcos-cli -- --username=alice
      """)

  @OptionGroup var cluster: ClusterOptions
  @OptionGroup var color: ColorOptions
  @OptionGroup var obsoleteVerbose: Obsolete.Verbose
  @OptionGroup var obsoleteLock: Obsolete.LockTimeout
  @OptionGroup var obsoleteOutput: Obsolete.Output
  @OptionGroup var obsoleteState: Obsolete.StateDirectory

  @Argument(
    parsing: .postTerminator,
    help: "Options for dcos cluster setup, after --.")
  var options: [String] = []

  func run() async throws {
    let spec = try cluster.cluster().spec
    guard ExternalProgram.find("dcos") != nil else { throw DCOSCLISetup.missing(spec.dcos.version) }
    let dashboards = Endpoint.list(of: spec).filter { $0.service == .dashboard }
    let readings = try await WebCheck().ask(dashboards.map(\.url))
    guard let answering = zip(dashboards, readings).first(where: { $1.isAvailable })?.0 else {
      throw EndpointsCommand.noDashboard(dashboards, readings)
    }
    // If the cluster requires a login, Cosmos responds to this request with status 401.
    let asked = try await WebCheck().ask([answering.url + "capabilities"])
    let setup = DCOSCLISetup(
      dashboard: answering.url, requiresLogin: asked.contains { $0.http == 401 }, options: options)
    for note in setup.notes { Console.standard.printNote("note: \(note)") }
    Console.standard.printNote(setup.words.joined(separator: " "))
    try ExternalProgram.exec(setup.words)
    throw DCOSCLISetup.missing(spec.dcos.version)
  }
}
