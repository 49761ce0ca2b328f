import ArgumentParser
import ForgeDCOS
import ForgeLibvirt
import ForgeModel
import ForgeNodeProtocol
import ForgeReporting
import ForgeSupport
import ForgeWorkflows
import FoundationEssentials
import Glibc

struct EndpointsCommand: AsyncParsableCommand {
  static let configuration = CommandConfiguration(
    commandName: "endpoints",
    abstract: "List each master's web UIs and check that they are reachable.",
    discussion: """
      Exit code 5: no dashboard is reachable from this host.
      Examples:
        dcosforge endpoints
        dcosforge endpoints --open
      """)

  @OptionGroup var cluster: ClusterOptions
  @OptionGroup var output: OutputOptions
  @OptionGroup var obsoleteVerbose: Obsolete.Verbose
  @OptionGroup var obsoleteLock: Obsolete.LockTimeout
  @OptionGroup var obsoleteState: Obsolete.StateDirectory

  @Flag(help: "List the URLs without checking them.")
  var noCheck = false

  @Flag(help: "Open the dashboard of a reachable master in a browser.")
  var open = false

  func run() async throws {
    let spec = try cluster.cluster().spec
    let endpoints = Endpoint.list(of: spec)
    let readings = noCheck ? [] : try await Self.ask(endpoints, behind: spec.jumpHost)
    let text = EndpointText(endpoints, readings)
    let answering = zip(endpoints, readings).first { $0.service == .dashboard && $1.isAvailable }?.0
    if let host = spec.jumpHost, let answering {
      Console.standard.printNote(
        "note: checked through \(host.name); for a local browser: " + Self.forward(answering))
    }
    if open {
      let dashboard = answering ?? (noCheck ? endpoints.first : nil)
      guard let dashboard else { throw Self.noDashboard(endpoints, readings) }
      try ExternalProgram.exec(["xdg-open", dashboard.url])
      throw ForgeError(
        .configuration, "xdg-open not found", on: dashboard.url,
        note: "open the URL in a browser; if this host has none: " + Self.forward(dashboard))
    }
    switch output.output {
    case .text: Console.standard.printResult(text.lines.joined(separator: "\n"))
    case .json: Console.standard.printDocument(text.record(cluster: spec.name))
    }
    if answering == nil, !noCheck { throw ExitCode(ExitStatus.unreachable.rawValue) }
  }

  private static func ask(
    _ endpoints: [Endpoint], behind host: HypervisorHost?
  ) async throws -> [HTTPResult] {
    let link = host.map { HostLink(to: $0) }
    var sockets: [String: String] = [:]
    for url in endpoints.map(\.url) {
      guard let parts = URLComponents(string: url), let address = IPv4Address(parts.host ?? "")
      else { continue }
      sockets[url] = try await link?.socket(to: address, port: parts.port ?? 80)
    }
    return try await WebCheck().ask(endpoints.map(\.url), through: sockets)
  }

  private static func forward(_ dashboard: Endpoint) -> String {
    let forward = AdvisedCommand.local([
      "ssh", "-F", "nodes.ssh", "-N", "-L", "8000:localhost:80", "\(dashboard.node)",
    ])
    return
      "\(AdvisedCommand.dcosforge("ssh --config")) >nodes.ssh; \(forward); then open "
      + "http://localhost:8000/"
  }

  static func noDashboard(_ endpoints: [Endpoint], _ readings: [HTTPResult]) -> ForgeError {
    let seen = zip(endpoints, readings).filter { $0.0.service == .dashboard }
      .map { "\($0.node) \($0.url): \($1.observation)" }
    return ForgeError(
      .unreachable, "no dashboard responds", observed: seen.joined(separator: "\n"),
      next: [.run("status", to: "see what is unhealthy")])
  }
}
