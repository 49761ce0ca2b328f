import ForgeEngine
import ForgeKeys
import ForgeModel
import ForgePorts
import ForgePrograms
import ForgeSupport
internal import FoundationEssentials
internal import Glibc
internal import Subprocess
internal import SystemPackage

/// A download with curl that resumes where an earlier attempt or run stopped. The data goes to
/// `PATH.partial`, whose lock curl inherits, so a new run waits for any curl that a killed run left
/// behind. `PATH.headers` has the HTTP headers of the response that delivered the first byte.
struct Download: Sendable {
  let source: ArtifactSource
  /// The name of the file in error messages.
  let what: String
  let path: String
  let clock = SystemClock()

  private var partial: String { path + ".partial" }
  private var headersPath: String { path + ".headers" }
  private var isDone: Bool { FileManager.default.fileExists(atPath: path) }

  /// The most consecutive attempts that receive no new bytes.
  private static let attempts = 3
  /// The exit codes of curl(1) for an interrupted or stalled transfer.
  private static let interruptions: Set<Int32> = [18, 28, 52, 55, 56, 92]
  /// curl's exit code for a failure to write its output.
  private static let cannotWrite: Int32 = 23
  /// curl's exit code for a server that answers a range request with the whole file.
  private static let cannotResume: Int32 = 33

  func run(
    advice: String, progress: @escaping @Sendable (Int64, Int64) -> Void
  ) async throws(ForgeError) {
    guard !isDone else { return }
    guard let (file, _) = try PrivateFile.open(partial, for: .updating) else {
      throw saveError("the file cannot be created")
    }
    defer { try? file.close() }
    let failure = await withTaskGroup(of: Void.self) { group -> (any Error)? in
      group.addTask {
        while (try? await clock.sleep(for: .milliseconds(250))) != nil {
          let done = size(of: file)
          if done > 0 { progress(done, header("content-length").flatMap { Int64($0) } ?? 0) }
        }
      }
      defer { group.cancelAll() }
      do { try await complete(file, advice: advice) } catch { return error }
      return nil
    }
    // Unlock explicitly, because a child process may have a copy of the descriptor between its fork
    // and its exec.
    _ = flock(file.rawValue, LOCK_UN)
    switch failure {
    case nil: return
    case let error as ForgeError: throw error
    case is CancellationError: throw .stopped
    case let error as SubprocessError where error.code == .executableNotFound:
      throw ForgeError(
        .configuration, "\(what) cannot be downloaded", on: source.place,
        observed: "curl is not installed", next: [.install(.curl)])
    case let error?: throw saveError("\(error)")
    }
  }

  private func complete(_ file: FileDescriptor, advice: String) async throws {
    while flock(file.rawValue, LOCK_EX | LOCK_NB) != 0 {
      guard errno == EWOULDBLOCK else { throw Errno(rawValue: errno) }
      try await clock.sleep(for: .milliseconds(100))
    }
    if !isDone {
      try await transfer(to: file, advice: advice)
      let failure = try await blocking { fsync(file.rawValue) == 0 ? nil : Errno(rawValue: errno) }
      if let failure { throw failure }
      guard unsafe rename(partial, path) == 0 else { throw Errno(rawValue: errno) }
    }
    for path in [partial, headersPath] { try? FileManager.default.removeItem(atPath: path) }
  }

