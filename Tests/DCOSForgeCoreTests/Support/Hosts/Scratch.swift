import Foundation

/// A temporary directory that is removed on deallocation.
final class Scratch: Sendable {
  // The path is short because the directory contains sockets, whose paths are limited to 107 bytes.
  let path = NSTemporaryDirectory() + "ssh-\(UUID().uuidString.suffix(12))"

  init() throws {
    try FileManager.default.createDirectory(atPath: path, withIntermediateDirectories: true)
  }

  deinit { try? FileManager.default.removeItem(atPath: path) }

  func file(_ name: String) -> String { path + "/" + name }
}
