package import ForgeModel

/// The state of a node's packet filter, as `filter_state` prints it.
package enum FilterState: Hashable, Sendable {
  /// No filter has ever been installed.
  case absent
  /// A filter whose rules were erased or changed, or that the next boot would not load.
  case unloaded
  /// A filter that the last boot could not load, so that only SSH is open.
  case failed
  case loaded(digest: String)

  package init(_ text: String) {
    let words = text.split(whereSeparator: \.isWhitespace)
    self =
      switch (words.first, words.count) {
      case ("absent", 1): .absent
      case ("failed", 1): .failed
      case ("loaded", 2): .loaded(digest: String(words[1]))
      default: .unloaded
      }
  }

  package var text: String {
    switch self {
    case .absent: "absent"
    case .unloaded: "unloaded"
    case .failed: "failed"
    case .loaded(let digest): "loaded \(digest)"
    }
  }
}

/// What the filter on a node's disk admits, as `filter_access` prints it.
package struct SavedFilter: Hashable, Sendable {
  /// The number of addresses that it accepts as nodes. Their list would make a reading quadratic.
  package let nodeCount: Int
  package let access: NetworkAccess

  package init(_ filter: PacketFilter) {
    nodeCount = filter.nodes.count
    access = filter.access
  }

  init?(_ text: Substring) {
    let words = text.split(separator: " ", maxSplits: 1)
    guard words.count == 2, let count = UInt16(words[0]), let access = NetworkAccess(text: words[1])
    else { return nil }
    nodeCount = Int(count)
    self.access = access
  }

  package var text: String { "\(nodeCount) \(access.text)" }
}

/// A node's packet filter, and the machines that are connected to the node.
package struct FilterReport: Hashable, SingleRecordReport {
  package static let kind = "packet-filter"

  private var text: String
  private var access: String?
  /// Whether DC/OS is installed on the node, or has been generated there.
  package var isInUse: Bool
  package var isChanged: Bool?
  /// `ADDRESS PORT…` for each client, and the ranges of the node's own containers. Both are
  /// separated by commas, and are sent only while the filter is not the wanted one.
  private var clients: String?
  private var inner: String?

  package init(
    _ state: FilterState, saved: SavedFilter? = nil, isInUse: Bool, clients: String? = nil,
    inner: String? = nil
  ) {
    text = state.text
    access = saved?.text
    self.isInUse = isInUse
    self.clients = clients
    self.inner = inner
  }

  package var state: FilterState { FilterState(text) }
  package var saved: SavedFilter? { access.flatMap { SavedFilter($0[...]) } }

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
}
