package import ForgeModel

/// The parsed answer to a ``ClusterQuery``.
package protocol QueryReport: Sendable {
  static var query: ClusterQuery { get }
  /// `address` is that of the node whose services were asked.
  init(_ report: NodeReport, from address: IPv4Address, on node: NodeName) throws(ForgeError)
}

/// A query of the cluster's HTTP APIs at one node's address.
package struct QueryRequest<Report: QueryReport>: NodeTask {
  package static var name: String { Report.query == .definitions ? "ask-definitions" : "ask" }
  package var action: String { "querying " + Report.query.services }

  package let address: IPv4Address

  package init(at address: IPv4Address) { self.address = address }

  package var outputLimit: Int {
    switch Report.query {
    case .definitions: Definitions.byteLimit / 3 * 4 + NodeReport.smallLimit
    case .workloads: NodeReport.listingLimit
    default: NodeReport.largeLimit
    }
  }

  package var variables: ScriptVariables {
    let requests = Report.query.requests
    return [
      "names": requests.map(\.kind.rawValue), "bodies": requests.map(\.body),
      "urls": requests.map { "http://\(address):\($0.port)\($0.path)" },
      "room": Definitions.byteLimit,
    ]
  }

  package func report(of result: CommandResult, on node: NodeName) throws(ForgeError) -> Report {
    try Report(records(in: result, on: node), from: address, on: node)
  }
}
