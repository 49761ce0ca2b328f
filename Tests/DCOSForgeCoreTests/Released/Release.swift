import Foundation

@testable import ForgeKeys
@testable import ForgeState

/// A released commit, with what was recorded of it under `Recorded/`.
struct Release: CustomStringConvertible, Sendable {
  static let all = ["96dbb5d", "52b4c04", "f3c29dd"].map(Release.init)
  /// Those with data disks, `backup` and `import`.
  static let sinceFormat3 = Array(all.dropFirst(2))

  let description: String

  func url(_ name: String) -> URL {
    URL(filePath: #filePath).deletingLastPathComponent()
      .appending(path: "Recorded/\(description)/\(name)")
  }

  func bytes(_ name: String) throws -> [UInt8] { Array(try Data(contentsOf: url(name))) }

  /// Fills a state directory.
  ///
  /// `keys` has the lines between the first and the last of each key file, by its path there.
  func fill(_ folder: StateDirectory, keys: [String: [String]], journal: String) throws {
    try folder.make()
    for (name, lines) in keys {
      let label = "OPENSSH PRIVATE KEY-----"
      let text = (["-----BEGIN " + label] + lines + ["-----END " + label, ""]).joined(
        separator: "\n")
      try PrivateFile.write(Data(text.utf8), to: "\(folder.path)/\(name)")
    }
    try PrivateFile.write(Data(try bytes(journal)), to: folder.journalPath)
  }
}
