import ForgeClusterAccess
import ForgeFiles
package import ForgeModel
import ForgeNodeProtocol
import ForgePorts
import ForgePrograms
import ForgeSSH
import ForgeSupport
internal import FoundationEssentials
internal import Glibc
internal import Subprocess
import SystemPackage

extension Copy {
  /// A script that unpacks a tar archive from standard input into `$1`. An existing directory keeps
  /// its mode and its other files.
  private static let unpack = """
    \(RemoteCommand.resetEnvironment)
    umask 022
    if [ -d "$1" ]; then keep=--no-overwrite-dir
    else
      keep=
      d=$(dirname -- "$1") && mkdir -p -- "$d" && mkdir -m 700 -- "$1" || exit 1
    fi
    exec tar -x -p $keep -C "$1" -f -
    """

  /// A script that writes the directory `$1` to standard output as a tar archive.
  private static let pack = RemoteCommand.resetEnvironment + #"; exec tar -C "$1" -cf - ."#

  /// The most bytes to keep of what `tar` on a node prints to standard error.
  private static let errorOutputLimit = 4096

  /// Copies a file or a directory to the nodes concurrently. A directory is not copied atomically:
  /// it is merged into an existing one, and an interrupted copy leaves the files that have arrived.
  package func uploadAll(
    _ source: String, to path: String, on nodes: [NodeSpec], timeout: Duration,
    progress: @escaping Progress
  ) async throws(ForgeError) -> [Result<Copied, ForgeError>] {
    guard Self.isDirectory(source) else {
      return try await upload(source, to: path, on: nodes, timeout: timeout, progress: progress)
    }
    let archive = try Spool()
    // The local owner means nothing on a node, so the archive drops it, along with set-user-ID and
    // set-group-ID bits.
    try await Self.tar(
      ["--owner=0", "--group=0", "--numeric-owner", "--mode=ug-s", "-C", source, "-cf", "-", "."],
      output: archive.file, on: source)
    let content = try archive.content()
    let name = URL(filePath: source).standardizedFileURL.lastPathComponent
    let results = await connections.visit(nodes) { (node) async throws(ForgeError) in
      let place = try await place(of: name, at: path, on: node, timeout)
      let line = try sudo(on: node) + ShellCommand.line(["sh", "-c", Self.unpack, "sh", place])
      let input = CommandInput(content) { progress(node.name, $0, content.count) }
      let errorOutput = try await run(
        line, input, on: node, timeout, acceptedStatuses: [0], about: place)
      return Copied(path: place, bytes: content.count, remark: errorOutput)
    }
    withExtendedLifetime(archive) {}
    return results
  }

  /// Copies a file or a directory from a node. A directory appears atomically, at a destination
  /// that must not exist, and may contain only directories, regular files and symbolic links. Its
  /// size is unknown in advance, so the transfer stops after `limit` bytes: by default half the
  /// free space, because unpacking needs as much again.
  package func downloadAll(
    _ path: String, from node: NodeSpec, to target: String, timeout: Duration,
    limit: Int64? = nil, progress: @escaping Progress
  ) async throws(ForgeError) -> Copied {
    let path = path.isEmpty ? "." : path
    return try await connections.closing { () async throws(ForgeError) in
      try await isDirectory(path, on: node, timeout)
        ? downloadDirectory(path, from: node, to: target, timeout, limit, progress)
        : download(path, from: node, to: target, timeout: timeout, progress: progress)
    }
  }

  private func downloadDirectory(
    _ path: String, from node: NodeSpec, to target: String, _ timeout: Duration, _ limit: Int64?,
    _ progress: @escaping Progress
  ) async throws(ForgeError) -> Copied {
    // As with `cp -r`, the name of a new directory may have a trailing slash.
    let target =
      Self.isDirectory(target) ? Self.place(of: path, at: target) : FilePath(target).string
    var status = stat()
    guard unsafe lstat(target, &status) != 0 else {
      throw ForgeError(
        .configuration, "already exists", on: target,
        next: [.external(.changeArguments, "remove it, or choose another destination")])
    }
    let archive = try Spool()
    let limit = limit ?? (DirectoryInfo(path: Spool.directory).room?.bytes ?? .max) / 2
    let line = try sudo(on: node) + ShellCommand.line(["sh", "-c", Self.pack, "sh", path])
    // `tar` exits with status 1 if a file changed while it was being read, which is normal for
    // logs.
    let errorOutput = try await run(
      line, nil, on: node, timeout, acceptedStatuses: [0, 1], about: path
    ) {
      (piece) throws(ForgeError) in
      try archive.write(piece)
      let count = try archive.content().count
      guard count <= limit else {
        throw ForgeError(
          .configuration, "not enough local free space for the directory", on: path,
          observed: "more than \(ByteCount(bytes: limit).rounded)",
          next: [.external(.changeArguments, "set TMPDIR to a directory with more free space")])
      }
      progress(node.name, count, 0)
    }
    try await Self.unpack(archive, to: target)
    return Copied(path: target, bytes: try archive.content().count, remark: errorOutput)
  }

