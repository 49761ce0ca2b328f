import ArgumentParser
import ForgeDCOS
import ForgeEngine
import ForgeModel
import ForgeNodeProtocol
import ForgeWorkflows

struct DCOSCLICommand: AsyncParsableCommand {
  static let configuration = CommandConfiguration(
    commandName: "dcos-cli",
    abstract: "Configure the dcos CLI for this cluster (runs dcos cluster setup).",
    discussion: """
      The prompts and the exit code are those of the dcos CLI. It gets the address of your tunnel, \
      so keep `dcosforge tunnel` running while you use it.
      Examples:
        dcosforge dcos-cli
        dcosforge dcos-cli -- --username=alice
      """)

  @OptionGroup var cluster: ClusterLocationOptions
  @OptionGroup var color: ColorOptions
  @OptionGroup var tunnel: TunnelOptions

  @Argument(
    parsing: .postTerminator,
    help: "Options for dcos cluster setup, after --.")
  var options: [String] = []

  func run() async throws {
    let session = try cluster.open()
    guard ExternalProgram.find("dcos") != nil else {
      throw DCOSCLISetup.missing
    }
    let address = session.tunnelAddress(tunnel)
    let relay = try session.masterRelay()
    let (master, requiresLogin) = try await WebCheck(relay).dashboard()
    let setup = DCOSCLISetup(url: address.url, requiresLogin: requiresLogin, options: options)
    for note in setup.notes { Console.standard.printNote("note: \(note)") }
    let status = try await withInterrupts {
      try await Tunnel(at: address, through: relay, first: master).open {
        Console.standard.printNote(setup.words.joined(separator: " "))
        return try await ExternalProgram.run(setup.words)
      }
    }
    if Interrupts.stop.isRaised { throw Interrupted() }
    guard status == 0 else { ExternalProgram.exit(with: status) }
    Console.standard.printNote(
      "note: dcos reaches the cluster while \(command: tunnel.command) runs")
  }
}
