package import ForgeModel

/// The state of a node's packet filter, as `filter_state` prints it.
package enum FilterState: Hashable, Sendable {
  /// No filter has ever been installed.
  case absent
  /// A filter whose rules were erased or changed, or that the next boot would not load.
  case unloaded
  case loaded(digest: String)

  package init(_ text: String) {
    let words = text.split(whereSeparator: \.isWhitespace)
    self =
      words == ["absent"]
      ? .absent
      : words.count == 2 && words[0] == "loaded" ? .loaded(digest: String(words[1])) : .unloaded
  }

  package var text: String {
    switch self {
    case .absent: "absent"
    case .unloaded: "unloaded"
    case .loaded(let digest): "loaded \(digest)"
    }
  }
}

/// A node's packet filter, and the machines that are connected to the node.
package struct FilterReport: Codable, Hashable, Sendable {
  static let kind = "packet-filter"

  private var text: String
  /// Whether DC/OS is installed on the node, or has been generated there.
  package var isInUse: Bool
  package var isChanged: Bool?
  /// `ADDRESS PORT…` for each client, and the ranges of the node's own containers. Both are
  /// separated by commas, and are sent only while the filter is not the wanted one.
  private var clients: String?
  private var inner: String?

  package init(_ state: FilterState, isInUse: Bool, clients: String? = nil, inner: String? = nil) {
    text = state.text
    self.isInUse = isInUse
    self.clients = clients
    self.inner = inner
  }

  package init(_ result: CommandResult, on node: NodeName) throws(ForgeError) {
    let action = "loading the packet filter"
    let name = node.description
    self = try NodeReport(result, of: action, on: name).record(Self.kind, of: action, on: name)
  }

  package var state: FilterState { FilterState(text) }

  /// Returns the connections that the filter would refuse, or nil if the node has listed none.
  package func connections(refusedBy filter: PacketFilter, on role: NodeRole)
    -> [(source: IPRange, port: Int)]?
  {
    let own = (inner ?? "").split(separator: ",").compactMap(IPRange.init)
    return clients?.split(separator: ",").flatMap { client -> [(source: IPRange, port: Int)] in
      let words = client.split(separator: " ")
      guard let source = words.first.flatMap(IPRange.init) else { return [] }
      let refused = words.dropFirst().compactMap(NodeNumbers.Port.read).filter {
        !filter.accepts(source, port: $0, on: role)
      }
      return refused.isEmpty || own.contains { $0.contains(source) }
        ? [] : refused.map { (source, $0) }
    }
  }

  package var output: String { NodeReport.line(Self.kind, self) + NodeReport.end }
}
