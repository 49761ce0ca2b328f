package import ForgeModel
import ForgeSupport

extension NodeScript {
  static func reachPeers(_ peers: [IPv4Address]) -> NodeScript {
    NodeScript(
      [
        ("peers", .list(peers.map(\.description))), ("large", .text(String(ReachReport.largeData))),
      ], files: [PackageResources.reach_peers_sh])
  }
}

/// How a node reaches others of its cluster: what ``NodeTask/reachPeers(_:)`` printed.
package struct ReachReport: Sendable {
  /// What a peer answered.
  package struct Record: Codable, Hashable, Sendable {
    /// Its address.
    package var address: String
    /// Whether small packets come back.
    package var small: Bool
    /// Whether large ones do.
    package var large: Bool
    /// The hardware address that answers; empty where the peer is behind a router.
    package var hardware: String

    package init(address: String, small: Bool, large: Bool, hardware: String) {
      self.address = address
      self.small = small
      self.large = large
      self.hardware = hardware
    }
  }

  /// The largest IP packet that DC/OS's overlay sends: 1420 bytes of its own (`dcos_overlay_mtu` in
  /// gen/calc.py) and 50 of VXLAN.
  package static let largePacket = 1470
  /// What a ping of that size carries besides 20 bytes of IP and 8 of ICMP.
  static let largeData = largePacket - 28

  private static let kind = "peer"

  /// The answers, in the order in which they came.
  package let peers: [Record]

  /// Throws category `step` when the script failed or was torn.
  package init(_ result: CommandResult, on node: NodeName) throws(ForgeError) {
    let report = try NodeReport(result, of: "pinging the other nodes", on: node.description)
    peers = report.records(Self.kind)
  }

  /// Why DC/OS would not work between the node and one of these; nil when nothing is wrong.
  package func failure(
    on node: NodeName, to wanted: [NodeSpec], mayBeOff: [NodeSpec] = []
  ) -> ForgeError? {
    let answering = Set(peers.filter(\.small).map(\.address))
    let others = mayBeOff.filter { answering.contains($0.address.description) }
    let reasons = (wanted + others).compactMap { peer -> String? in
      guard let seen = peers.first(where: { $0.address == peer.address.description }) else {
        return "\(peer.name) (\(peer.address)) was not checked"
      }
      if !seen.small { return "\(peer.name) (\(peer.address)) does not respond to ping" }
      let expected = peer.mac.description
      if peer.existing == nil, !seen.hardware.isEmpty, seen.hardware.lowercased() != expected {
        return "another machine has the address \(peer.address) of \(peer.name): "
          + "\(seen.hardware.shortened(to: 40)), not \(expected)"
      }
      return seen.large
        ? nil
        : "packets of \(Self.largePacket) bytes do not reach \(peer.name) (\(peer.address))"
    }
    guard !reasons.isEmpty else { return nil }
    return ForgeError(
      .step, "network check to the other nodes failed", on: node.description,
      observed: reasons.joined(separator: "\n"),
      advice: "check that the bridges of all hosts are on the same network, that no host firewall "
        + "drops bridged traffic, and that the MTU is the same everywhere")
  }

  /// The output of a script that saw this.
  package static func text(_ peers: [Record]) -> String {
    peers.map { NodeReport.line(kind, $0) }.joined() + NodeReport.end
  }
}
