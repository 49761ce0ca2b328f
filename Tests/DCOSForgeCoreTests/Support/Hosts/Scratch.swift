import Foundation

/// A folder of a test, removed with the value.
final class Scratch: Sendable {
  // Short: it holds sockets, whose paths are limited to 107 bytes.
  let path = NSTemporaryDirectory() + "ssh-\(UUID().uuidString.suffix(12))"

  init() throws {
    try FileManager.default.createDirectory(atPath: path, withIntermediateDirectories: true)
  }

  deinit { try? FileManager.default.removeItem(atPath: path) }

  func file(_ name: String) -> String { path + "/" + name }
}
