import ForgeClusterAccess
package import ForgeEngine
package import ForgeHealth
package import ForgeModel

/// The state of a cluster: its VMs, and every component on every node.
package struct Status: Sendable {
  private let reader: HealthReader

  /// `deadline` is for each node, connecting and responding together; default: `limits.answer`.
  package init(
    _ spec: ClusterSpec, keys: ClusterKeys, context: ForgeContext, deadline: Duration? = nil
  ) {
    reader = HealthReader(spec, keys: keys, context: context, nodeTimeout: deadline)
  }

  /// Queries the hypervisors and all nodes at once; whatever does not respond is unknown.
  package func read() async -> ClusterHealth {
    await reader.connections.closing { await reader.read() }
  }

  /// Reads again and again over the same connections, until `next` returns false.
  package func watch(_ next: (ClusterHealth) async throws -> Bool) async throws {
    try await reader.connections.closing {
      while try await next(await reader.read()) {}
    }
  }
}
