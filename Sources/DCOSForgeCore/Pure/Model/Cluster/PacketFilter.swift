/// An entry of `network.allow`.
package struct AllowedSource: Hashable, Sendable {
  package var source: IPRange?
  /// The roles whose nodes accept the source, or all if it is empty.
  package var roles: [NodeRole]
  /// The TCP and UDP ports on the node's own addresses. If it is empty, every packet is accepted.
  package var ports: [ClosedRange<Int>]

  package init(_ source: IPRange?, roles: [NodeRole] = [], ports: [ClosedRange<Int>] = []) {
    self.source = source
    self.roles = roles
    self.ports = ports
  }
}

/// The sources from which a cluster's nodes accept packets, besides SSH, ICMP and replies.
package struct PacketFilter: Hashable, Sendable {
  package let nodes: Set<IPv4Address>
  private let allowed: [AllowedSource]
  /// The value that a node records with its rules, so that comparing them needs no list of nodes.
  package let digest: String

  /// The ports that public agents offer to tasks (`MESOS_RESOURCES` in DC/OS's `dcos-config.yaml`).
  private static let publicTasks = ["0.0.0.0/0", "::/0"].map {
    AllowedSource(IPRange($0), roles: [.publicAgent], ports: [1...21, 23...5050, 5052...32000])
  }

  /// Creates the filter for the nodes in the cluster file, and the VMs that are yet to be removed.
  package init(_ spec: ClusterSpec, leaving: Set<IPv4Address> = []) {
    nodes = leaving.union(spec.nodes.map(\.address))
    allowed = (spec.network.allowed ?? []) + Self.publicTasks
    let entries = allowed.map { entry in
      ([entry.source?.description ?? ""] + entry.roles.map(\.rawValue) + entry.ports.map(\.text))
        .joined(separator: " ")
    }
    digest = [nodes.sorted().map(\.description), entries.sorted()].map { (lines: [String]) in
      SHA256Sum(hashing: Array(lines.joined(separator: "\n").utf8)).description.prefix(12)
    }.joined(separator: "-")
  }

  /// Returns whether the filter with that digest has the same `network.allow`.
  package func allowsTheSame(as other: String) -> Bool {
    other.hasSuffix(digest.drop { $0 != "-" })
  }

  package func allowed(on role: NodeRole) -> [AllowedSource] {
    allowed.filter { $0.roles.isEmpty || $0.roles.contains(role) }
  }

  package func accepts(_ source: IPRange, port: Int, on role: NodeRole) -> Bool {
    IPv4Address(source.description).map(nodes.contains) == true
      || allowed(on: role).contains { entry in
        entry.source?.contains(source) == true
          && (entry.ports.isEmpty || entry.ports.contains { $0.contains(port) })
      }
  }

  package static func == (one: PacketFilter, other: PacketFilter) -> Bool {
    one.digest == other.digest
  }

  package func hash(into hasher: inout Hasher) { hasher.combine(digest) }
}

extension ClusterSpec {
  /// Whether every node must have a packet filter. An imported cluster gets one only on request.
  package var isClosed: Bool { imported == nil || network.allowed != nil }
}

extension ClosedRange<Int> {
  /// A port, or a range such as `8000-8100`.
  package var text: String { count == 1 ? "\(lowerBound)" : "\(lowerBound)-\(upperBound)" }
}
