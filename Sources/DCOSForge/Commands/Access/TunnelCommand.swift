import ArgumentParser
import ForgeReporting

struct TunnelCommand: AsyncParsableCommand {
  static let configuration = CommandConfiguration(
    commandName: "tunnel",
    abstract: "Serve the cluster's web UIs and APIs on 127.0.0.1, to your user only.",
    discussion: """
      Prints the URLs, and passes requests over SSH to a master that responds, until Ctrl-C. The \
      dcos CLI needs it while it runs.
      Exit code 5: no dashboard responds at the start.
      Examples:
        dcosforge tunnel
        dcosforge tunnel --port 8000
      """)

  @OptionGroup var cluster: ClusterLocationOptions
  @OptionGroup var color: ColorOptions
  @OptionGroup var tunnel: TunnelOptions

  func run() async throws {
    let session = try cluster.open()
    let address = session.tunnelAddress(tunnel)
    try await session.holdTunnel(at: address) {
      Console.standard.printResult(EndpointResult.lines(at: address).joined(separator: "\n"))
    }
  }
}
