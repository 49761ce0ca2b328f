import CLibvirt
import ForgeLibvirtXML
package import ForgeModel
import ForgeSupport
import Foundation
import SystemPackage

// A volume is listed only when it is complete. This is ensured as follows.
//
// libvirt can neither rename a volume nor create one atomically: uploads, and even its own volume
// copies, write under the final name. Each upload therefore has an empty marker volume,
// `NAME.partial`, which is created before the upload and deleted after its last byte. If dcosforge
// is killed in between, the marker remains. A volume that has a marker is not listed, and the next
// attempt creates it again. Copying within the pool instead would write each byte twice and would
// still not be atomic.
//
// A disk needs no marker, because it is created by a single call, which libvirt completes even if
// dcosforge is killed. Releases up to 0.3.0 may have left a marker for a disk. The file next to
// such a marker may be a disk that the operator has since restored, so a disk always counts as
// complete.

// A directory that contains someone else's files never becomes the cluster's pool. This is ensured
// as follows.
//
// The directory of a new pool is first inspected through a transient pool, which writes nothing and
// disappears when it is stopped. The pool is defined only after that inspection, so a defined pool
// always belongs to the cluster. If dcosforge is killed in between, the transient pool remains. All
// readers treat it as absent, and the next scan stops it.

/// Returns the name of the marker volume that exists while `volume` is being uploaded.
private func partialMarker(of volume: String) -> String { volume + ".partial" }

/// Returns whether a `.partial` marker applies to the volume. VM disks are never uploaded.
private func canBePartial(_ volume: String) -> Bool {
  !volume.hasSuffix(".qcow2") || volume.hasPrefix("base")
}

extension LibvirtHypervisor {
  package func pools() async throws(ForgeError) -> [PoolRecord] {
    try await perform("list the storage pools", on: uri) { connection in
      try connection.pools { (pool) throws(LibvirtError) in
        let isActive = try pool.isActive()
        let stays = try pool.isPersistent()
        var record = PoolRecord(
          name: pool.name, uuid: try pool.uuid(), isActive: isActive && stays,
          path: PoolXML.path(in: try pool.xml()))
        // A URI with an explicit socket may lead to a libvirt daemon that sees other mounts than
        // this process, so its pool directory cannot be checked from here.
        if !isActive, let path = record.path, !self.uri.contains("socket=") {
          record.isKnownEmpty = self.kernel?.isEmptyOrMissing(directory: path) ?? false
        }
        return record
      }.sorted { $0.name < $1.name }
    }
  }

  package func poolContents(uuid: String) async throws(ForgeError) -> PoolContents? {
    try await perform("scan the storage pool", on: "storage pool \(uuid)") { connection in
      guard let pool = try connection.pool(uuid: uuid), try pool.isPersistent() else { return nil }
      return try Self.contents(of: pool)
    }
  }

  package func knownVolumes(uuid: String) async throws(ForgeError) -> [String] {
    try await perform("list the storage pool", on: "storage pool \(uuid)") { connection in
      guard let pool = try connection.pool(uuid: uuid), try pool.isActive() else { return [] }
      return try pool.volumeNames()
    }
  }

  private static func contents(
    of pool: borrowing PoolHandle
  ) throws(LibvirtError) -> PoolContents? {
    guard try scan(pool) else { return nil }
    let names = try pool.volumeNames()
    let known = Set(names)
    let suffix = partialMarker(of: "")
    let partialVolumes = names.filter { $0.hasSuffix(suffix) }.map {
      String($0.dropLast(suffix.count))
    }
    .filter { canBePartial($0) || !known.contains($0) }
    return PoolContents(
      path: PoolXML.path(in: try pool.xml()) ?? "", available: try pool.available(),
      volumes: names.filter { !$0.hasSuffix(suffix) && !partialVolumes.contains($0) },
      partialVolumes: partialVolumes)
  }

