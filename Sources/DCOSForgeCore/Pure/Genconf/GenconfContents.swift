import ForgeModel
import ForgeSupport

/// Models the files next to config.yaml as the DC/OS installer sees them in its working directory.
package struct GenconfContents: Sendable {
  /// The keys are paths relative to the installer's working directory, such as `genconf/ip-detect`.
  package var contents: [String: [UInt8]]
  /// This is true if the directory of custom check programs, `genconf/check_bins`, contains a
  /// subdirectory.
  package var checkDirectoryHasSubdirectory: Bool
  /// This is true if the private key for DC/OS's SSH installer exists, is unencrypted, and is not
  /// accessible to other users.
  package var hasUsableKey: Bool

  package init(
    contents: [String: [UInt8]], checkDirectoryHasSubdirectory: Bool = false,
    hasUsableKey: Bool = true
  ) {
    self.contents = contents
    self.checkDirectoryHasSubdirectory = checkDirectoryHasSubdirectory
    self.hasUsableKey = hasUsableKey
  }

  /// Describes what DC/OS's installer finds when it opens a path, such as a text file, a directory
  /// or nothing.
  enum Finding: Hashable {
    case missing
    case directory
    case text
    case undecodable
    /// The path contains a non-ASCII or NUL character, which makes Python's file functions raise an
    /// exception.
    case impossible
  }

  /// Looks up a path as the installer would. Relative paths start at `/`, where the installer's
  /// container has the `genconf` directory.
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

  /// Returns the canonical form of a path, such as `genconf/ip-detect` for `/genconf/./ip-detect`.
  static func normalized(_ path: String) -> String {
    String(("/" + path).normalizedPath.dropFirst())
  }

  /// Returns a file's contents as Python's text mode reads them, with CR LF and CR converted to LF.
  func text(at path: String) -> [UInt8]? {
    guard let bytes = contents[Self.normalized(path)] else { return nil }
    guard bytes.contains(0x0D) else { return bytes }
    return bytes.replacing([0x0D, 0x0A], with: [0x0A]).map { $0 == 0x0D ? 0x0A : $0 }
  }

  private func isUTF8(_ bytes: [UInt8]) -> Bool {
    String(validating: bytes, as: UTF8.self) != nil
  }

  /// Returns the advice for a file that config.yaml names but that does not exist. Removing the
  /// parameter is not suggested for `genconf/ip-detect`, which DC/OS needs in any case.
  static func fix(of path: String) -> String {
    path == defaultScript ? "add the file" : "add the file or remove the key"
  }

  /// DC/OS reads the script from this path if `ip_detect_filename` is not set.
  static let defaultScript = "genconf/ip-detect"

  /// Throws an error that predicts a crash of DC/OS's installer, unless the path is a readable
  /// UTF-8 file.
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
