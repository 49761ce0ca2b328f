import ForgeModel
import ForgeSupport

/// The files next to config.yaml, as the DC/OS installer sees them.
package struct GenconfContents: Sendable {
  /// The files by path from the installer's working directory, such as `genconf/ip-detect`.
  package var contents: [String: [UInt8]]
  package var checkDirectoryHasSubdirectory: Bool
  /// Whether the SSH installer's private key exists, unencrypted and inaccessible to other users.
  package var hasUsableKey: Bool

  package init(
    contents: [String: [UInt8]], checkDirectoryHasSubdirectory: Bool = false,
    hasUsableKey: Bool = true
  ) {
    self.contents = contents
    self.checkDirectoryHasSubdirectory = checkDirectoryHasSubdirectory
    self.hasUsableKey = hasUsableKey
  }

  /// What the installer finds when it opens a path.
  enum Finding: Hashable {
    case missing
    case directory
    case text
    case undecodable
    /// A path with a non-ASCII or NUL character, on which Python's file functions raise an error.
    case impossible
  }

  /// Looks up a path as the installer would. It runs in `/` of a container that has `/genconf`.
  func find(_ path: String) -> Finding {
    guard path.unicodeScalars.allSatisfy({ $0.isASCII && $0 != "\0" }) else { return .impossible }
    guard !path.isEmpty else { return .missing }
    let name = Self.normalized(path)
    if let bytes = contents[name] {
      guard !path.hasSuffix("/") else { return .missing }
      return isUTF8(bytes) ? .text : .undecodable
    }
    let isDirectory =
      name.isEmpty || name == "genconf" || contents.keys.contains { $0.hasPrefix(name + "/") }
    return isDirectory ? .directory : .missing
  }

  /// Returns a path's canonical form, such as `genconf/ip-detect` for `/genconf/./ip-detect`.
  static func normalized(_ path: String) -> String {
    String(("/" + path).normalizedPath.dropFirst())
  }

  /// Returns a file's contents as Python's text mode reads them, with LF for CR LF and CR.
  func text(at path: String) -> [UInt8]? {
    guard let bytes = contents[Self.normalized(path)] else { return nil }
    guard bytes.contains(0x0D) else { return bytes }
    return bytes.replacing([0x0D, 0x0A], with: [0x0A]).map { $0 == 0x0D ? 0x0A : $0 }
  }

  private func isUTF8(_ bytes: [UInt8]) -> Bool {
    String(validating: bytes, as: UTF8.self) != nil
  }

  /// Returns the advice for a missing file. `genconf/ip-detect` is needed even if no key names it.
  static func fix(of path: String) -> String {
    path == defaultScript ? "add the file" : "add the file or remove the key"
  }

  /// The path that DC/OS reads if `ip_detect_filename` is not set.
  static let defaultScript = "genconf/ip-detect"

  /// Throws the installer's predicted crash, unless the path is a readable UTF-8 file.
  func requireText(_ path: String) throws(GenconfError) {
    switch find(path) {
    case .text: return
    case .missing: throw .crash("the file \(path.excerpt) does not exist", fix: Self.fix(of: path))
    case .directory: throw .crash("\(path.excerpt) is a directory")
    case .undecodable: throw .crash("the file \(path.excerpt) is not UTF-8")
    case .impossible: throw .crash("the file name \(path.excerpt) contains non-ASCII characters")
    }
  }
}
