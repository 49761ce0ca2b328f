import ArgumentParser
import ForgeDCOS
import ForgeModel
import ForgeNodeProtocol
import ForgeReporting
import ForgeWorkflows

struct EndpointsCommand: AsyncParsableCommand {
  static let configuration = CommandConfiguration(
    commandName: "endpoints",
    abstract: "List each master's web UIs and check over SSH that they respond.",
    discussion: """
      Exit code 5: no dashboard responds.
      Examples:
        dcosforge endpoints
        dcosforge endpoints --open
      """)

  @OptionGroup var cluster: ClusterLocationOptions
  @OptionGroup var output: OutputOptions

  @Flag(help: "List the URLs without checking them.")
  var noCheck = false

  @Flag(help: "Open the dashboard in a browser, and keep its tunnel open until Ctrl-C.")
  var open = false

  @OptionGroup var tunnel: TunnelOptions

  func run() async throws {
    let session = try cluster.open()
    let address = session.tunnelAddress(tunnel)
    if open { return try await openDashboard(of: session, at: address) }
    let endpoints = Endpoint.list(of: session.spec)
    let (readings, errors) =
      noCheck ? ([], []) : await WebCheck(try session.masterRelay()).ask(endpoints)
    try output.output.print(
      EndpointResult(session.spec, readings, tunnel: address, opener: tunnel.command))
    Console.standard.printWarnings(errors, in: session.spec)
    let responds = zip(endpoints, readings).contains { $0.service == .dashboard && $1.isAvailable }
    guard responds || noCheck else { throw ExitCode(ExitStatus.unreachable.rawValue) }
  }

  private func openDashboard(of session: Session, at address: TunnelAddress) async throws {
    guard ExternalProgram.find("xdg-open") != nil else {
      throw ForgeError(
        .configuration, "xdg-open not found",
        next: [.run(tunnel.command, to: "get a URL for a browser on this host")],
        note: "if it has none, run dcosforge where your browser is, with a qemu+ssh:// hypervisor")
    }
    let url = address.url(of: .dashboard)
    try await session.holdTunnel(at: address, checking: !noCheck) {
      Console.standard.printNote("Opening \(url)")
      // It may become the parent of a browser, which Ctrl-C must not end.
      if try await ExternalProgram.run(["xdg-open", url], detached: true) != 0, !Task.isCancelled {
        Console.standard.printNote("warning: xdg-open failed; open the URL in a browser yourself")
      }
    }
  }
}
