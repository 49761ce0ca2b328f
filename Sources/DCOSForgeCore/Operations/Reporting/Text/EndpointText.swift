package import ForgeDCOS
package import ForgeModel
package import ForgeNodeProtocol
import ForgeSupport
import ForgeWorkflows

package struct EndpointText: Sendable {
  private let rows: [(endpoint: Endpoint, reading: HTTPResult?)]
  private let tunnel: TunnelAddress

  /// Creates a table. `readings` has one probe result per endpoint, or is empty without a probe.
  package init(_ endpoints: [Endpoint], _ readings: [HTTPResult], tunnel: TunnelAddress) {
    self.tunnel = tunnel
    rows = endpoints.enumerated().map { index, endpoint in
      (endpoint, index < readings.count ? readings[index] : nil)
    }
  }

  package var lines: [String] {
    let isChecked = rows.contains { $0.reading != nil }
    var table = Table(header: ["SERVICE", "NODE", "URL"] + (isChecked ? ["REACHABLE"] : []))
    for row in rows {
      table.add(
        [row.endpoint.service.rawValue, row.endpoint.node.description, row.endpoint.url]
          + (row.reading.map { [Self.word($0)] } ?? []))
    }
    return table.lines
  }

  /// Returns how to reach the web UIs from the workstation. `command` opens the tunnel.
  package func note(tunnel command: AdvisedCommand) -> String {
    let text =
      "note: a closed cluster answers these URLs only to its nodes and to network.allow; "
      + "from here, run \(command: command) and use:"
    return ([text] + Self.lines(at: tunnel).dropFirst().map { "  " + $0 }).joined(separator: "\n")
  }

  package static func lines(at tunnel: TunnelAddress) -> [String] {
    var table = Table(header: ["SERVICE", "URL"])
    for service in Endpoint.Service.allCases {
      table.add([service.rawValue, tunnel.url(of: service)])
    }
    return table.lines
  }

  private static func word(_ reading: HTTPResult) -> String {
    reading.isAvailable ? "yes" : "no: \(reading.observation)"
  }

  package func record(cluster: String) -> EndpointRecord {
    EndpointRecord(
      cluster: cluster,
      endpoints: rows.map { row in
        EndpointRecord.Page(
          service: row.endpoint.service.rawValue.lowercased(), node: row.endpoint.node.description,
          url: row.endpoint.url, tunnel: tunnel.url(of: row.endpoint.service),
          answers: row.reading?.isAvailable,
          http: row.reading.flatMap { $0.http == 0 ? nil : $0.http },
          seen: row.reading?.observation)
      })
  }
}
