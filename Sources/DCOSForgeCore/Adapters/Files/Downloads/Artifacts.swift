import ForgeDCOS
import ForgeKeys
package import ForgeModel
import ForgeNodeProtocol
package import ForgePlanning
internal import ForgeSupport
internal import FoundationEssentials
internal import Glibc
internal import SystemPackage

/// The large input files of a run, such as the image and the installer. Local files are used in
/// place, and remote ones are downloaded once.
package struct Artifacts: Sendable {
  private let cache: String
  private let isReadOnly: Bool
  private let progress: @Sendable (String, Int64, Int64) -> Void

  /// Creates a store with checksums and images in `cache`, and installers in `downloads` next to
  /// it. With `isReadOnly`, no file is created, moved or removed. `progress` receives the activity,
  /// the bytes transferred, and the total size, or 0 if that is unknown.
  package init(
    cache: String, isReadOnly: Bool = false,
    progress: @escaping @Sendable (String, Int64, Int64) -> Void = { _, _, _ in }
  ) {
    self.isReadOnly = isReadOnly
    self.cache = cache
    self.progress = progress
  }

  /// The version of a file whose checksum is cached. The ctime is included because a program can
  /// set back the mtime, but not the ctime.
  private struct Stamp: Codable, Hashable {
    var path: String
    var device: UInt64
    var inode: UInt64
    var size: Int64
    /// The mtime, in nanoseconds since 1970.
    var modified: Int64
    /// The ctime, in nanoseconds since 1970.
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

  /// Downloads the artifact if it is remote, and verifies its format and checksum.
  package func fetch(
    _ source: ArtifactSource, as artifact: Artifact
  ) async throws(ForgeError) -> LocalArtifact {
    let written = source
    let source = Self.effective(source)
    let path = source.isRemote ? downloadPath(source, artifact) : Self.localPath(source)
    if source.isRemote, !isReadOnly {
      try await download(source, artifact, to: path, advice: Self.advice(for: written, artifact))
    }
    let local = try await examine(source, at: path, artifact)
    // The file stays, because the server may be gone by the time that its checksum is set.
    if let refusal = artifact.refusal(of: local.sum, from: source) { throw refusal }
    return local
  }

  private func examine(
    _ source: ArtifactSource, at path: String, _ artifact: Artifact
  ) async throws(ForgeError) -> LocalArtifact {
    do throws(ForgeError) {
      var local = try await blocking { () throws(ForgeError) in
        try verifyArtifact(source, at: path, artifact)
      }
      if artifact == .nginxArchive, local.damage == nil {
        let archive = await DockerArchive(
          path, cache: "\(cache)/images-\(local.sum).json", isReadOnly: !canCacheResults)
        local.tags = archive.tags
        local.damage = archive.fault(artifact.name, on: source.place)
      }
      if artifact == .image, local.damage == nil {
        local.bootsOnlyFromUEFI = await Self.bootSector(at: path)?.bootsOnlyFromUEFI ?? false
      }
      // Discard a damaged download only if it has no checksum. If its checksum matched, downloading
      // it again would give the same file.
      if source.isRemote, source.sha256 == nil, let damage = local.damage { throw damage }
      return local
    } catch {
      // Remove the file, so that the next run downloads it again.
      if source.isRemote, !isReadOnly { try? FileManager.default.removeItem(atPath: path) }
      throw error
    }
  }

  private func verifyArtifact(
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

  private static func bootSector(at path: String) -> BootSector? {
    guard let file = try? FileDescriptor.open(FilePath(path), .readOnly, options: .closeOnExec)
    else { return nil }
    defer { try? file.close() }
    return (try? head(of: file, path, what: Artifact.image.name)).flatMap {
      FileStructure(file: file, size: .max, head: $0).bootSector
    }
  }

  package static func localPath(_ source: ArtifactSource) -> String {
    // Parse it as a URL, because RFC 8089 allows `localhost` as the host and escapes such as %20.
    source.location.hasPrefix("file://")
      ? URL(string: source.location)?.path ?? source.location : source.location
  }

  // MARK: checksums

  private var stateDirectory: DirectoryInfo {
    DirectoryInfo(path: FilePath(cache).removingLastComponent().string)
  }

  /// Whether results may be cached. Saving time does not justify creating a state directory, or
  /// writing into another user's.
  private var canCacheResults: Bool { !isReadOnly && stateDirectory.isOwn }

  private var recordPath: String { cache + "/checksums.json" }

  private func inspect(
    _ path: String, _ source: ArtifactSource, _ artifact: Artifact
  ) throws(ForgeError) -> LocalArtifact {
    let what = artifact.name
    let file: FileDescriptor
    var status = stat()
    do {
      // Without `nonBlocking`, opening a FIFO would block the run.
      file = try FileDescriptor.open(
        FilePath(path), .readOnly, options: [.nonBlocking, .closeOnExec])
    } catch {
      let advice = SimilarFiles.advice(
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
    // Errors are ignored, because the cache only saves computing the checksum again.
    if canCacheResults, let json = try? JSONEncoder().encode(known),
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

  /// Returns the source, or its fallback URL if its local file does not exist.
  package static func effective(_ source: ArtifactSource) -> ArtifactSource {
    guard let url = source.fallbackURL, !source.isRemote,
      (try? FileManager.default.attributesOfItem(atPath: localPath(source))) == nil
    else { return source }
    return ArtifactSource(url, sha256: source.sha256 ?? source.fallbackSHA256)
  }

  package func isAvailableLocally(_ source: ArtifactSource) -> Bool {
    let source = Self.effective(source)
    moveInstallers()
    return !source.isRemote || downloaded(source) != nil
  }

  /// Returns whether the content at the URL may change, so that only a download can show whether it
  /// differs from what the cluster uses. It cannot change if it has a checksum, or if it comes from
  /// a fallback URL at DC/OS's vendor, who publishes one installer for each version.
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

  /// The directory for installers, outside the cache. Unlike an image, an installer has no copy in
  /// the storage pool, and the server that it came from may have disappeared.
  private var downloads: String {
    FilePath(cache).removingLastComponent().appending("downloads").string
  }

  /// Moves installers out of the cache, where dcosforge up to 0.1.0 stored them. An installer that
  /// cannot be moved is used in place.
  private func moveInstallers() {
    guard canCacheResults else { return }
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

  /// Returns the path of the download, which may date from before its checksum was set.
  private func downloaded(_ source: ArtifactSource) -> String? {
    let own = [downloads, cache].map { "\($0)/\(Self.fileName(source))" }
      .first { FileManager.default.fileExists(atPath: $0) }
    guard own == nil, let sum = source.sha256,
      let earlier = downloaded(ArtifactSource(source.location)),
      let file = try? FileDescriptor.open(FilePath(earlier), .readOnly, options: .closeOnExec)
    else { return own }
    defer { try? file.close() }
    var status = stat()
    guard unsafe fstat(file.rawValue, &status) == 0 else { return nil }
    return (try? checksum(file, Stamp(earlier, status), what: earlier)) == sum ? earlier : nil
  }

  private func downloadPath(_ source: ArtifactSource, _ artifact: Artifact) -> String {
    moveInstallers()
    return downloaded(source)
      ?? "\(artifact == .installer ? downloads : cache)/\(Self.fileName(source))"
  }

  private func download(
    _ source: ArtifactSource, _ artifact: Artifact, to path: String, advice: String
  ) async throws(ForgeError) {
    stateDirectory.makeParentsForSudoUser()
    try PrivateFile.makeDirectory(FilePath(path).removingLastComponent().string)
    let download = Download(source: source, what: artifact.name, path: path)
    try await download.run(advice: advice) { progress("downloading \(artifact.name)", $0, $1) }
  }

  private static func advice(for source: ArtifactSource, _ artifact: Artifact) -> String {
    let copy =
      source.isRemote
      ? "set \(artifact.key) to a local copy"
      : SimilarFiles.advice(for: localPath(source), else: "put a copy at \(localPath(source))")
    let cause =
      URLAuthority(of: effective(source).location).host == PublishedInstaller.host
      ? "the vendor may have shut down \(PublishedInstaller.host);"
      : "check the URL and https_proxy, or"
    return "\(cause) \(copy)\(artifact.recovery)"
  }
}
