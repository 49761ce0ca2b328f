import ForgeDCOS
import ForgeKeys
package import ForgeModel
import ForgeNodeProtocol
package import ForgePlanning
internal import ForgeSupport
internal import FoundationEssentials
internal import Glibc
internal import SystemPackage

/// Finds the contents that a run sends: local files as they are, remote ones downloaded once; each
/// compared with the checksum that the cluster file gives.
package struct Artifacts: Sendable {
  private let cache: String
  private let isReadOnly: Bool
  private let progress: @Sendable (String, Int64, Int64) -> Void

  /// `cache` is for checksums and downloaded images; installers go to `downloads` beside it.
  ///
  /// With `isReadOnly`, no file is created, moved or removed, so only what is at hand is fetched.
  /// `progress` gets what is going on, the bytes that are there, and all bytes (0: not known).
  package init(
    cache: String, isReadOnly: Bool = false,
    progress: @escaping @Sendable (String, Int64, Int64) -> Void = { _, _, _ in }
  ) {
    self.isReadOnly = isReadOnly
    self.cache = cache
    self.progress = progress
  }

  /// What a checksum was computed of: any change of the file makes another record.
  ///
  /// A program can set back the time of the last modification, but not that of the last change.
  private struct Stamp: Codable, Hashable {
    var path: String
    var device: UInt64
    var inode: UInt64
    var size: Int64
    /// Nanoseconds since 1970.
    var modified: Int64
    /// Nanoseconds since 1970.
    var changed: Int64
    var sum = ""

    init(_ path: String, _ status: stat) {
      self.path = path
      device = UInt64(status.st_dev)
      inode = UInt64(status.st_ino)
      size = Int64(status.st_size)
      modified = Self.nanoseconds(status.st_mtim)
      changed = Self.nanoseconds(status.st_ctim)
    }

    private static func nanoseconds(_ time: timespec) -> Int64 {
      Int64(time.tv_sec) &* 1_000_000_000 &+ Int64(time.tv_nsec)
    }
  }

  /// Brings one content to this machine, inspects it and proves its checksum.
  ///
  /// Throws category `configuration`.
  package func fetch(
    _ source: ArtifactSource, as artifact: Artifact
  ) async throws(ForgeError) -> LocalArtifact {
    let written = source
    let source = Self.effective(source)
    let path = source.isRemote ? downloadPath(source, artifact) : Self.localPath(source)
    if source.isRemote, !isReadOnly {
      try await download(source, artifact, to: path, advice: Self.advice(for: written, artifact))
    }
    do throws(ForgeError) {
      var local = try await blocking { () throws(ForgeError) in
        try prove(source, at: path, artifact)
      }
      if artifact == .nginxArchive, local.damage == nil {
        let archive = await DockerArchive(
          path, cache: "\(cache)/images-\(local.sum).json", isReadOnly: !mayKeepResults)
        local.tags = archive.tags
        local.damage = archive.fault(artifact.name, on: source.place)
      }
      // With the right checksum, another download would bring the same.
      if source.isRemote, source.sha256 == nil, let damage = local.damage { throw damage }
      return local
    } catch {
      // The next run downloads it again.
      if source.isRemote, !isReadOnly { try? FileManager.default.removeItem(atPath: path) }
      throw error
    }
  }

  private func prove(
    _ source: ArtifactSource, at path: String, _ artifact: Artifact
  ) throws(ForgeError) -> LocalArtifact {
    let local = try inspect(path, source, artifact)
    if let wanted = source.sha256, wanted != local.sum {
      throw ForgeError(
        .configuration, "\(artifact.name) has a checksum mismatch",
        on: source.place, observed: "expected \(wanted), found \(local.sum)",
        next: [
          .external(.provideFile, "provide the right file"),
          .edit("check where this one came from, and set \(artifact.checksumKey)"),
        ],
        disposition: .final, code: .imageChecksum)
    }
    return local
  }

  /// The path of a source that is not remote.
  package static func localPath(_ source: ArtifactSource) -> String {
    // RFC 8089: localhost is this machine, and %20 a blank.
    source.location.hasPrefix("file://")
      ? URL(string: source.location)?.path ?? source.location : source.location
  }

  // MARK: checksums

  private var stateDirectory: DirectoryInfo {
    DirectoryInfo(path: FilePath(cache).removingLastComponent().string)
  }

  /// Saving time is no reason to create a state directory, or to write into another user's.
  private var mayKeepResults: Bool { !isReadOnly && stateDirectory.isOwn }

  private var recordPath: String { cache + "/checksums.json" }

  private func inspect(
    _ path: String, _ source: ArtifactSource, _ artifact: Artifact
  ) throws(ForgeError) -> LocalArtifact {
    let what = artifact.name
    let file: FileDescriptor
    var status = stat()
    do {
      // Without `nonBlocking` a FIFO would let the run wait.
      file = try FileDescriptor.open(
        FilePath(path), .readOnly, options: [.nonBlocking, .closeOnExec])
    } catch {
      let advice = NearFile.advice(
        for: path,
        else: "copy it to that path, or set its path or URL in \(artifact.key)" + artifact.recovery)
      throw ForgeError(
        .configuration, "\(what) was not found", on: path, observed: "\(error)",
        next: [.external(.provideFile, advice)])
    }
    defer { try? file.close() }
    guard unsafe fstat(file.rawValue, &status) == 0, status.st_mode & S_IFMT == S_IFREG else {
      throw ForgeError(.configuration, "\(what) is not a regular file", on: path)
    }
    let head = try Self.head(of: file, path, what: what)
    let form = FileFormat(head: head)
    guard artifact.accepts(form) else {
      throw ForgeError(
        .configuration, "\(what) is \(form.rawValue)", on: source.place,
        observed: "expected \(artifact.wanted)",
        next: [.external(.provideFile, form.advice(for: artifact, from: source))])
    }
    let stamp = Stamp(path, status)
    let sum = try checksum(file, stamp, what: what)
    var local = LocalArtifact(content: .file(path: path, size: stamp.size, sum: sum), sum: sum)
    local.virtualSize = artifact == .image ? FileFormat.virtualSize(ofImage: head) : nil
    local.recoveredVersion = RecoveredInstaller.version(ofFile: head)
    if artifact == .installer, let header = InstallerHeader(head) {
      local.publishedVersion = header.version
      local.isEnterprise = header.isEnterprise
    }
    let structure = FileStructure(file: file, size: UInt64(stamp.size), head: head)
    local.damage = structure.damage?.error(what, on: source.place)
    return local
  }

  private func checksum(
    _ file: FileDescriptor, _ stamp: Stamp, what: String
  ) throws(ForgeError) -> SHA256Sum {
    var stamp = stamp
    let path = stamp.path
    var known = (try? JSONDecoder().decode([Stamp].self, from: readCache())) ?? []
    for record in known {
      stamp.sum = record.sum
      if stamp == record, let sum = SHA256Sum(record.sum) { return sum }
    }
    let sum = try Self.digest(file, path, what: what)
    stamp.sum = sum.description
    known.removeAll { $0.path == path }
    known.append(stamp)
    // Only saves time: without it the checksum is computed again.
    if mayKeepResults, let json = try? JSONEncoder().encode(known),
      (try? PrivateFile.makeDirectory(cache)) != nil
    {
      try? PrivateFile.write(json, to: recordPath)
    }
    return sum
  }

  private func readCache() throws -> Data { Data(try PrivateFile.read(recordPath) ?? []) }

  static func head(
    of file: FileDescriptor, _ path: String, what: String
  ) throws(ForgeError) -> [UInt8] {
    do {
      var head = [UInt8](repeating: 0, count: FileFormat.headLength)
      let count = try unsafe head.withUnsafeMutableBytes {
        try unsafe file.read(fromAbsoluteOffset: 0, into: $0)
      }
      return Array(head.prefix(count))
    } catch {
      throw unreadable(path, what: what, error)
    }
  }

  private static func unreadable(
    _ path: String, what: String, _ error: any Error
  ) -> ForgeError {
    ForgeError(.configuration, "\(what) cannot be read", on: path, observed: "\(error)")
  }

  static func digest(ofFile path: String, what: String) throws(ForgeError) -> SHA256Sum {
    let file: FileDescriptor
    do {
      file = try FileDescriptor.open(FilePath(path), .readOnly, options: .closeOnExec)
    } catch {
      throw unreadable(path, what: what, error)
    }
    defer { try? file.close() }
    return try digest(file, path, what: what)
  }

  private static func digest(
    _ file: FileDescriptor, _ path: String, what: String
  ) throws(ForgeError) -> SHA256Sum {
    do {
      var hash = SHA256()
      var buffer = [UInt8](repeating: 0, count: 1 << 20)
      while true {
        let count = try unsafe buffer.withUnsafeMutableBytes { try unsafe file.read(into: $0) }
        if count == 0 { break }
        hash.update(buffer.span.extracting(first: count))
      }
      return SHA256Sum(hash)
    } catch {
      throw unreadable(path, what: what, error)
    }
  }

  // MARK: downloads

  /// The source itself, or its fallback while it has no file.
  package static func effective(_ source: ArtifactSource) -> ArtifactSource {
    guard let url = source.fallbackURL, !source.isRemote,
      (try? FileManager.default.attributesOfItem(atPath: localPath(source))) == nil
    else { return source }
    return ArtifactSource(url, sha256: source.sha256 ?? source.fallbackSHA256)
  }

  /// Whether ``fetch(_:as:)`` would find the content on this machine.
  package func isAtHand(_ source: ArtifactSource) -> Bool {
    let source = Self.effective(source)
    moveInstallers()
    return !source.isRemote || downloaded(source) != nil
  }

  /// Whether only a download can show that a URL has another file than the cluster.
  ///
  /// The vendor has one installer for each version.
  package static func isUnpinned(_ source: ArtifactSource) -> Bool {
    let remote = effective(source)
    return remote.sha256 == nil
      && (source.isRemote || URLAuthority(of: remote.location).host != PublishedInstaller.host)
  }

  package static func notDownloaded(_ source: ArtifactSource, _ artifact: Artifact) -> ForgeError {
    ForgeError(
      .configuration, "\(artifact.name) was not \(source.isRemote ? "downloaded" : "found")",
      on: source.place, next: [.run("plan", to: "download it")])
  }

  /// Unlike an image, an installer has no copy in the pool, and its server may be gone.
  private var downloads: String {
    FilePath(cache).removingLastComponent().appending("downloads").string
  }

  /// Releases up to 0.1.0 kept installers in the cache; one that cannot be moved is used there.
  private func moveInstallers() {
    guard mayKeepResults else { return }
    let names = (try? FileManager.default.contentsOfDirectory(atPath: cache)) ?? []
    for name in names where name.allSatisfy(\.isHexDigit) {
      let path = "\(cache)/\(name)"
      guard
        let file = try? FileDescriptor.open(
          FilePath(path), .readOnly, options: [.nonBlocking, .closeOnExec, .noFollow])
      else { continue }
      defer { try? file.close() }
      guard let head = try? Self.head(of: file, path, what: name),
        FileFormat(head: head) == .installer, (try? PrivateFile.makeDirectory(downloads)) != nil
      else { continue }
      _ = unsafe rename(path, "\(downloads)/\(name)")
    }
  }

  private static func fileName(_ source: ArtifactSource) -> Substring {
    Blueprint.digest([source.location, source.sha256?.description ?? ""]).prefix(24)
  }

  private func downloaded(_ source: ArtifactSource) -> String? {
    [downloads, cache].map { "\($0)/\(Self.fileName(source))" }
      .first { FileManager.default.fileExists(atPath: $0) }
  }

  private func downloadPath(_ source: ArtifactSource, _ artifact: Artifact) -> String {
    moveInstallers()
    return downloaded(source)
      ?? "\(artifact == .installer ? downloads : cache)/\(Self.fileName(source))"
  }

  private func download(
    _ source: ArtifactSource, _ artifact: Artifact, to path: String, advice: String
  ) async throws(ForgeError) {
    // 96dbb5d made it with the umask. The state directory above it is private.
    _ = unsafe chmod(cache, 0o700)
    stateDirectory.makeParentsForSudoUser()
    try PrivateFile.makeDirectory(FilePath(path).removingLastComponent().string)
    // What killed runs of 96dbb5d and 52b4c04 left cannot be continued.
    let names = (try? FileManager.default.contentsOfDirectory(atPath: cache)) ?? []
    for name in names where name.hasSuffix(".part") {
      try? FileManager.default.removeItem(atPath: "\(cache)/\(name)")
    }
    let download = Download(source: source, what: artifact.name, path: path)
    try await download.run(advice: advice) { progress("downloading \(artifact.name)", $0, $1) }
  }

  /// What to do when a download fails.
  private static func advice(for source: ArtifactSource, _ artifact: Artifact) -> String {
    let copy =
      source.isRemote
      ? "set \(artifact.key) to a local copy"
      : NearFile.advice(for: localPath(source), else: "put a copy at \(localPath(source))")
    let cause =
      URLAuthority(of: effective(source).location).host == PublishedInstaller.host
      ? "the vendor may have shut down \(PublishedInstaller.host);"
      : "check the URL and https_proxy, or"
    return "\(cause) \(copy)\(artifact.recovery)"
  }
}
