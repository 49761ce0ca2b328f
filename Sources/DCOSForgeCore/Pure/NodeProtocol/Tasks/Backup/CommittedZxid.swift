/// The last transaction that a ZooKeeper ensemble has committed, which a backup must contain.
package struct CommittedZxid: Hashable, Sendable {
  private let zxid: UInt64

  /// Takes the highest zxid that `srvr` reports, because a follower may lag behind the leader.
  ///
  /// A zxid whose lower 32 bits are 0 marks the start of an epoch, and is no transaction. A new
  /// leader reports it until the first write (`Leader.startZkServer` of apache/zookeeper), and so
  /// does a follower that got the leader's snapshot, which it saves under that number. Such a mark
  /// counts only if every server has reached it.
  package init(_ responses: some Sequence<ZooKeeperResponse>) {
    let reported = responses.compactMap { response -> UInt64? in
      guard case .serving(_, let text) = response else { return nil }
      return UInt64(text.trimmingPrefix("0x"), radix: 16)
    }
    zxid = reported.filter { $0 & 0xFFFF_FFFF != 0 }.reduce(reported.min() ?? 0, max)
  }

  /// Returns what data that end with the transaction `last` lack, or nil if they are complete.
  package func shortfall(ofDataEndingAt last: UInt64) -> String? {
    guard last < zxid else { return nil }
    return "ZooKeeper's files end at transaction 0x\(String(last, radix: 16)), "
      + "but it had committed 0x\(String(zxid, radix: 16))"
  }
}