  private static func isPartial(
    _ volume: String, in pool: borrowing PoolHandle
  ) throws(LibvirtError) -> Bool {
    guard canBePartial(volume) else { return false }
    return try pool.hasVolume(partialMarker(of: volume))
  }

  // Rescans a pool. Returns false if the pool is not active, which includes a pool that libvirt has
  // just stopped because its directory is missing.
  static func scan(_ pool: borrowing PoolHandle) throws(LibvirtError) -> Bool {
    guard try pool.isActive() else { return false }
    do throws(LibvirtError) {
      try pool.refresh()
    } catch {
      guard try !pool.isActive() else { throw error }
    }
    return try pool.isActive()
  }

  package func scanDirectory(
    of definition: PoolDefinition, downloading select: @escaping @Sendable ([String]) -> [String]
  ) async throws(ForgeError) -> PoolDirectory? {
    // Do not inspect the directory through a transient pool on libvirt's test driver, which has no
    // files, and whose connections would all share that pool.
    guard !uri.hasPrefix("test:") else { return nil }
    return try await perform("read the directory", on: definition.path) { connection in
      if case .some = try Self.ownPool(definition.uuid, connection) { return nil }
      return try Self.withTransientPool(definition, connection) { pool in
        guard let contents = try Self.contents(of: pool) else {
          throw Self.concurrentChangeError(definition)
        }
        var directory = PoolDirectory(contents)
        let selected = Set(select(contents.volumes))
        let limit = PoolDirectory.downloadLimit
        for name in contents.volumes {
          guard let volume = try pool.volume(name) else {
            throw Self.concurrentChangeError(definition)
          }
          directory.records[name] = VolumeXML.record(name, in: try volume.xml())
          guard selected.contains(name) else { continue }
          let bytes = try? Self.read(volume, from: 0, count: limit + 1, connection)
          if let bytes, bytes.count <= limit { directory.downloads[name] = bytes }
        }
        return directory
      }
    }
  }

  // Runs `body` on a transient pool over the definition's directory. Returns nil if the directory
  // does not exist.
  private static func withTransientPool<Value>(
    _ definition: PoolDefinition, _ connection: borrowing ConnectHandle,
    _ body: (borrowing PoolHandle) throws -> Value
  ) throws -> Value? {
    do {
      let pool = try connection.openPool(PoolXML.render(definition))
      let result: Result<Value, any Error>
      do { result = .success(try body(pool)) } catch { result = .failure(error) }
      // The `plan` command does not lock the cluster, so another run may have defined or stopped
      // the pool in the meantime.
      if try !pool.isPersistent() { try pool.stop() }
      switch result {
      case .failure(let fault as LibvirtError) where fault.isMissingFile:
        throw concurrentChangeError(definition)
      default: return try result.get()
      }
    } catch let fault as LibvirtError {
      if fault.isMissingDirectory { return nil }
      if fault.isNotFound || fault.isWrongState { throw concurrentChangeError(definition) }
      throw fault
    }
  }

  private static func concurrentChangeError(_ definition: PoolDefinition) -> ForgeError {
    ForgeError(
      .hypervisor, "changed while it was being read", on: definition.path, next: [.retry()],
      disposition: .retry)
  }

  package func ensurePool(
    _ definition: PoolDefinition, adoptingFiles: Bool
  ) async throws(ForgeError) {
    let subject = "storage pool \(definition.name)"
    try await perform("define the storage pool", on: subject) { connection in
      let isNew =
        if case .some = try Self.ownPool(definition.uuid, connection) { false } else { true }
      try Self.checkDirectory(definition, adoptingFiles, connection)
      let pool = try connection.definePool(PoolXML.render(definition))
      do throws(LibvirtError) {
        try Self.start(pool)
      } catch {
        // Undefine a new pool that cannot start, because its definition would bind the cluster to
        // an unusable directory.
        if isNew { try? pool.undefine() }
        throw error
      }
      try pool.setAutostart()
    }
  }

