import ForgeModel
import ForgeSupport

/// The members of a backup archive, with their checksums and the integrity of its databases.
final class BackupContents {
  /// The most members in an archive. The three limits are documented in `docs/backup.md`.
  private static let memberLimit = 10_000
  private static let fileLimit = ByteCount.gibibytes(16)
  private static let totalLimit = ByteCount.gibibytes(128)

  /// The files that are kept in memory for later parsing, up to ``documentLimit`` each.
  private static let documentNames: Set = [
    "MANIFEST.json", "SHA256SUMS", "packages", "var/lib/dcos/cluster-id", "apps.json", "pods.json",
    "jobs.json", "state.json", "slaves.json", "quota.json", "weights.json", "maintenance.json",
  ]
  private static let documentLimit = 64 << 20

  private(set) var members: [String: Tarball.Member] = [:]
  /// The total size of all members, in bytes.
  private(set) var size: Int64 = 0
  /// The SHA-256 of each regular file, by name.
  private(set) var sums: [String: String] = [:]
  private(set) var documents: [String: [UInt8]] = [:]
  private(set) var zooKeeper = ZooKeeperData()
  private let etcd = EtcdSnapshot()
  private var dumps: [String: TextDump] = ["iam.sql": .sql, "etcd-v2.json": .json]
  private var hash = SHA256()

  init(of archive: Tarball) async throws(ForgeError) {
    try await archive.read({ (member) throws(ForgeError) in try add(member, of: archive) }, read)
    // Archives from dcosforge at commit 52b4c04 have no manifest, and may contain symbolic links
    // among DC/OS's settings.
    let link = members.values.filter { $0.type == "l" }.map(\.name).sorted().first { name in
      let isSetting = name.hasPrefix("opt/") || name.hasPrefix("etc/")
      return members["MANIFEST.json"] != nil || !isSetting
    }
    if let link { throw archive.corrupt("\(link.shortened(to: 200)) is a symbolic link") }
  }

  private func add(_ member: Tarball.Member, of archive: Tarball) throws(ForgeError) {
    let name = member.name.shortened(to: 200)
    guard "-dl".contains(member.type) else {
      throw archive.corrupt("\(name) is not a regular file")
    }
    guard !member.name.hasPrefix("/"), !member.name.split(separator: "/").contains("..") else {
      throw archive.corrupt("\(name) is outside the archive's directory")
    }
    let earlier = members.updateValue(member, forKey: member.name)
    guard earlier == nil else { throw archive.corrupt("\(name) is in it twice") }
    size += min(member.size, Self.totalLimit.bytes)
    guard
      members.count > Self.memberLimit || member.size > Self.fileLimit.bytes
        || size > Self.totalLimit.bytes
    else { return }
    throw ForgeError(
      .configuration, "exceeds the limits of a backup", on: archive.path,
      observed: "member \(members.count), \(name), has \(ByteCount(bytes: member.size).rounded)",
      note: "a backup has at most \(Self.memberLimit) members, \(Self.fileLimit.rounded) in one, "
        + "and \(Self.totalLimit.rounded) in all; nothing was changed", disposition: .final)
  }

  private func read(_ file: Tarball.Member, _ piece: ArraySlice<UInt8>, isLast: Bool) {
    hash.update(piece.span)
    if let part = ZooKeeperData.File(file.name) {
      zooKeeper.read(piece, of: part, isLast: isLast)
    } else if file.name == "etcd.db" {
      etcd.read(piece)
    } else if Self.documentNames.contains(file.name), file.size <= Self.documentLimit {
      documents[file.name, default: []] += piece
    }
    dumps[file.name]?.read(piece)
    guard isLast else { return }
    sums[file.name] = SHA256Sum(hash).description
    hash = SHA256()
  }

  /// Returns the integrity of an optional etcd or IAM database. A missing one counts as intact.
  func integrity(of name: String) -> FileIntegrity {
    sums[name] == nil ? .intact : dumps[name]?.integrity(as: name) ?? etcd.integrity
  }

  func text(of name: String) -> String { String(decoding: documents[name] ?? [], as: UTF8.self) }

  func has(directory: String) -> Bool {
    members[directory]?.type == "d" || members.keys.contains { $0.hasPrefix(directory + "/") }
  }
}
