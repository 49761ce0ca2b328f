import CKeys
package import ForgeModel
internal import FoundationEssentials
import Glibc
package import SystemPackage

/// A file that only its owner may read, such as a private key.
package enum PrivateFile {
  /// Writes a file atomically with mode 0600, and syncs it and its directory. Without `replacing`,
  /// an existing file is left unchanged.
  package static func write(
    _ content: some Sequence<UInt8>, to path: String, replacing: Bool = true
  ) throws(ForgeError) {
    try write([(path, Array(content))], replacing: replacing)
  }

  /// Writes files in the same way, but the disk takes them together. All are open at once.
  package static func write(
    _ files: [(path: String, content: [UInt8])], replacing: Bool = true
  ) throws(ForgeError) {
    var begun: [(descriptor: Int32, temporary: String, path: String)] = []
    defer { for file in begun { _ = unsafe (close(file.descriptor), unlink(file.temporary)) } }
    var directories: Set<String> = []
    for (path, content) in files {
      let target = FilePath(path)
      let directory = target.removingLastComponent()
      directories.insert(directory.isEmpty ? "." : directory.string)
      let temporary = directory.appending(
        ".\(target.lastComponent?.string ?? "key").\(UInt64.random(in: .min ... .max))"
      ).string
      var descriptor: Int32 = -1
      let code = unsafe ckeys_begin_file(temporary, content, content.count, &descriptor)
      if descriptor >= 0 { begun.append((descriptor, temporary, path)) }
      try checkWrite(code, of: path)
    }
    while !begun.isEmpty {
      let (descriptor, temporary, path) = begun.removeFirst()
      try checkWrite(unsafe ckeys_finish_file(descriptor, temporary, path, replacing), of: path)
    }
    for path in directories { try checkWrite(unsafe ckeys_sync_folder(path), of: path) }
  }

  private static func checkWrite(_ code: Int32, of path: String) throws(ForgeError) {
    guard code != 0 else { return }
    if let full = diskFull(code, "a private file cannot be written", path) { throw full }
    throw ForgeError(
      .configuration, "a private file cannot be written", on: path,
      observed: Errno(rawValue: code).description,
      next: [.external(.changeArguments, "check that the directory exists and is writable")])
  }

  private static func diskFull(_ code: Int32, _ summary: String, _ path: String) -> ForgeError? {
    guard code == ENOSPC || code == EDQUOT else { return nil }
    return ForgeError(
      .configuration, summary, on: path, observed: Errno(rawValue: code).description,
      next: [.freeLocalSpace])
  }

  static let sizeLimit = 1 << 20

  package enum Access {
    /// Read access to a file that must not be accessible to other users.
    case reading
    /// Append access, which creates a missing file with mode 0600.
    case appending
    /// Read and write access, which creates a missing file with mode 0600.
    case updating

    fileprivate var flags: Int32 {
      switch self {
      case .reading: O_RDONLY
      case .appending: O_RDWR | O_CREAT | O_APPEND
      case .updating: O_RDWR | O_CREAT
      }
    }

    fileprivate var forbidden: UInt32 { if case .reading = self { 0o077 } else { 0o022 } }
  }

  /// Opens a regular file of the current user or root, as OpenSSH requires, without blocking.
  /// Returns nil if it is missing. Pass `followsLinks` only for a path that the operator specified.
  package static func open(
    _ path: String, for access: Access, followsLinks: Bool = false
  ) throws(ForgeError) -> (file: FileDescriptor, size: Int64)? {
    var descriptor: Int32 = -1
    var size: Int64 = 0
    let code = unsafe ckeys_open(
      path, access.flags, followsLinks, access.forbidden, &descriptor, &size)
    if code == ENOENT { return nil }
    guard code == 0 else {
      throw refusal(
        code, path, of: "a private file", mode: "600",
        others: access.forbidden == 0o077 ? "readable" : "writable")
    }
    return (FileDescriptor(rawValue: descriptor), size)
  }

  /// Creates a directory with mode 0700, and its parents. Throws if others could tamper with it.
  package static func makeDirectory(_ path: String) throws(ForgeError) {
    let code = unsafe ckeys_make_folder(path)
    guard code == 0 else {
      throw refusal(code, path, of: "a private directory", mode: "700", others: "writable")
    }
    try checkDirectory(path)
  }

  /// Throws if other users could add files to the directory or replace it. A missing one passes.
  package static func checkDirectory(_ path: String) throws(ForgeError) {
    var room = [CChar](repeating: 0, count: Int(PATH_MAX))
    let code = unsafe ckeys_check_folder(path, &room)
    try refuse(code, at: room, checking: path)
  }

  /// Throws what ``checkDirectory(_:)`` would for a new directory inside the existing `path`.
  package static func checkParent(_ path: String) throws(ForgeError) {
    var room = [CChar](repeating: 0, count: Int(PATH_MAX))
    let code = unsafe ckeys_check_parent(path, &room)
    try refuse(code, at: room, checking: nil)
  }

  private static func refuse(_ code: Int32, at room: [CChar], checking path: String?)
    throws(ForgeError)
  {
    guard code != 0, code != ENOENT else { return }
    let seen = String(decoding: room.prefix { $0 != 0 }.map(UInt8.init(bitPattern:)), as: UTF8.self)
    let isItself = seen == path
    throw refusal(
      code, seen, of: isItself ? "a private directory" : "a parent of the state directory",
      mode: isItself ? "700" : "go-w", others: "writable")
  }

  private static func refusal(
    _ code: Int32, _ path: String, of what: String, mode: String, others: String
  ) -> ForgeError {
    if let full = diskFull(code, "\(what) cannot be used", path) {
      return full.addingAdvice("--state-dir selects another directory")
    }
    func fix(_ purposes: String...) -> [Remedy] { purposes.map { .external(.provideFile, $0) } }
    let elsewhere = Remedy.retry("choose another directory", with: "--state-dir")
    let chmod = AdvisedCommand.local(["chmod", mode, path.hasPrefix("-") ? "./" + path : path])
    let (observed, next): (String, [Remedy]) =
      switch code {
      case Int32(CKEYS_OTHER_KIND):
        ("symlink or wrong file type", fix("move it aside, or choose another path"))
      case Int32(CKEYS_OTHER_OWNER):
        ("owned by another user: \(owner(of: path))", fix("run dcosforge as that user"))
      case EACCES:
        (
          Errno(rawValue: code).description,
          fix("run dcosforge as the user who owns it", "check its permissions") + [elsewhere]
        )
      case Int32(CKEYS_OPEN_TO_OTHERS):
        ("\(others) by other users", [.external(.provideFile, "make it private", command: chmod)])
      default:
        (Errno(rawValue: code).description, fix("check permissions and free space") + [elsewhere])
      }
    return ForgeError(
      .configuration, "\(what) cannot be used", on: path, observed: observed, next: next,
      code: code == Int32(CKEYS_OPEN_TO_OTHERS) ? .openPermissions : nil)
  }

  private static func owner(of path: String) -> String {
    let attributes = try? FileManager.default.attributesOfItem(atPath: path)
    return attributes?[.ownerAccountName] as? String
      ?? attributes?[.ownerAccountID].map { "UID \($0)" } ?? "unknown"
  }

  /// Reads a whole file, or returns nil if it does not exist. Throws if others may read it.
  package static func read(
    _ path: String, followsLinks: Bool = false
  ) throws(ForgeError) -> [UInt8]? {
    guard let (file, size) = try open(path, for: .reading, followsLinks: followsLinks) else {
      return nil
    }
    defer { try? file.close() }
    guard size <= sizeLimit else {
      throw ForgeError(
        .configuration, "a private file cannot be used", on: path, observed: "file too large")
    }
    return try bytes(of: file, path, limit: sizeLimit)
  }

  package static func readEnd(of path: String, limit: Int) throws(ForgeError) -> [UInt8]? {
    guard let (file, size) = try open(path, for: .reading) else { return nil }
    defer { try? file.close() }
    _ = try? file.seek(offset: max(0, size - Int64(limit)), from: .start)
    return try bytes(of: file, path, limit: limit)
  }

  private static func bytes(
    of file: FileDescriptor, _ path: String, limit: Int
  ) throws(ForgeError) -> [UInt8] {
    do {
      return try file.bytes(limit: limit)
    } catch {
      throw ForgeError(
        .configuration, "a private file cannot be read", on: path, observed: "\(error)")
    }
  }
}

