package import ForgeModel
internal import Glibc
internal import SystemPackage

/// What a file system really does with a file that dcosforge writes. A share may keep no modes, and
/// may not flush on request. Neither is a reason to lose the file, so both are warnings.
package enum LocalFile {
  /// A function in a struct, because Swift 6.3 with `-O` crashes on binding a task-local function.
  package struct Receiver: Sendable {
    private let receive: @Sendable (String) -> Void

    package init(_ receive: @escaping @Sendable (String) -> Void) { self.receive = receive }

    func callAsFunction(_ warning: String) { receive(warning) }
  }

  /// The receiver of those warnings.
  @TaskLocal package static var warn = Receiver { _ in }

  /// The errors of a file system that cannot flush, or of a directory that may not be read.
  private static let unsupported: [Errno] = [
    .invalidArgument, .notSupported, .noFunction, .notPermitted, .permissionDenied,
  ]

  /// Returns a file's permissions in octal, such as `0600`.
  package static func mode(of path: String) -> String {
    var status = stat()
    return unsafe stat(path, &status) == 0 ? octal(status.st_mode) : "unknown"
  }

  static func check(_ path: String, hasMode wanted: mode_t) {
    let found = mode(of: path)
    guard found != octal(wanted) else { return }
    warn(
      "\(path) has mode \(found), because its file system did not accept \(octal(wanted)); "
        + "check who can read it")
  }

  private static func octal(_ mode: mode_t) -> String {
    "0" + String(mode & 0o777 | 0o1000, radix: 8).dropFirst()
  }

  /// Flushes a file or directory to disk. `path` names it in a warning.
  static func flush(_ descriptor: Int32, _ path: String) throws(Errno) {
    guard descriptor < 0 || fsync(descriptor) != 0 else { return }
    let fault = Errno(rawValue: errno)
    guard unsupported.contains(fault) else { throw fault }
    warn("\(path) cannot be flushed to disk (\(fault)), so a power cut may undo recent writes")
  }

  /// Flushes the directory that contains `path`, without which a power cut can undo its creation.
  package static func flushEntry(of path: String) throws(ForgeError) {
    let parent = FilePath(path).removingLastComponent()
    let directory = parent.isEmpty ? "." : parent.string
    let descriptor = unsafe open(directory, O_RDONLY | O_DIRECTORY | O_CLOEXEC)
    defer { if descriptor >= 0 { close(descriptor) } }
    do {
      try flush(descriptor, "the directory \(directory)")
    } catch {
      throw ForgeError(
        .configuration, "cannot be flushed to disk", on: directory, observed: "\(error)",
        next: [.external(.configureHost, "check that disk, or choose another directory")])
    }
  }
}
