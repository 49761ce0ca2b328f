import ForgeFiles
import ForgeKeys
package import ForgeModel
package import ForgeNodeProtocol
import ForgeSupport
import FoundationEssentials
import Glibc
import SystemPackage

/// The local directory to which `export` writes.
package struct ExportDirectory: Sendable {
  /// The number of files that are synced together: half of the 64 that a command can always open.
  private static let batchSize = 32

  package let path: String
  private let force: Bool

  package init(_ path: String, force: Bool) throws(ForgeError) {
    self.path = path
    self.force = force
    try refuseUnlessEmpty()
  }

  private func refuseUnlessEmpty() throws(ForgeError) {
    guard FileManager.default.fileExists(atPath: path) else { return }
    let names = try Self.names(in: path)
    guard force || names.isEmpty else {
      throw ForgeError(
        .refused, "directory is not empty", on: path,
        next: [
          .external(.changeArguments, "choose another directory"),
          .retry("replace it", with: "--force", erasing: "an earlier export"),
        ])
    }
  }

  /// Writes a file for each definition, and removes the other JSON files of the same kind.
  ///
  /// The files of a kind that could not be read from the cluster stay, because they may be the only
  /// copy. Returns the paths of the backups made of each changed or removed file.
  @discardableResult
  package func write(_ definitions: Definitions) throws(ForgeError) -> [String] {
    var copies: [String] = []
    func keep(_ file: String, unlessItIs content: [UInt8]?) throws(ForgeError) {
      guard Self.fileType(of: file) == S_IFREG else { return }
      if let copy = try NumberedCopy.keep(file, unlessItIs: content) { copies.append(copy) }
    }
    // Another export may have been written while the cluster was read.
    try refuseUnlessEmpty()
    try Self.create(path)
    for kind in Definition.Kind.allCases where definitions.failures[kind] == nil {
      let directory = "\(path)/\(kind.plural)"
      try Self.create(directory)
      // A symbolic link would cause secrets to be written, and files to be removed, outside the
      // export directory.
      guard Self.fileType(of: directory) == S_IFDIR else {
        throw Self.failure(directory, "symlink or wrong file type")
      }
      guard unsafe chmod(directory, 0o700) == 0 else {
        throw Self.failure(directory, "cannot set mode 0700: \(Errno(rawValue: errno))")
      }
      let names = try Self.names(in: directory)
      var stale = Set(names.filter { $0.hasSuffix(".json") }.map { "\(directory)/\($0)" })
      var batch: [(path: String, content: [UInt8])] = []
      for definition in definitions.all where definition.kind == kind {
        let file = "\(path)/\(definition.path)"
        guard let text = try? definition.content.prettyJSON() else {
          throw ForgeError(.internalFault, "cannot encode the definition", on: file)
        }
        let content = Array((text + "\n").utf8)
        try keep(file, unlessItIs: content)
        stale.remove(file)
        batch.append((file, content))
        guard batch.count == Self.batchSize else { continue }
        try PrivateFile.write(batch)
        batch = []
      }
      try PrivateFile.write(batch)
      for file in stale.sorted() {
        try keep(file, unlessItIs: nil)
        guard unsafe unlink(file) == 0 else {
          throw Self.failure(file, Errno(rawValue: errno).description)
        }
      }
    }
    return copies
  }

  private static func create(_ path: String) throws(ForgeError) {
    if unsafe mkdir(path, 0o700) == 0 { return }
    let fault = Errno(rawValue: errno)
    guard fault == .fileExists else { throw failure(path, fault.description) }
  }

  private static func names(in path: String) throws(ForgeError) -> [String] {
    guard let names = try? FileManager.default.contentsOfDirectory(atPath: path) else {
      throw failure(path, "not a readable directory")
    }
    return names
  }

  private static func fileType(of path: String) -> mode_t? {
    var status = stat()
    return unsafe lstat(path, &status) == 0 ? status.st_mode & S_IFMT : nil
  }

  private static func failure(_ path: String, _ observed: String) -> ForgeError {
    ForgeError(
      .configuration, "cannot write the export", on: path, observed: observed,
      next: [
        .external(
          .changeArguments,
          "check that the parent directory exists and is writable, or choose another directory")
      ])
  }
}