  // Returns the persistent pool with this UUID. A transient pool with this UUID is left over from a
  // killed run, so it is stopped and nil is returned.
  private static func ownPool(
    _ uuid: String, _ connection: borrowing ConnectHandle
  ) throws(LibvirtError) -> PoolHandle? {
    guard let pool = try connection.pool(uuid: uuid) else { return nil }
    do throws(LibvirtError) {
      if try pool.isPersistent() { return pool }
      try pool.stop()
    } catch {
      // Another command's scan may have stopped the transient pool in the meantime.
      guard error.isNotFound else { throw error }
    }
    return nil
  }

  // Throws if an existing pool uses a different directory. For a new pool, throws if the directory
  // contains files, unless `adoptingFiles` is true.
  private static func checkDirectory(
    _ definition: PoolDefinition, _ adoptingFiles: Bool, _ connection: borrowing ConnectHandle
  ) throws {
    guard let existing = try ownPool(definition.uuid, connection) else {
      guard !adoptingFiles else { return }
      let files = try withTransientPool(definition, connection) { try $0.volumeNames() }
      if let refusal = definition.refusal(over: files ?? []) { throw refusal }
      return
    }
    let path = PoolXML.path(in: try existing.xml())
    guard path?.isSamePath(as: definition.path) == true else {
      throw ForgeError(
        .hypervisor, "the storage pool uses a different directory",
        on: "storage pool \(definition.name)", observed: path ?? "none",
        next: [.revert("revert hypervisor.pool_path")])
    }
  }

  package func startPool(uuid: String) async throws(ForgeError) {
    try await perform("start the storage pool", on: "storage pool \(uuid)") { connection in
      if let pool = try Self.ownPool(uuid, connection) { try Self.start(pool) }
    }
  }

  // Starts a pool that is not active. Its directory is created first, because a pool cannot start
  // without one.
  private static func start(_ pool: borrowing PoolHandle) throws(LibvirtError) {
    guard try !pool.isActive() else { return }
    try pool.build()
    try pool.start()
  }

  private static func startIfDirectoryExists(
    _ pool: borrowing PoolHandle
  ) throws(LibvirtError) -> Bool {
    do {
      try pool.start()
      return true
    } catch {
      guard error.isMissingDirectory else { throw error }
      return false
    }
  }

  package func removePool(
    uuid: String, where isOurs: @escaping @Sendable (String) -> Bool
  ) async throws(ForgeError) {
    try await performOnDedicatedConnection("remove the storage pool", on: "storage pool \(uuid)") {
      connection in
      guard let pool = try Self.ownPool(uuid, connection) else { return }
      guard try Self.startIfDirectoryExists(pool) else { return try pool.undefine() }
      if let contents = try Self.contents(of: pool) {
        for name in contents.all where isOurs(name) {
          try Self.deleteVolume(name, in: pool)
          try Self.deleteVolume(partialMarker(of: name), in: pool)
        }
        let others = try pool.volumeNames()
        guard others.isEmpty else {
          throw ForgeError(
            .hypervisor, "contains volumes not managed by this cluster",
            on: "storage pool \(pool.name)",
            observed: others.joined(separator: ", "),
            next: [.external(.moveForeignObject, "move them out of the pool directory")])
        }
        try pool.stop()
      }
      // libvirt refuses to delete a directory that has subdirectories. In that case, the directory
      // is left in place.
      let directory = PoolXML.path(in: try pool.xml()) ?? ""
      if PoolDefinition.isManaged(directory: directory, of: pool.name) {
        _ = try? pool.deleteDirectory()
      }
      try pool.undefine()
    }
  }

  package func createVolume(
    _ volume: VolumeDefinition, in pool: String
  ) async throws(ForgeError) {
    try await perform("create the volume", on: "volume \(volume.name)", idempotent: false) {
      connection in
      let pool = try Self.pool(pool, connection)
      let backing = try Self.backing(of: volume, in: pool)
      try Self.removePartialUpload(for: volume.name, in: pool)
      _ = try pool.createVolume(VolumeXML.render(volume, backing: backing))
    }
  }