extension FileDescriptor {
  /// Reads to the end of the file or to `limit` bytes, which it may exceed by less than 64 KiB.
  package func bytes(limit: Int) throws -> [UInt8] {
    var bytes: [UInt8] = []
    while bytes.count < limit {
      let chunk = try unsafe [UInt8](unsafeUninitializedCapacity: 1 << 16) { buffer, count in
        count = try unsafe read(into: UnsafeMutableRawBufferPointer(buffer))
      }
      if chunk.isEmpty { break }
      bytes += chunk
    }
    return bytes
  }
}

extension KeyPair {
  /// Reads a private key that the operator has specified for logging in to nodes.
  package static func identity(at path: String) throws(ForgeError) -> KeyPair {
    guard !path.hasSuffix(".pub") else {
      throw ForgeError(
        .configuration, "is a public key", on: path,
        next: [.external(.changeArguments, "name the private key, which has no .pub")])
    }
    guard let bytes = try PrivateFile.read(path, followsLinks: true) else {
      throw ForgeError(.configuration, "private key not found", on: path)
    }
    do throws(ForgeError) {
      return try KeyPair(privateKeyFile: String(decoding: bytes, as: UTF8.self), name: path)
    } catch {
      var error = error
      error.next = [.external(.provideFile, "use an Ed25519 key without a passphrase")]
      error.note = "ssh-copy-id can authorize one using a key that already works"
      throw error
    }
  }

  /// Reads the key pair at `path`, or generates and saves one. An existing file is never replaced,
  /// even if another process creates it concurrently.
  package static func stored(at path: String, comment: String) throws(ForgeError) -> KeyPair {
    if let kept = try kept(at: path) { return kept }
    let made = try KeyPair.generate(comment: comment)
    try PrivateFile.write(made.privateKeyFile.utf8, to: path, replacing: false)
    return try kept(at: path) ?? made
  }

  private static func kept(at path: String) throws(ForgeError) -> KeyPair? {
    guard let bytes = try PrivateFile.read(path) else { return nil }
    return try KeyPair(privateKeyFile: String(decoding: bytes, as: UTF8.self), name: path)
  }
}
