import Glibc
import ForgeKeys
package import ForgeModel
import ForgeNodeProtocol
package import ForgePlanning
import ForgeSupport
import FoundationEssentials
import Subprocess
import SystemPackage

extension BackupArchive {
  private struct Manifest: Decodable {
    var format: Int
    var version: String?
    var created: String?
  }

  private static let zooKeeper = "var/lib/dcos/exhibitor/zookeeper/"

  /// What `tar` runs for each file: prints checksum, size and name, and keeps the few files that
  /// are parsed.
  ///
  /// Nothing else is written, whatever the archive holds.
  private static let inspection = """
    name=${TAR_FILENAME#./} copy=/dev/null
    case $name in
      MANIFEST.json | SHA256SUMS | apps.json | pods.json | jobs.json | packages | \\
        var/lib/dcos/cluster-id) [ "$TAR_SIZE" -gt 67108864 ] || copy=${name##*/} ;;
    esac
    sum=$(tee "$copy" | sha256sum) && printf '%s %s %s\\n' "${sum%% *}" "$TAR_SIZE" "$name"
    """

  /// Verifies an archive, or the one with ZooKeeper's data in a directory that `up` wrote before
  /// an upgrade.
  ///
  /// Throws category `configuration` if it is corrupt, or no backup.
  package static func read(_ path: String) async throws(ForgeError) -> BackupArchive {
    var candidates = [path]
    if let names = try? FileManager.default.contentsOfDirectory(atPath: path) {
      candidates = names.filter { $0.hasSuffix(".tar.gz") }.map { "\(path)/\($0)" }
      guard !names.contains(where: { $0.wholeMatch(of: /.*[0-9]T[0-9]+Z(\.tar\.gz)?/) != nil })
      else {
        throw ForgeError(
          .configuration, "holds several backups", on: path, advice: "name one of them")
      }
    }
    var found: BackupArchive?
    for candidate in candidates.sorted() {
      guard let size = Self.size(ofFile: candidate) else {
        throw ForgeError(.configuration, "not found, or not a regular file", on: candidate)
      }
      guard let archive = try await inspect(candidate, size: size) else { continue }
      if let found {
        throw ForgeError(
          .configuration, "holds several backups", on: path,
          observed: "\(found.path.fileName) and \(candidate.fileName) both hold ZooKeeper's data",
          advice: "name one of them")
      }
      found = archive
    }
    if let found { return found }
    throw ForgeError(
      .configuration, "holds no ZooKeeper data", on: path,
      advice: "pass an archive of `dcosforge backup`, or the whole directory of an upgrade's backup"
    )
  }

  private static func size(ofFile path: String) -> Int64? {
    var status = stat()
    guard unsafe stat(path, &status) == 0, status.st_mode & S_IFMT == S_IFREG else { return nil }
    return Int64(status.st_size)
  }

  /// Nil for an intact archive without ZooKeeper's data.
  private static func inspect(
    _ path: String, size: Int64
  ) async throws(ForgeError) -> BackupArchive? {
    let directory = FileManager.default.temporaryDirectory.path + "/dcosforge-backup-\(UUID())"
    try PrivateFile.makeFolder(directory)
    defer { try? FileManager.default.removeItem(atPath: directory) }
    func kept(_ name: String) -> Data? {
      FileManager.default.contents(atPath: "\(directory)/\(name)")
    }
    let absolute = FilePath(FileManager.default.currentDirectoryPath).pushing(FilePath(path)).string
    let listing = try await run(
      "tar", ["-xzf", absolute, "--to-command=\(inspection)"], in: directory, path)
    var (sums, unpacked) = ([String: String](), Int64(0))
    for line in listing.split(separator: "\n") {
      let words = line.split(separator: " ", maxSplits: 2)
      guard words.count == 3, let size = NodeNumbers.Size.read(words[1]) else { continue }
      sums[String(words[2])] = String(words[0])
      unpacked = min(unpacked + size, .max / 4)
    }
    let manifest = try verify(sums, manifest: kept("MANIFEST.json"), kept("SHA256SUMS"), path)
    guard sums.keys.contains(where: { $0.hasPrefix(zooKeeper) && $0.contains("/version-2/") })
    else { return nil }
    let whole = try await run("sha256sum", ["--zero", "--", absolute], in: directory, path)
    guard let sum = SHA256Sum(whole.prefix(64)) else { throw corrupt(path, whole) }
    var archive = BackupArchive(
      path: path, file: LocalArtifact(content: .file(path: path, size: size, sum: sum), sum: sum),
      clusterID: ReportText.trimmed(String(decoding: kept("cluster-id") ?? Data(), as: UTF8.self)),
      release: manifest?.version ?? "")
    archive.packages = String(decoding: kept("packages") ?? Data(), as: UTF8.self)
    (archive.unpackedSize, archive.created) = (ByteCount(bytes: unpacked), manifest?.created)
    (archive.hasUsers, archive.hasEtcd) = (sums["iam.sql"] != nil, sums["etcd.db"] != nil)
    archive.workloads = Workloads(
      apps: kept("apps.json").map(Array.init), pods: kept("pods.json").map(Array.init), groups: nil,
      jobs: kept("jobs.json").map(Array.init))
    return archive
  }

  /// An archive of 52b4c04 has neither file; gzip's own checksum covers it.
  private static func verify(
    _ found: [String: String], manifest: Data?, _ checksums: Data?, _ path: String
  ) throws(ForgeError) -> Manifest? {
    guard manifest != nil || checksums != nil else { return nil }
    guard let checksums,
      let manifest = try? ForeignJSON.decode(Manifest.self, from: manifest ?? Data())
    else { throw corrupt(path, "MANIFEST.json or SHA256SUMS is missing or invalid") }
    guard manifest.format == 1 else {
      throw ForgeError(
        .configuration, "unsupported backup format \(manifest.format)", on: path,
        advice: "use the version of dcosforge that wrote it")
    }
    var listed = ["SHA256SUMS": found["SHA256SUMS"] ?? ""]
    for line in String(decoding: checksums, as: UTF8.self).split(separator: "\n") {
      listed[String(line.dropFirst(64).trimmingPrefix("  ./"))] = String(line.prefix(64))
    }
    if let name = Set(listed.keys).union(found.keys).sorted().first(where: {
      listed[$0] != found[$0]
    }) {
      throw corrupt(path, "checksum mismatch: \(name.shortened(to: 200))")
    }
    return manifest
  }

  private static func run(
    _ program: String, _ words: [String], in directory: String, _ path: String
  ) async throws(ForgeError) -> String {
    let complaint: String
    do {
      let result = try await Subprocess.run(
        .name(program), arguments: Arguments(words), workingDirectory: FilePath(directory),
        output: .string(limit: 16 << 20), error: .string(limit: 1 << 20))
      if result.terminationStatus.isSuccess { return result.standardOutput }
      complaint = result.standardError
    } catch {
      throw ForgeError(
        .configuration, "cannot be verified", on: path, observed: "\(error)",
        advice: "GNU tar, gzip and sha256sum must be installed")
    }
    throw corrupt(path, ReportText.tail(complaint, lines: 3))
  }

  private static func corrupt(_ path: String, _ observed: String) -> ForgeError {
    ForgeError(
      .configuration, "the backup is truncated or corrupt", on: path, observed: observed,
      advice: "use another copy or an earlier backup; nothing was changed", disposition: .final)
  }
}
