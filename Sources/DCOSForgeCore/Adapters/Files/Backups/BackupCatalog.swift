import ForgeKeys
package import ForgeModel
package import ForgePlanning
internal import FoundationEssentials
internal import Glibc
internal import SystemPackage

/// The backups in a state directory, and those that `backup` has written elsewhere.
///
/// Reading an archive takes seconds, so each has a record. Records are separate files, because
/// `backup list` adds them without holding the cluster's lock.
package struct BackupCatalog: Sendable {
  private struct Record: Codable {
    var backup: StoredBackup
    /// The file's modification time when it was read.
    var modified: Date
  }

  private static let timeStyle = Date.ISO8601FormatStyle(timeSeparator: .omitted)
  private static let suffix = ".tar.gz"

  private let directory: String
  private let records: String
  private let lastGoodPath: String

  package init(_ state: StateDirectory) {
    directory = state.backupsPath
    records = state.path + "/backup-records"
    lastGoodPath = state.path + "/last-backup" + (state.cluster == 1 ? "" : "-\(state.cluster)")
  }

  /// When the last good backup began, in Unix milliseconds. Its archive may have been moved since.
  package var lastGoodTime: Int64? {
    (try? PrivateFile.read(lastGoodPath)).flatMap { Int64(String(decoding: $0, as: UTF8.self)) }
  }

  /// Returns the path for a scheduled archive, and creates its directory.
  package func newPath(at time: Int64) throws(ForgeError) -> String {
    try PrivateFile.makeDirectory(directory)
    try LocalFile.flushEntry(of: directory)
    let name = Date(timeIntervalSince1970: Double(time) / 1000).formatted(Self.timeStyle)
    return "\(directory)/\(name)\(Self.suffix)"
  }

  /// Records a new archive. A failure to do so is a warning, because the backup itself is saved.
  package func add(_ archive: BackupArchive, as kind: StoredBackup.Kind, at time: Int64)
    -> StoredBackup
  {
    let backup = StoredBackup(
      path: Self.resolved(archive.path), kind: kind, time: time, bytes: archive.file.content.count,
      contents: .init(archive))
    do {
      try save(
        Record(backup: backup, modified: Self.stamp(of: backup.path)?.modified ?? .distantPast))
      if backup.contents?.isGood == true { try PrivateFile.write("\(time)".utf8, to: lastGoodPath) }
    } catch {
      LocalFile.warn("the backup is saved, but cannot be recorded: \(error)")
    }
    return backup
  }

  /// Returns the backups that exist, oldest first. One that is new or has changed is read.
  package func list(progress: (String) -> Void = { _ in }) async throws(ForgeError)
    -> [StoredBackup]
  {
    await read(try known().values, progress: progress)
  }

  /// Deletes the archives that `new` supersedes, and returns their paths.
  package func prune(
    after new: StoredBackup, keeping count: Int, progress: (String) -> Void = { _ in }
  ) async throws(ForgeError) -> [String] {
    // Other kinds are not even looked at, because they may be on a share that does not respond.
    let scheduled = try known().values.filter { $0.backup.kind == .scheduled }
    var deleted: [String] = []
    let all = await read(scheduled, progress: progress)
    for warning in all.compactMap({ $0.futureWarning(at: new.time) }) { LocalFile.warn(warning) }
    for old in new.superseded(among: all, keeping: count) {
      guard unsafe unlink(old.path) == 0 else {
        LocalFile.warn("\(old.path) cannot be deleted: \(Errno(rawValue: errno))")
        continue
      }
      unsafe unlink(recordPath(old.path))
      deleted.append(old.path)
    }
    return deleted
  }

  /// Removes the partial archives of killed runs, including those of upgrades.
  package func removeLeftovers() {
    let automatic = ((try? known()) ?? [:]).filter { $0.value.backup.kind == .automatic }.keys
    for path in [directory] + automatic { AtomicFile.removeLeftovers(in: path) }
  }

  /// Returns a record for each path that may hold a backup.
  private func known() throws(ForgeError) -> [String: Record] {
    var known: [String: Record] = [:]
    let directory = URL(filePath: directory).resolvingSymlinksInPath().path
    for name in try Self.names(in: directory) {
      let isArchive = name.hasSuffix(Self.suffix)
      let stem = String(name.dropLast(isArchive ? Self.suffix.count : 0))
      let path = "\(directory)/\(name)"
      let taken = (try? Self.timeStyle.parse(stem)).flatMap {
        $0.formatted(Self.timeStyle) == stem ? $0 : nil
      }
      guard let date = taken ?? (isArchive ? Self.stamp(of: path)?.modified : nil) else { continue }
      let backup = StoredBackup(
        path: path, kind: taken == nil ? .named : isArchive ? .scheduled : .automatic,
        time: Int64(date.timeIntervalSince1970) * 1000, bytes: 0)
      known[backup.path] = Record(backup: backup, modified: .distantPast)
    }
    for name in try Self.names(in: records) {
      guard let bytes = try? PrivateFile.read("\(records)/\(name)"),
        let record = try? JSONDecoder().decode(Record.self, from: Data(bytes)),
        // The copy of a state directory has records of the original's archives.
        record.backup.kind == .named || known[record.backup.path] != nil
      else { continue }
      known[record.backup.path] = record
    }
    return known
  }

  private func read(_ known: some Sequence<Record>, progress: (String) -> Void) async
    -> [StoredBackup]
  {
    var backups: [StoredBackup] = []
    for record in known {
      var backup = record.backup
      guard let (bytes, modified) = Self.stamp(of: backup.path) else { continue }
      if bytes != backup.bytes || modified != record.modified {
        progress("Reading \(backup.path) …")
        backup.bytes = bytes
        backup.contents = (try? await BackupArchive.read(backup.path)).map { .init($0) }
        if backup.contents != nil { try? save(Record(backup: backup, modified: modified)) }
      }
      backups.append(backup)
    }
    return backups.sorted { ($0.time, $0.path) < ($1.time, $1.path) }
  }

  private func save(_ record: Record) throws {
    try PrivateFile.makeDirectory(records)
    try PrivateFile.write(JSONEncoder().encode(record), to: recordPath(record.backup.path))
  }

  private func recordPath(_ path: String) -> String {
    "\(records)/\(SHA256Sum(hashing: Array(path.utf8))).json"
  }

  /// Returns the size and time of a file, or of a directory's files. A symbolic link has none.
  private static func stamp(of path: String) -> (bytes: Int64, modified: Date)? {
    guard let attributes = try? FileManager.default.attributesOfItem(atPath: path),
      let type = attributes[.type] as? FileAttributeType,
      let modified = attributes[.modificationDate] as? Date
    else { return nil }
    if type == .typeRegular { return (Int64(attributes[.size] as? UInt64 ?? 0), modified) }
    guard type == .typeDirectory else { return nil }
    let files = ((try? names(in: path)) ?? []).compactMap { stamp(of: "\(path)/\($0)") }
    return (files.map(\.bytes).reduce(0, +), files.map(\.modified).reduce(modified, max))
  }

  private static func resolved(_ path: String) -> String {
    URL(filePath: path).absoluteURL.resolvingSymlinksInPath().path
  }

  private static func names(in path: String) throws(ForgeError) -> [String] {
    guard FileManager.default.fileExists(atPath: path) else { return [] }
    guard let names = try? FileManager.default.contentsOfDirectory(atPath: path) else {
      throw ForgeError(
        .configuration, "not a readable directory", on: path,
        next: [.external(.provideFile, "check its owner and permissions")])
    }
    return names
  }
}
