package import ForgeModel

/// The resolvers in a VM's network configuration.
package struct ResolversReport: Hashable, SingleRecordReport {
  package static let kind = "resolvers"

  private var text: String
  /// Whether dcosforge has changed the resolvers since the first boot.
  package var isManaged: Bool

  package init(_ servers: [IPv4Address], isManaged: Bool) {
    text = servers.map(\.description).joined(separator: " ")
    self.isManaged = isManaged
  }

  /// The first three DNS servers, or none if the network configuration has an unknown format.
  package var servers: [IPv4Address] {
    Array(text.split { " ;\"".contains($0) }.compactMap { IPv4Address(String($0)) }.prefix(3))
  }
}

/// An immediate and permanent change of a VM's resolvers.
package struct ResolversRequest: NodeTask {
  package typealias Report = ResolversReport
  package static let name = "set-resolvers"
  package var action: String { "setting the resolvers" }

  package let servers: [IPv4Address]

  package init(_ servers: [IPv4Address]) { self.servers = servers }

  package var variables: ScriptVariables { ["servers": servers] }
}