  /// Runs a shell command on a node, and returns the end of its standard error.
  private func run(
    _ line: String, _ input: CommandInput?, on node: NodeSpec, _ timeout: Duration,
    acceptedStatuses: Set<Int32>, about path: String,
    output: @escaping @Sendable ([UInt8]) throws(ForgeError) -> Void = { _ in }
  ) async throws(ForgeError) -> String {
    let errors = Locked<[UInt8]>([])
    let status = try await connections.stream(
      .shell(line), input: input, on: node, timeout: timeout
    ) { (chunk) throws(ForgeError) in
      switch chunk {
      case .standardOutput(let bytes): try output(bytes)
      case .standardError(let bytes):
        errors.withLock { $0 = Array(($0 + bytes).suffix(Self.errorOutputLimit)) }
      }
    }
    let errorOutput = String(decoding: errors.withLock { $0 }, as: UTF8.self)
      .split(whereSeparator: \.isNewline).joined(separator: " / ")
    if case .exited(let code) = status, acceptedStatuses.contains(code) { return errorOutput }
    throw ForgeError(
      .step, "\(path) cannot be copied", on: node.name.description,
      observed: errorOutput.isEmpty ? "\(status)" : errorOutput,
      next: [.external(.fixNode, NodeReport.sudoAdvice(errorOutput))])
  }

  // MARK: this machine

  private static func isDirectory(_ path: String) -> Bool {
    var isDirectory = false
    return FileManager.default.fileExists(atPath: path, isDirectory: &isDirectory) && isDirectory
  }

  /// Unpacks an archive in a private directory, and moves it to `target` only if it has no special
  /// files, because `tar` creates device files when it runs as root.
  private static func unpack(_ archive: Spool, to target: String) async throws(ForgeError) {
    let files = FileManager.default
    let parent = URL(filePath: target).deletingLastPathComponent().path
    let staging = "\(parent)/.dcosforge-\(UUID())"
    let directory = staging + "/folder"
    defer { try? files.removeItem(atPath: staging) }
    do {
      guard unsafe mkdir(staging, 0o700) == 0, unsafe mkdir(directory, 0o700) == 0 else {
        throw Errno(rawValue: errno)
      }
      _ = try archive.file.seek(offset: 0, from: .start)
    } catch {
      throw ForgeError(.configuration, "cannot be written", on: target, observed: "\(error)")
    }
    try await tar(
      ["--no-same-owner", "--no-same-permissions", "-C", directory, "-xf", "-"],
      input: archive.file,
      on: target)
    do {
      for path in try files.subpathsOfDirectory(atPath: directory) {
        let type = try files.attributesOfItem(atPath: "\(directory)/\(path)")[.type]
        let isHarmless = [.typeDirectory, .typeRegular, .typeSymbolicLink]
          .contains(type as? FileAttributeType)
        guard isHarmless else {
          throw ForgeError(
            .configuration, "is a device, pipe or socket and cannot be copied", on: path,
            next: [
              .external(.changeArguments, "copy the other files and subdirectories separately")
            ])
        }
      }
      guard unsafe rename(directory, target) == 0 else { throw Errno(rawValue: errno) }
    } catch let error as ForgeError {
      throw error
    } catch {
      throw ForgeError(.configuration, "cannot be written", on: target, observed: "\(error)")
    }
  }

  private static func tar(
    _ words: [String], input: FileDescriptor? = nil, output: FileDescriptor? = nil,
    on subject: String
  ) async throws(ForgeError) {
    let result: (isSuccess: Bool, errorOutput: String)
    do {
      let nullDevice = try FileDescriptor.open(
        FilePath("/dev/null"), .readWrite, options: .closeOnExec)
      defer { try? nullDevice.close() }
      let ended = try await Subprocess.run(
        .program("tar", words),
        input: .fileDescriptor(input ?? nullDevice, closeAfterSpawningProcess: false),
        output: .fileDescriptor(output ?? nullDevice, closeAfterSpawningProcess: false),
        error: .string(limit: 1 << 16))
      result = (ended.terminationStatus.isSuccess, ended.standardError)
    } catch let error as SubprocessError where error.code == .executableNotFound {
      throw ForgeError(
        .configuration, "tar is not installed (needed to copy directories)",
        next: [.install(.tar)])
    } catch {
      throw ForgeError(.configuration, "tar cannot be run", on: subject, observed: "\(error)")
    }
    guard result.isSuccess else {
      throw ForgeError(
        .configuration, "the directory cannot be copied", on: subject, observed: result.errorOutput)
    }
  }
}