  private func transfer(to file: FileDescriptor, advice: String) async throws {
    var most = size(of: file)
    var attemptsWithoutProgress = 0
    while true {
      // Start over if there is no ETag or Last-Modified date for `If-Range` and no checksum,
      // because the partial file may not match what the server has now.
      if validator == nil, source.sha256 == nil { try file.resize(to: 0) }
      let offset = try file.seek(offset: 0, from: .end)
      let length = header("content-length").flatMap { Int64($0) }
      if offset > 0, offset == length { return }
      let result = try await Subprocess.run(
        .program("curl", curlArguments(from: offset)),
        input: .string(curlConfiguration),
        output: .fileDescriptor(file, closeAfterSpawningProcess: false),
        error: .string(limit: 1 << 16))
      try Task.checkCancellation()
      let status: Int32 = if case .exited(let code) = result.terminationStatus { code } else { -1 }
      let message: String = result.standardError
      if status == 0, offset == 0 || size(of: file) == length ?? size(of: file) { return }
      if status == Self.cannotWrite { throw saveError(message) }
      if offset > 0, status == 0 || status == Self.cannotResume || message.contains("error: 416") {
        try file.resize(to: 0)
        continue
      }
      attemptsWithoutProgress = size(of: file) > most ? 0 : attemptsWithoutProgress + 1
      most = max(most, size(of: file))
      let isTransient = Self.interruptions.contains(status) || message.contains("error: 5")
      guard isTransient, attemptsWithoutProgress < Self.attempts else {
        let resumes =
          isTransient && size(of: file) > 0 && (validator != nil || source.sha256 != nil)
        throw ForgeError(
          .configuration, "\(what) cannot be downloaded", on: source.place, observed: message,
          next: [
            .external(
              .provideFile, resumes ? "run the command again to resume the download" : advice)
          ],
          disposition: .retry, code: .downloadFailed)
      }
      try await clock.sleep(for: .seconds(attemptsWithoutProgress))
    }
  }

  private func size(of file: FileDescriptor) -> Int64 {
    var status = stat()
    return unsafe fstat(file.rawValue, &status) == 0 ? Int64(status.st_size) : 0
  }

  /// Returns a header of the final response, ignoring those of redirects and proxies.
  private func header(_ name: String) -> String? {
    let text = String(
      decoding: FileManager.default.contents(atPath: headersPath) ?? Data(), as: UTF8.self)
    let lines = text.split(whereSeparator: \.isNewline).reversed().prefix { !$0.hasPrefix("HTTP/") }
    return lines.first { $0.lowercased().hasPrefix(name + ":") }
      .map { String($0.dropFirst(name.count + 1).drop(while: \.isWhitespace)) }
  }

  /// The value for `If-Range`: a strong ETag or else Last-Modified (RFC 9110, section 13.1.5).
  private var validator: String? {
    header("etag").flatMap { $0.hasPrefix("W/") ? nil : $0 } ?? header("last-modified")
  }

  private func saveError(_ observed: String) -> ForgeError {
    saveError(observed, room: DirectoryInfo(path: partial).room)
  }

  /// Returns the error for a failed write. curl gives no cause, so `room` is the disk's free space.
  func saveError(_ observed: String, room: ByteCount?) -> ForgeError {
    let isFull = room.map { $0 < .mebibytes(1) } ?? false
    return ForgeError(
      .configuration, "the download of \(what) cannot be saved", on: partial,
      observed: isFull ? "the local disk is full" : observed,
      next: [
        .external(
          .changeArguments,
          isFull
            ? "free up space on that file system, then run the command again"
            : "check the directory's owner and free space")
      ])
  }

  /// Returns curl's arguments, under which an https URL may redirect only to https.
  func curlArguments(from offset: Int64) -> [String] {
    let range =
      ["--continue-at", "\(offset)"] + (validator.map { ["--header", "If-Range: \($0)"] } ?? [])
    return [
      "--disable", "--fail", "--location", "--silent", "--show-error", "--globoff",
      "--proto", "=http,https",
      "--proto-redir", source.location.hasPrefix("https://") ? "=https" : "=http,https",
      "--connect-timeout", "20", "--speed-limit", "1000", "--speed-time", "60", "--config", "-",
    ] + (offset == 0 ? ["--dump-header", headersPath] : range)
  }

  /// A curl configuration with the URL. It is sent on standard input, because the URL may contain a
  /// password and other users can see process arguments.
  var curlConfiguration: String {
    let quoted = source.location.replacing("\\", with: "\\\\").replacing("\"", with: "\\\"")
    return "url = \"\(quoted.replacing("\n", with: ""))\"\n"
  }
}
