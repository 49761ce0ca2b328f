import ForgeClusterAccess
package import ForgeEngine
import ForgeKeys
package import ForgeModel
import ForgeNodeProtocol
import ForgePorts
import ForgeSSH
import ForgeState
import ForgeSupport
internal import FoundationEssentials
internal import SystemPackage

/// One side of a copy, as scp writes it: `NODE:PATH`, or a path on this machine.
///
/// A colon before the first slash makes a place on nodes; `./a:b` is a local file. Without a node
/// before the colon the nodes are those that were chosen otherwise.
package enum CopyPlace: Hashable, Sendable {
  /// A path on this machine.
  case local(String)
  /// A path on the nodes of a set; one that is not absolute begins at the login account's home.
  case nodes(String, path: String)

  package init(_ text: String) {
    guard let colon = text.firstIndex(of: ":"), !text[..<colon].contains("/") else {
      self = .local(text)
      return
    }
    var path = text[text.index(after: colon)...]
    // Mesos prints a node with its port.
    path.trimPrefix(/505[01]:/)
    if path == "~" || path.hasPrefix("~/") { path = path.dropFirst().drop { $0 == "/" } }
    self = .nodes(String(text[..<colon]), path: String(path))
  }
}

/// Copies files to and from nodes, checked by SHA-256 and put in place as a whole; and folders.
package struct Copy: Sendable {
  private let ssh: SSHSpec
  private let keys: ClusterKeys
  let connections: NodeConnections

  /// A file that arrived.
  package struct Copied: Hashable, Sendable {
    /// Where it is now.
    package var path: String
    /// How many bytes it has; of a folder, how many were sent.
    package var bytes: Int64
    /// What the node said although it is there, such as that a log grew meanwhile.
    package var remark = ""
  }

  /// How far the copy of a node is: bytes, and bytes in all; 0 in all when that is not known.
  package typealias Progress = @Sendable (NodeName, Int64, Int64) -> Void

  package init(_ spec: ClusterSpec, keys: ClusterKeys, context: ForgeContext) {
    ssh = spec.ssh
    self.keys = keys
    connections = NodeConnections(spec, keys: keys, shell: context.shell)
  }

  /// Copies a local file to a path on all of the nodes at once; the results stand in their order.
  ///
  /// A path that ends with a slash, or is a folder on the node, takes the file under its own name.
  /// Permission bits are kept, without set-user-ID and the like; the file belongs to root. Throws
  /// category `configuration` when there is no such regular file, or it cannot be read.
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
      // The node finds out by itself whether it is a folder: asking first takes another round trip.
      do throws(ForgeError) {
        return try await put(at: path)
      } catch {
        guard error.code == .isDirectory else { throw error }
        return try await put(at: "\(path)/\(file.name)")
      }
    }
  }

  /// Where something of that name goes on a node: to the path, or below it when that is a folder.
  func place(
    of name: String, at path: String, on node: NodeSpec, _ timeout: Duration
  ) async throws(ForgeError) -> String {
    if path.isEmpty { return "./" + name }
    if path.hasSuffix("/") { return path + name }
    return try await isDirectory(path, on: node, timeout) ? "\(path)/\(name)" : path
  }

  /// Whether a path on a node is a folder.
  func isDirectory(
    _ path: String, on node: NodeSpec, _ timeout: Duration
  ) async throws(ForgeError) -> Bool {
    let test = "\(sudo(on: node))test -d \(try ShellCommand.quoted(path))"
    return try await connections.run(.shell(test), on: node, timeout: timeout).succeeded
  }

  /// What stands before a command that root must run.
  func sudo(on node: NodeSpec) -> String { keys.endpoint(node, ssh)?.sudo ?? "" }

  /// Copies a file from a node to a local path.
  ///
  /// A path that ends with a slash, or is a folder, takes the file under its own name. The content
  /// goes to a temporary name beside it first. Throws category `configuration` when it cannot be
  /// written here.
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

  /// Where a node's file or folder goes on this machine.
  static func place(of path: String, at target: String) -> String {
    var isDirectory = false
    _ = FileManager.default.fileExists(atPath: target, isDirectory: &isDirectory)
    guard isDirectory || target.hasSuffix("/") else { return target }
    return (target.hasSuffix("/") ? target : target + "/") + (path.split(separator: "/").last ?? "")
  }

  /// A file of `/proc` says that it has no byte, one of `/sys` that it has a page: what is no
  /// longer than the largest page is read to its end.
  private static let unsureSize = 64 << 10
  /// The longest that may turn out to be.
  private static let unsureLimit = 16 << 20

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
      try size > unsureSize ? .file(path: path, size: size) : .bytes(contents(of: path))
    return (String(name), content, UInt16(mode))
  }

  /// A small file of this machine; throws category `configuration` when it cannot be read, or has
  /// 16 MiB or more.
  package static func contents(of path: String) throws(ForgeError) -> [UInt8] {
    let bytes: [UInt8]
    do {
      // One such as /proc/kmsg would let the caller wait.
      let file = try FileDescriptor.open(
        FilePath(path), .readOnly, options: [.nonBlocking, .closeOnExec])
      bytes = try file.closeAfter { try file.bytes(limit: unsureLimit) }
    } catch {
      throw ForgeError(.configuration, "a file cannot be read", on: path, observed: "\(error)")
    }
    guard bytes.count < unsureLimit else {
      throw ForgeError(
        .configuration, "a file cannot be read", on: path, observed: "the file keeps growing")
    }
    return bytes
  }

  private static func directory(_ path: String, on node: String) -> ForgeError {
    ForgeError(
      .configuration, "is a directory", on: node.isEmpty ? path : "\(node):\(path)",
      advice: "copy it with -r")
  }
}
