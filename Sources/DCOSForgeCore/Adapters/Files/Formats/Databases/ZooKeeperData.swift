import ForgeSupport

/// A validator that reads ZooKeeper's data files as a starting server would. The rules follow
/// `FileTxnSnapLog.restore` and `QuorumPeer.loadDataBase` of apache/zookeeper.
package struct ZooKeeperData {
  /// The directories of ZooKeeper's files in a backup.
  package static let directories = ["snapshot", "transactions"].map {
    "var/lib/dcos/exhibitor/zookeeper/\($0)/version-2"
  }

  package enum File: Hashable {
    case snapshot(UInt64), log(UInt64), epoch(String)

    /// Classifies a path in a backup, and returns nil if ZooKeeper would not read that file.
    package init?(_ path: String) {
      func zxid(after prefix: String) -> UInt64? {
        path.hasPrefix(prefix) ? UInt64(path.dropFirst(prefix.count), radix: 16) : nil
      }
      if let zxid = zxid(after: directories[0] + "/snapshot.") {
        self = .snapshot(zxid)
      } else if let zxid = zxid(after: directories[1] + "/log.") {
        self = .log(zxid)
      } else if let name = epochFiles.first(where: { path == "\(directories[0])/\($0)" }) {
        self = .epoch(name)
      } else {
        return nil
      }
    }
  }

  private static let epochFiles = ["currentEpoch", "acceptedEpoch"]

  private var snapshots: [UInt64: ZooKeeperSnapshot] = [:]
  private var logs: [UInt64: ZooKeeperLog] = [:]
  private var epochs: [String: [UInt8]] = [:]

  package init() {}

  package var isEmpty: Bool { snapshots.isEmpty && logs.isEmpty }

  /// Consumes the next chunk of a file. An empty file must be passed as one empty chunk.
  package mutating func read(_ piece: ArraySlice<UInt8>, of file: File, isLast: Bool) {
    switch file {
    case .snapshot(let zxid):
      snapshots[zxid, default: ZooKeeperSnapshot()].read(piece, isLast: isLast)
    case .log(let zxid): logs[zxid, default: ZooKeeperLog()].read(piece, isLast: isLast)
    case .epoch(let name): epochs[name] = Array((epochs[name, default: []] + piece).prefix(32))
    }
  }

  package var integrity: FileIntegrity {
    guard
      snapshots.values.contains(where: { $0.hasMagic || $0.head.isBlank })
        || logs.values.contains(where: { $0.hasMagic || $0.head.isBlank })
    else { return .unknownFormat }
    guard let fault else { return .intact }
    if !snapshots.isEmpty, snapshots.values.allSatisfy(\.hasUnknownLayout) { return .unknownFormat }
    let corruptSnapshot = snapshots.filter { !$0.value.isIntact && $0.key >= start ?? 0 }.keys.max()
    return .damaged(
      corruptSnapshot.map { "snapshot.\(Self.hex($0)) is truncated or corrupt, and \(fault)" }
        ?? fault)
  }

  /// The zxid of the last transaction that a server would load, provided that the data are intact.
  package var lastZxid: UInt64 {
    logs.values.flatMap(\.runs).map(\.upperBound).reduce(start ?? 0, max)
  }

  /// The zxid of the snapshot that ZooKeeper would load. It can be nil for valid data, because
  /// ZooKeeper 3.4 may not have taken a snapshot yet.
  private var start: UInt64? { snapshots.filter(\.value.isIntact).keys.max() }

  /// The UUIDs in the znodes that a server would have once it has loaded the data.
  package var uuids: Set<String> {
    let start = start
    var znodes = start.flatMap { snapshots[$0] }?.tree.uuids ?? [:]
    for (_, log) in logs.sorted(by: { $0.key < $1.key }) {
      for (path, write) in log.lastWrites where write.zxid > start ?? 0 {
        znodes[path] = write.uuids
      }
    }
    return Set(znodes.values.joined())
  }

  private var fault: String? {
    let start = start
    if start == nil, snapshots.values.contains(where: \.isSealed) { return "no other one loads" }
    let names = logs.keys.sorted()
    let first = names.last { $0 <= start ?? 0 } ?? 0
    var last = start ?? 0
    for name in names where name >= first {
      guard let log = logs[name], log.hasHeader else {
        return "log.\(Self.hex(name)) has no header"
      }
      // A power loss can leave garbage at the end of a log. In any log but the newest, that matters
      // only if transactions turn out to be missing.
      if log.hasChecksumMismatch || log.hasUnreadData && name == names.last {
        return "log.\(Self.hex(name)) has a checksum mismatch"
      }
      if log.hasInvalidTransaction { return "log.\(Self.hex(name)) has an invalid transaction" }
      for run in log.runs where run.upperBound > last {
        // The upper 32 bits of a zxid are the epoch, and the lower 32 bits count from 1 in each
        // epoch.
        let epoch = run.lowerBound >> 32
        let count = run.lowerBound & 0xFFFF_FFFF
        let beginsEpoch =
          count == 1 && epoch > last >> 32 && (start != nil || last > 0 || snapshots.isEmpty)
        guard run.lowerBound <= last + 1 || beginsEpoch else {
          return "the transactions between 0x\(Self.hex(last)) and 0x\(Self.hex(run.lowerBound)) "
            + "are missing"
        }
        last = run.upperBound
      }
    }
    guard start != nil || last > 0 else { return "there is no transaction" }
    var least = last >> 32
    for name in Self.epochFiles {
      guard let bytes = epochs[name] else { continue }
      guard let epoch = UInt64(String(decoding: bytes, as: UTF8.self).trimmed),
        epoch >= least
      else { return "\(name) is invalid, or older than the data" }
      least = epoch
    }
    return nil
  }

  private static func hex(_ zxid: UInt64) -> String { String(zxid, radix: 16) }
}
