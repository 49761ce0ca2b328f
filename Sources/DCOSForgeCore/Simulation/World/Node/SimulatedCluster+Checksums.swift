package import ForgeModel
package import ForgeNodeProtocol

extension SimulatedCluster {
  package static func installer(of inputs: String) -> SHA256Sum {
    SHA256Sum(hashing: Array(inputs.utf8))
  }

  package static func servedFiles(of inputs: String) -> ServedFiles {
    let sum = installer(of: inputs)
    return ServedFiles(installer: sum, others: ["bootstrap/0.bootstrap.tar.xz": sum])
  }

  /// Returns the checksum that a simulated node reports. A local file is never read, so its
  /// checksum is derived from its path and size.
  package static func checksum(of content: ByteSource) -> SHA256Sum {
    let bytes: [UInt8] =
      switch content {
      case .bytes(let bytes): bytes
      case .file(let path, let size, _): Array("\(path) \(size)".utf8)
      }
    return SHA256Sum(hashing: bytes)
  }
}