  package func growVolume(
    _ volume: VolumeDefinition, in pool: String
  ) async throws(ForgeError) -> Bool {
    try await perform("grow the volume", on: "volume \(volume.name)") { connection in
      let pool = try Self.pool(pool, connection)
      guard try !Self.isPartial(volume.name, in: pool) else { return false }
      guard let found = try pool.volume(volume.name) else { return false }
      if try found.capacity() < volume.capacity { try found.resize(to: volume.capacity) }
      return true
    }
  }

  package func volumes(
    _ names: [String], in pool: String
  ) async throws(ForgeError) -> [VolumeRecord] {
    try await perform("read the volumes", on: "storage pool \(pool)") { connection in
      let pool = try Self.pool(pool, connection)
      var records: [VolumeRecord] = []
      for name in names where try !Self.isPartial(name, in: pool) {
        guard let xml = try pool.volume(name)?.xml() else { continue }
        records.append(VolumeXML.record(name, in: xml))
      }
      return records
    }
  }

  package func uploadVolume(
    _ volume: VolumeDefinition, in pool: String, from content: ByteSource,
    progress: @escaping @Sendable (Int64) -> Void
  ) async throws(ForgeError) {
    // The step's own timeout ends an upload that is merely slow. This timeout is for a stream that
    // has stalled.
    let limit = Duration.seconds(600 + content.count / 200_000)
    try await performOnDedicatedConnection(
      "upload the volume", on: "volume \(volume.name)", within: limit
    ) {
      connection in
      let pool = try Self.pool(pool, connection)
      try Self.removePartialUpload(for: volume.name, in: pool)
      let marker = VolumeDefinition(
        name: partialMarker(of: volume.name), capacity: ByteCount(bytes: 0), format: .raw)
      _ = try pool.createVolume(VolumeXML.render(marker, backing: nil))
      do {
        let handle = try pool.createVolume(VolumeXML.render(volume, backing: nil))
        try Self.send(content, to: handle, connection, progress)
      } catch {
        // If the incomplete volume cannot be deleted, keep its `.partial` marker, so that listings
        // continue to omit the volume.
        if (try? Self.deleteVolume(volume.name, in: pool)) != nil {
          _ = try? Self.deleteVolume(partialMarker(of: volume.name), in: pool)
        }
        throw error
      }
      try Self.deleteVolume(partialMarker(of: volume.name), in: pool)
    }
  }

  package func deleteVolume(_ name: String, in pool: String) async throws(ForgeError) {
    try await perform("delete the volume", on: "volume \(name)") { connection in
      guard let pool = try connection.pool(name: pool) else { return }
      try Self.deleteVolume(name, in: pool)
      try Self.deleteVolume(partialMarker(of: name), in: pool)
    }
  }

  // MARK: Helpers

  static func pool(_ name: String, _ connection: borrowing ConnectHandle) throws -> PoolHandle {
    guard let pool = try connection.pool(name: name) else {
      throw absent("storage pool \(name)")
    }
    return pool
  }

  static func absent(_ subject: String) -> ForgeError {
    ForgeError(.hypervisor, "not found", on: subject, next: [.run("up", to: "recreate it")])
  }

  private static func backing(
    of volume: VolumeDefinition, in pool: borrowing PoolHandle
  ) throws -> VolumeXML.Backing? {
    guard let name = volume.backing else { return nil }
    guard let base = try pool.volume(name) else { throw absent("volume \(name)") }
    let size = try base.capacity()
    guard size <= volume.capacity else {
      throw ForgeError(
        .hypervisor, "the disk is smaller than the base image",
        on: "volume \(volume.name)", observed: "disk \(volume.capacity), image \(size)",
        next: [.edit("give the VM a disk at least as large as the image")], code: .diskTooSmall)
    }
    return VolumeXML.Backing(
      path: try base.path(), format: VolumeXML.format(in: try base.xml()) ?? "qcow2")
  }

