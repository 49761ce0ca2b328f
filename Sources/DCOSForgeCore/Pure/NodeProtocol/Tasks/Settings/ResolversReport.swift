package import ForgeModel

/// The resolvers in a VM's network configuration.
package struct ResolversReport: Codable, Hashable, Sendable {
  static let kind = "resolvers"

  private var text: String
  /// Whether dcosforge has changed the resolvers since the first boot.
  package var isManaged: Bool

  package init(_ servers: [IPv4Address], isManaged: Bool) {
    text = servers.map(\.description).joined(separator: " ")
    self.isManaged = isManaged
  }

  package init(_ result: CommandResult, on node: NodeName) throws(ForgeError) {
    let action = "setting the resolvers"
    let name = node.description
    self = try NodeReport(result, of: action, on: name).record(Self.kind, of: action, on: name)
  }

  /// The first three DNS servers, or none if the network configuration has an unknown format.
  package var servers: [IPv4Address] {
    Array(text.split { " ;\"".contains($0) }.compactMap { IPv4Address(String($0)) }.prefix(3))
  }

  package var output: String { NodeReport.line(Self.kind, self) + NodeReport.end }
}

extension NodeScript {
  static func setResolvers(_ servers: [IPv4Address]) -> NodeScript {
    NodeScript(
      [("servers", .list(servers.map(\.description)))],
      files: [PackageResources.settings_sh, PackageResources.set_resolvers_sh])
  }
}
