import ForgeClusterAccess
package import ForgeEngine
import ForgeFiles
import ForgeKeys
package import ForgeModel
import ForgeNodeProtocol
import ForgePorts
import ForgeSSH
internal import FoundationEssentials
internal import SystemPackage

/// The source or destination of a copy in scp's notation: `NODE:PATH`, or a local path such as
/// `./a:b`. With nothing before the colon, the command's options select the nodes.
package enum CopyPlace: Hashable, Sendable {
  case local(String)
  /// A path on each node of a node set. A relative path starts at the login account's home.
  case nodes(String, path: String)

  package init(_ text: String) {
    guard let colon = text.firstIndex(of: ":"), !text[..<colon].contains("/") else {
      self = .local(text)
      return
    }
    var path = text[text.index(after: colon)...]
    // Mesos prints a node's address with its port, 5050 or 5051, which is not part of the path.
    path.trimPrefix(/505[01]:/)
    if path == "~" || path.hasPrefix("~/") { path = path.dropFirst().drop { $0 == "/" } }
    self = .nodes(String(text[..<colon]), path: String(path))
  }
}

/// A copy of files and directories to or from nodes. A single file is verified by SHA-256 and moved
/// into place atomically.
package struct Copy: Sendable {
  private let ssh: SSHSpec
  private let keys: ClusterKeys
  let connections: NodeConnections

  package struct Copied: Hashable, Sendable {
    package var path: String
    /// The size of the file, or of a directory's archive.
    package var bytes: Int64
    /// Any warning that the node printed, such as that a log grew while it was read.
    package var remark = ""
  }

  /// A receiver of a node's name, the bytes copied and the total bytes, which is 0 if unknown.
  package typealias Progress = @Sendable (NodeName, Int64, Int64) -> Void

  package init(_ spec: ClusterSpec, keys: ClusterKeys, context: ForgeContext) {
    ssh = spec.ssh
    self.keys = keys
    connections = NodeConnections(spec, keys: keys, shell: context.shell)
  }

  /// Copies a local file to the nodes concurrently, into `path` if that is a directory or ends with
  /// a slash. The copy is owned by root and keeps its permissions, except for special bits such as
  /// set-user-ID. The results are in the order of `nodes`.
  package func upload(
    _ source: String, to path: String, on nodes: [NodeSpec], timeout: Duration,
    progress: @escaping Progress
  ) async throws(ForgeError) -> [Result<Copied, ForgeError>] {
    let file = try Self.localFile(source)
    let connections = connections
    return await connections.visit(nodes) { (node) async throws(ForgeError) -> Copied in
      func put(at place: String) async throws(ForgeError) -> Copied {
        try await connections.with(node) { (connection) async throws(ForgeError) in
          try await connection.upload(
            file.content, to: place, mode: file.mode, timeout: timeout
          ) { progress(node.name, $0, file.content.count) }
        }
        return Copied(path: place, bytes: file.content.count)
      }
      if path.isEmpty || path.hasSuffix("/") {
        return try await put(at: (path.isEmpty ? "./" : path) + file.name)
      }
      // The upload itself reports whether the path is a directory, which saves the round trip of
      // checking first.
      do throws(ForgeError) {
        return try await put(at: path)
      } catch {
        guard error.code == .isDirectory else { throw error }
        return try await put(at: "\(path)/\(file.name)")
      }
    }
  }

  func place(
    of name: String, at path: String, on node: NodeSpec, _ timeout: Duration
  ) async throws(ForgeError) -> String {
    if path.isEmpty { return "./" + name }
    if path.hasSuffix("/") { return path + name }
    return try await isDirectory(path, on: node, timeout) ? "\(path)/\(name)" : path
  }

  func isDirectory(
    _ path: String, on node: NodeSpec, _ timeout: Duration
  ) async throws(ForgeError) -> Bool {
    let test = "\(sudo(on: node))test -d \(try ShellCommand.quoted(path))"
    return try await connections.run(.shell(test), on: node, timeout: timeout).succeeded
  }

  func sudo(on node: NodeSpec) -> String { keys.endpoint(node, ssh)?.sudo ?? "" }

  /// Copies a file from a node, into `target` if that is a directory or ends with a slash.
  package func download(
    _ path: String, from node: NodeSpec, to target: String, timeout: Duration,
    progress: @escaping Progress
  ) async throws(ForgeError) -> Copied {
    let target = Self.place(of: path, at: target)
    guard !path.isEmpty, !path.hasSuffix("/") else {
      throw Self.directory(path, on: "\(node.name)")
    }
    let incoming = try AtomicFile(at: target)
    do throws(ForgeError) {
      let file = try await connections.closing { () async throws(ForgeError) in
        try await connections.with(node) { (connection) async throws(ForgeError) in
          try await connection.download(path, timeout: timeout) {
            (file, piece) throws(ForgeError) in
            progress(node.name, try incoming.write(piece), file.size)
          }
        }
      }
      return Copied(path: target, bytes: try incoming.finish(mode: file.mode))
    } catch {
      incoming.discard()
      throw error.code == .isDirectory ? Self.directory(path, on: "\(node.name)") : error
    }
  }

  static func place(of path: String, at target: String) -> String {
    var isDirectory = false
    _ = FileManager.default.fileExists(atPath: target, isDirectory: &isDirectory)
    guard isDirectory || target.hasSuffix("/") else { return target }
    return (target.hasSuffix("/") ? target : target + "/") + (path.split(separator: "/").last ?? "")
  }

  /// The largest page size. A file that reports no more is read to its end, because files in
  /// `/proc` report zero bytes and files in `/sys` one page.
  private static let untrustedSizeThreshold = 64 << 10
  /// The most bytes to read from a file whose reported size cannot be trusted.
  private static let untrustedReadLimit = 16 << 20

  private static func localFile(
    _ path: String
  ) throws(ForgeError) -> (name: String, content: ByteSource, mode: UInt16) {
    let attributes: [FileAttributeKey: Any]
    let real = URL(filePath: path).resolvingSymlinksInPath().path
    do {
      attributes = try FileManager.default.attributesOfItem(atPath: real)
    } catch {
      throw ForgeError(.configuration, "no such file", on: path)
    }
    let type = attributes[.type] as? FileAttributeType
    if type == .typeDirectory { throw directory(path, on: "") }
    guard type == .typeRegular, let size = (attributes[.size] as? UInt64).map(Int64.init),
      let name = path.split(separator: "/").last
    else { throw ForgeError(.configuration, "is not a regular file", on: path) }
    let mode = (attributes[.posixPermissions] as? UInt ?? 0o644) & 0o777
    let content: ByteSource =
      try size > untrustedSizeThreshold ? .file(path: path, size: size) : .bytes(contents(of: path))
    return (String(name), content, UInt16(mode))
  }

  /// Reads a local file of less than 16 MiB.
  package static func contents(of path: String) throws(ForgeError) -> [UInt8] {
    let bytes: [UInt8]
    do {
      // The file is opened without blocking, because reading a file such as /proc/kmsg would
      // otherwise hang.
      let file = try FileDescriptor.open(
        FilePath(path), .readOnly, options: [.nonBlocking, .closeOnExec])
      bytes = try file.closeAfter { try file.bytes(limit: untrustedReadLimit) }
    } catch {
      throw ForgeError(.configuration, "a file cannot be read", on: path, observed: "\(error)")
    }
    guard bytes.count < untrustedReadLimit else {
      throw ForgeError(
        .configuration, "a file cannot be read", on: path, observed: "the file keeps growing")
    }
    return bytes
  }

  private static func directory(_ path: String, on node: String) -> ForgeError {
    ForgeError(
      .configuration, "is a directory", on: node.isEmpty ? path : "\(node):\(path)",
      next: [.external(.changeArguments, "copy it with -r")])
  }
}