  // Deletes the remains of an interrupted upload with this name. Throws if a complete volume with
  // this name exists.
  private static func removePartialUpload(for name: String, in pool: borrowing PoolHandle) throws {
    if try isPartial(name, in: pool) {
      try deleteVolume(name, in: pool)
    } else if try pool.hasVolume(name) {
      throw ForgeError(
        .hypervisor, "the volume already exists", on: "volume \(name)",
        next: [.retry()], disposition: .final)
    }
    try deleteVolume(partialMarker(of: name), in: pool)
  }

  // Deletes a volume if it exists. libvirt releases an uploaded volume only shortly after its
  // stream has ended, so the deletion of a volume in use is retried for two seconds.
  private static func deleteVolume(
    _ name: String, in pool: borrowing PoolHandle
  ) throws(LibvirtError) {
    for attempt in 1...deletionAttempts {
      do {
        try pool.volume(name)?.delete()
        return
      } catch  where error.isWrongState && attempt < deletionAttempts {
        Thread.sleep(forTimeInterval: 0.02)
      }
    }
  }

  private static var deletionAttempts: Int { 100 }

  private static func send(
    _ content: ByteSource, to volume: borrowing VolumeHandle,
    _ connection: borrowing ConnectHandle, _ progress: (Int64) -> Void
  ) throws {
    var stream = try connection.stream()
    try stream.upload(to: volume, length: content.count)
    let reader = try SourceReader(content)
    var hash = SHA256()
    var sent: Int64 = 0
    while sent < content.count {
      guard !Task.isCancelled else {
        throw ForgeError(.interrupted, "the upload was interrupted", disposition: .retry)
      }
      let chunk = try reader.next(min(uploadChunk, Int(content.count - sent)))
      hash.update(chunk.span)
      try stream.send(chunk)
      sent += Int64(chunk.count)
      progress(sent)
    }
    try content.check(hash, .hypervisor)
    try stream.finish()
  }

  /// The bytes in one message, as in `virStreamSendAll`. libvirt allocates each message anew, and
  /// for a larger one, the C library would take fresh pages from the kernel every time.
  private static var uploadChunk: Int { 262_120 }
}

private final class SourceReader {
  private let file: FileDescriptor?
  private let path: String
  private var rest: ArraySlice<UInt8>
  private var buffer: [UInt8] = []

  init(_ source: ByteSource) throws(ForgeError) {
    switch source {
    case .bytes(let bytes):
      file = nil
      path = ""
      rest = bytes[...]
    case .file(let name, _, _):
      do {
        file = try FileDescriptor.open(FilePath(name), .readOnly)
      } catch {
        throw Self.failure("cannot open the file to upload", name, "\(error)")
      }
      path = name
      rest = []
    }
  }

  deinit { _ = try? file?.close() }

  // Returns the next chunk, which contains between 1 and `count` bytes.
  func next(_ count: Int) throws(ForgeError) -> ArraySlice<UInt8> {
    guard let file else {
      defer { rest = rest.dropFirst(count) }
      return rest.prefix(count)
    }
    if buffer.count != count { buffer = [UInt8](repeating: 0, count: count) }
    let result = unsafe buffer.withUnsafeMutableBytes { room in
      Result { try unsafe file.read(into: room) }
    }
    switch result {
    case .success(0):
      throw Self.failure("the file was truncated during the upload", path, "")
    case .success(let read): return buffer[..<read]
    case .failure(let error):
      throw Self.failure("cannot read the file to upload", path, "\(error)")
    }
  }

  private static func failure(
    _ summary: String, _ path: String, _ observed: String
  ) -> ForgeError {
    ForgeError(
      .hypervisor, summary, on: path, observed: observed,
      next: [.external(.provideFile, "check the file")])
  }
}
