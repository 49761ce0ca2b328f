package import ForgeModel
import ForgeSupport

/// A check that the nodes respond, even to packets as large as those of DC/OS's overlay network.
package struct ReachRequest: NodeTask {
  package typealias Report = ReachReport
  package static let name = "reach-peers"
  package var action: String { "pinging the other nodes" }

  package let peers: [IPv4Address]

  package init(_ peers: [IPv4Address]) { self.peers = peers }

  package var variables: ScriptVariables {
    ["peers": peers, "large": ReachReport.largePingPayload]
  }
}

package struct ReachReport: TaskReport {
  package struct Record: Codable, Hashable, Sendable {
    package var address: String
    package var small: Bool
    package var large: Bool
    /// The MAC address that replied, or empty if the peer is behind a router.
    package var hardware: String

    package init(address: String, small: Bool, large: Bool, hardware: String) {
      self.address = address
      self.small = small
      self.large = large
      self.hardware = hardware
    }
  }

  /// The largest IP packet of DC/OS's overlay network: its MTU of 1420 bytes (`dcos_overlay_mtu` in
  /// gen/calc.py) plus 50 bytes for VXLAN.
  package static let largePacket = 1470
  /// The payload that yields ``largePacket`` with 20 bytes of IP and 8 bytes of ICMP header.
  static let largePingPayload = largePacket - 28

  private static let kind = "peer"

  package let peers: [Record]

  package init(_ report: NodeReport, on node: NodeName) throws(ForgeError) {
    peers = report.records(Self.kind)
  }

  /// Returns an error if DC/OS could not reach a peer. Those in `mayBeOff` need not respond.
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
      next: [
        .external(
          .fixNode,
          "check that the bridges of all hosts are on the same network, that no host firewall "
            + "drops bridged traffic, and that the MTU is the same everywhere")
      ])
  }

  package static func text(_ peers: [Record]) -> String {
    peers.map { NodeReport.line(kind, $0) }.joined() + NodeReport.end
  }
}
