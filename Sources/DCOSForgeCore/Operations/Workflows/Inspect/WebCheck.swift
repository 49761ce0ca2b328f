package import ForgeModel
package import ForgeNodeProtocol
import ForgePrograms
import Subprocess

/// A probe with `curl` of whether a browser on the workstation could open web pages.
package struct WebCheck: Sendable {
  /// The timeout for each page, in seconds.
  private static let limit = 5

  package init() {}

  /// Probes the URLs concurrently without a proxy, and returns the results in the same order.
  /// `sockets` maps a URL to the local Unix socket through which it is reached.
  package func ask(_ urls: [String], through sockets: [String: String] = [:])
    async throws(ForgeError) -> [HTTPResult]
  {
    let readings = await withTaskGroup(of: (Int, Result<HTTPResult, ForgeError>).self) { group in
      for (index, url) in urls.enumerated() {
        group.addTask { (index, await Self.ask(url, sockets[url])) }
      }
      return await group.reduce(into: [:]) { $0[$1.0] = $1.1 }
    }
    var found: [HTTPResult] = []
    for index in urls.indices {
      if let reading = readings[index] { found.append(try reading.get()) }
    }
    return found
  }

  private static func ask(_ url: String, _ socket: String?) async -> Result<HTTPResult, ForgeError>
  {
    let socketArguments = socket.map { ["--unix-socket", $0] } ?? []
    let words = ["-q", "-sS", "-m", "\(limit)", "--noproxy", "*", "-o", "/dev/null"]
    do {
      let result = try await Subprocess.run(
        .program("curl", words + socketArguments + ["-w", "%{http_code}", "--", url]),
        output: .string(limit: 4096), error: .string(limit: 4096))
      var status = 1
      if case .exited(let code) = result.terminationStatus { status = Int(code) }
      return .success(
        HTTPResult(
          status: status, http: Int(result.standardOutput) ?? 0, url: url,
          error: ReportText.trimmed(result.standardError)))
    } catch {
      return .failure(
        ForgeError(
          .configuration, "curl cannot be run", observed: "\(error)",
          next: [.install(.curl), .retry("skip the check", with: "--no-check")]))
    }
  }
}

extension HTTPResult {
  package var isAvailable: Bool {
    status == 0 && ((200..<400).contains(http) || [401, 403].contains(http))
  }
}
