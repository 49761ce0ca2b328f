package import ForgeModel
package import ForgeNodeProtocol
package import ForgePlanning
import ForgeSupport
import FoundationEssentials
import Glibc

extension BackupArchive {
  private struct Manifest: Decodable {
    var format: Int
    var version: String?
    var created: String?
    var missing: String?
  }

  /// Reads and verifies a backup archive. If `path` is a directory that `up` wrote before an
  /// upgrade, reads its archive with ZooKeeper's data. A nonempty `only` ignores damage to other
  /// data stores.
  package static func read(_ path: String, only: [BackupStore] = []) async throws(ForgeError)
    -> BackupArchive
  {
    var candidates = [path]
    if let names = try? FileManager.default.contentsOfDirectory(atPath: path) {
      let unzipped = names.filter { $0.hasSuffix(".gz") }.map { String($0.dropLast(3)) }
      candidates = Set(names).subtracting(unzipped).filter { $0.contains(/\.tar(\.gz)?$/) }
        .map { "\(path)/\($0)" }
      guard !names.contains(where: { $0.wholeMatch(of: /.*[0-9]T[0-9]+Z(\.tar(\.gz)?)?/) != nil })
      else {
        throw ForgeError(
          .configuration, "holds several backups", on: path,
          next: [.external(.changeArguments, "name one of them")])
      }
    }
    var found: BackupArchive?
    for candidate in candidates.sorted() {
      guard let size = Self.size(ofFile: candidate) else {
        throw ForgeError(
          .configuration, "not found, or not a regular file", on: candidate,
          next: [.run("backup list", to: "see the directory of the saved backups")])
      }
      let inspected: BackupArchive?
      do throws(ForgeError) {
        inspected = try await inspect(candidate, size: size, only: only)
      } catch  where candidates.count > 1 {
        throw error.addingAdvice("if another archive there holds the masters' data, name that one")
      }
      guard let archive = inspected else { continue }
      if let found {
        throw ForgeError(
          .configuration, "holds several backups", on: path,
          observed: "\(found.path.fileName) and \(candidate.fileName) both hold ZooKeeper's data",
          next: [.external(.changeArguments, "name one of them")])
      }
      found = archive
    }
    if let found { return found }
    throw ForgeError(
      .configuration, "holds no ZooKeeper data", on: path,
      next: [
        .external(
          .provideFile,
          "pass an archive as \(dcosforge: "backup") wrote it (not unpacked or repacked), or the "
            + "whole directory of an upgrade's backup")
      ])
  }

  private static func size(ofFile path: String) -> Int64? {
    var status = stat()
    guard unsafe stat(path, &status) == 0, status.st_mode & S_IFMT == S_IFREG else { return nil }
    return Int64(status.st_size)
  }

  /// Verifies one archive. Returns nil if it is intact but has no ZooKeeper data.
  private static func inspect(
    _ path: String, size: Int64, only: [BackupStore]
  ) async throws(ForgeError) -> BackupArchive? {
    let tarball = Tarball(path: path)
    let contents = try await BackupContents(of: tarball)
    let manifest = try verifyChecksums(contents, of: tarball)
    guard !contents.zooKeeper.isEmpty else { return nil }
    guard manifest != nil || !tarball.isPlain else {
      throw ForgeError(
        .configuration, "is uncompressed and has no checksums", on: path,
        next: [
          .external(
            .provideFile,
            "use the original .tar.gz, or compress it with gzip if you know it is complete")
        ])
    }
    if let absent = ZooKeeperData.directories.first(where: { !contents.has(directory: $0) }) {
      throw tarball.corrupt("\(absent) is missing")
    }
    let sum = try await blocking { () throws(ForgeError) in
      try Artifacts.digest(ofFile: path, what: "the backup")
    }
    var archive = BackupArchive(
      path: path, file: LocalArtifact(content: .file(path: path, size: size, sum: sum), sum: sum),
      clusterID: contents.text(of: "var/lib/dcos/cluster-id").trimmed,
      release: manifest?.version ?? "")
    archive.packages = contents.text(of: "packages")
    archive.unpackedSize = ByteCount(bytes: contents.size)
    archive.created = manifest?.created
    archive.lastZxid = contents.zooKeeper.lastZxid
    archive.hasUsers = contents.sums["iam.sql"] != nil
    archive.hasEtcd = contents.sums["etcd.db"] != nil
    archive.hasOverlay = contents.sums.keys.contains { $0.hasPrefix("overlay_replicated_log/") }
    archive.missing = (manifest?.missing ?? "").shortened(to: 200).printable
    archive.listings = contents.documents
    archive.uuids = contents.zooKeeper.uuids
    let verdicts: [(BackupStore, FileIntegrity)] = [
      (.zooKeeper, contents.zooKeeper.integrity),
      (.users, contents.integrity(of: "iam.sql")), (.etcd, contents.integrity(of: "etcd.db")),
      (.etcd, contents.integrity(of: "etcd-v2.json")),
    ]
    for (store, integrity) in verdicts where only.isEmpty || only.contains(store) {
      switch integrity {
      case .intact: break
      case .damaged(let why): throw tarball.corrupt("\(store.name) would not load: \(why)")
      case .unknownFormat: if archive.unverified.last != store { archive.unverified.append(store) }
      }
    }
    return archive
  }

  /// Verifies the members against SHA256SUMS, and returns the manifest. Returns nil for an archive
  /// from dcosforge at commit 52b4c04, which has neither and relies on gzip's own checksum.
  private static func verifyChecksums(
    _ contents: BackupContents, of tarball: Tarball
  ) throws(ForgeError) -> Manifest? {
    let found = contents.sums
    guard found["MANIFEST.json"] != nil || found["SHA256SUMS"] != nil else { return nil }
    guard let own = found["SHA256SUMS"],
      let manifest = ReportText.decode(Manifest.self, from: contents.text(of: "MANIFEST.json"))
    else { throw tarball.corrupt("MANIFEST.json or SHA256SUMS is missing or invalid") }
    guard manifest.format == 1 else {
      throw ForgeError(
        .configuration, "unsupported backup format \(manifest.format)", on: tarball.path,
        next: [.external(.useOtherTool, "use the version of dcosforge that wrote it")])
    }
    var listed = ["SHA256SUMS": own]
    for line in contents.text(of: "SHA256SUMS").split(separator: "\n") {
      // sha256sum starts a line with a backslash if it has escaped the name. tar's listing escapes
      // names in the same way.
      let line = line.trimmingPrefix("\\")
      listed[String(line.dropFirst(64).trimmingPrefix("  ./"))] = String(line.prefix(64))
    }
    if let name = Set(listed.keys).union(found.keys).sorted().first(where: {
      listed[$0] != found[$0]
    }) {
      throw tarball.corrupt("checksum mismatch: \(name.shortened(to: 200))")
    }
    return manifest
  }
}
