import ForgeClusterAccess
package import ForgeEngine
package import ForgeModel
import ForgeNodeProtocol

/// The keys that can log in to the nodes, as read from each node's `authorized_keys`.
package struct KeyListing: Sendable {
  package enum Origin: String, Sendable {
    /// A key in `ssh.authorized_keys`.
    case listed
    case thisDirectory = "this-state-directory"
    case otherDirectory = "other-state-directory"
    /// A key that was added by hand, or that has left the cluster file since the last `up`.
    case unlisted
  }

  package struct Entry: Sendable {
    package let key: AuthorizedKey
    package let origin: Origin
    package var nodes: [NodeName] = []
  }

  /// One entry for each distinct line, in the order in which they were found.
  package private(set) var entries: [Entry] = []
  package private(set) var unread: [(node: NodeName, error: ForgeError)] = []

  package init(_ spec: ClusterSpec, keys: ClusterKeys, context: ForgeContext)
    async throws(ForgeError)
  {
    guard spec.imported == nil else {
      throw ForgeError(
        .refused, "an imported cluster has no keys of dcosforge", on: spec.name,
        next: [.run("exec --all -- cat .ssh/authorized_keys", to: "read your own")],
        disposition: .final)
    }
    let connections = NodeConnections(spec, keys: keys, shell: context.shell)
    let reports = await connections.visit(spec.nodes) { (node) async throws(ForgeError) in
      try await connections.run(KeysRequest(account: spec.ssh.login(of: node).user), on: node)
    }
    let listed = Set(spec.ssh.authorizedKeys.compactMap { AuthorizedKey($0)?.blob })
    let own = ([keys.userPublicLine] + keys.formerUserLines).compactMap { AuthorizedKey($0)?.blob }
    func origin(of key: AuthorizedKey) -> Origin {
      if own.contains(key.blob) { return .thisDirectory }
      if listed.contains(key.blob) { return .listed }
      return key.isUserKey(of: spec.name) ? .otherDirectory : .unlisted
    }
    var indices: [AuthorizedKey: Int] = [:]
    for (node, report) in zip(spec.nodes, reports) {
      if case .failure(let error) = report { unread.append((node.name, error)) }
      for key in (try? report.get())?.file.compactMap(AuthorizedKey.init) ?? [] {
        let index = indices[key] ?? entries.count
        indices[key] = index
        if index == entries.count { entries.append(Entry(key: key, origin: origin(of: key))) }
        if entries[index].nodes.last != node.name { entries[index].nodes.append(node.name) }
      }
    }
  }
}
