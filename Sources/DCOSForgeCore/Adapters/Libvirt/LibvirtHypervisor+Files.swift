import ForgeLibvirtXML
package import ForgeModel

/// Access to files on the hypervisor, which libvirt allows only through storage pools.
extension LibvirtHypervisor {
  package func files(at paths: Set<String>) async throws(ForgeError) -> [String: VolumeRecord] {
    let pools = try await pools()
    return try await perform("read the backing chains", on: uri) { connection in
      var files: [String: VolumeRecord] = [:]
      var open = Array(paths)
      while let path = open.popLast() {
        let name = path.fileName
        guard files[path] == nil,
          let pool = pools.first(where: { "\($0.path ?? "")/\(name)".isSamePath(as: path) }),
          let xml = try Self.volumeXML(name, in: pool, connection)
        else {
          continue
        }
        files[path] = VolumeXML.record(name, in: xml)
        if let backing = files[path]?.backing { open.append(backing) }
      }
      return files
    }
  }

  private static func volumeXML(
    _ name: String, in pool: PoolRecord, _ connection: borrowing ConnectHandle
  ) throws(LibvirtError) -> String? {
    guard let pool = try connection.pool(uuid: pool.uuid) else { return nil }
    do throws(LibvirtError) {
      return try pool.volume(name)?.xml()
    } catch {
      // Ignore the error unless the connection broke, because an unrelated storage pool may have an
      // outdated listing or unreadable files.
      guard connection.isAlive, !error.isFromTransport else { throw error }
      return nil
    }
  }

  package func downloadVolume(
    _ name: String, in pool: String, limit: Int
  ) async throws(ForgeError) -> [UInt8] {
    let subject = "volume \(name)"
    return try await perform("download the volume", on: subject) { connection in
      guard let volume = try Self.pool(pool, connection).volume(name) else {
        throw Self.absent(subject)
      }
      let bytes = try Self.read(volume, from: 0, count: limit + 1, connection)
      guard bytes.count <= limit else {
        throw ForgeError(
          .hypervisor, "is larger than \(limit) bytes", on: subject, disposition: .final)
      }
      return bytes
    }
  }

  /// Reads from `offset` to the end of the volume, or until it has at least `count` bytes.
  static func read(
    _ volume: borrowing VolumeHandle, from offset: Int64, count: Int,
    _ connection: borrowing ConnectHandle
  ) throws(LibvirtError) -> [UInt8] {
    var stream = try connection.stream()
    try stream.download(from: volume, offset: offset)
    var bytes: [UInt8] = []
    while bytes.count < count {
      let chunk = try stream.receive()
      if chunk.isEmpty {
        try stream.finish()
        break
      }
      bytes += chunk
    }
    return bytes
  }
}
