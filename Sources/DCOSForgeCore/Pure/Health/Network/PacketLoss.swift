import ForgeDCOS
import ForgeModel
import ForgeNodeProtocol

/// The detection of packet loss from the pings that masters send to each other.
enum PacketLoss {
  /// The number of lost pings, of about fifty, that is a failure. Even a good network loses some.
  private static let lostPingThreshold = 5

  /// Fails the `firewall` check of the master that loses packets to the most peers, because both
  /// ends of a lossy link see the loss. A firewall check that has already failed is more specific,
  /// and remains the cause.
  static func annotate(_ nodes: inout [NodeHealth], _ observations: [NodeName: NodeObservation]) {
    let masters = nodes.indices.prefix { nodes[$0].role == .master }
    let seen = masters.map { (index: $0, losses: losses(observations[nodes[$0].node])) }
    guard let (index, losses) = seen.max(by: { $0.losses.count < $1.losses.count }),
      !losses.isEmpty, !masters.contains(where: { nodes[$0][.firewall]?.state == .fail }),
      !masters.contains(where: { limitsPings(observations[nodes[$0].node]) }),
      let part = nodes[index].components.firstIndex(where: { $0.component == .firewall })
    else { return }
    let evidence = losses.prefix(4).joined(separator: "; ")
    nodes[index].components[part] = ComponentHealth(.firewall, .fail(evidence, .lossyLink))
  }

  /// Returns whether iptables rate-limits ICMP, which drops pings without affecting DC/OS.
  private static func limitsPings(_ seen: NodeObservation?) -> Bool {
    guard let filter = try? seen?.reading.get().filter else { return false }
    return ReportText.lines(filter.text).contains {
      $0.contains("-p icmp") && $0.contains("limit")
    }
  }

  /// Describes the ping loss to each peer. Only gaps between replies count, because a slow peer's
  /// last replies may still be in transit.
  private static func losses(_ seen: NodeObservation?) -> [String] {
    guard case .success(let reading)? = seen?.reading else { return [] }
    let replies = Dictionary(grouping: Set(reading.echoes), by: \.peer)
    return replies.sorted { $0.key < $1.key }.compactMap { peer, echoes in
      let numbers = echoes.map { Int($0.number) }.sorted()
      let sent = numbers[numbers.count - 1] - numbers[0] + 1
      let lost = sent - numbers.count
      return lost < lostPingThreshold ? nil : "\(lost) of \(sent) pings to \(peer) were lost"
    }
  }
}
