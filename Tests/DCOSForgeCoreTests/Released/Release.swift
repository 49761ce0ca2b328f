import Foundation

/// A released commit, with what was recorded of it under `Recorded/`.
struct Release: CustomStringConvertible, Sendable {
  static let all = ["96dbb5d", "52b4c04"].map(Release.init)

  let description: String

  func url(_ name: String) -> URL {
    URL(filePath: #filePath).deletingLastPathComponent()
      .appending(path: "Recorded/\(description)/\(name)")
  }

  func bytes(_ name: String) throws -> [UInt8] { Array(try Data(contentsOf: url(name))) }
}
