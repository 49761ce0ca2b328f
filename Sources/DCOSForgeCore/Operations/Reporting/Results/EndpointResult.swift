import ForgeDCOS
package import ForgeModel
package import ForgeNodeProtocol
import ForgeSupport
import ForgeWorkflows

package struct EndpointResult: PrintedResult {
  private let rows: [(endpoint: Endpoint, reading: HTTPResult?)]
  private let cluster: String
  private let tunnel: TunnelAddress
  private let opener: AdvisedCommand

  /// Creates a table. `readings` has one probe result per endpoint, or is empty without a probe.
  package init(
    _ spec: ClusterSpec, _ readings: [HTTPResult], tunnel: TunnelAddress, opener: AdvisedCommand
  ) {
    (cluster, self.tunnel, self.opener) = (spec.name, tunnel, opener)
    rows = Endpoint.list(of: spec).enumerated().map { index, endpoint in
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

  package var notes: [String] {
    let text =
      "note: a closed cluster answers these URLs only to its nodes and to network.allow; "
      + "from here, run \(command: opener) and use:"
    return [text] + Self.lines(at: tunnel).dropFirst().map { "  " + $0 }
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

  package var record: EndpointRecord {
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
