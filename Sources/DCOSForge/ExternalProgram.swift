import CTerminal
import ForgeModel
import FoundationEssentials
import Glibc
import SystemPackage

/// Finds programs on the workstation, such as `ssh`, and runs them in place of this process.
enum ExternalProgram {
  /// Returns the path of the first executable with this name in `PATH`.
  static func find(_ name: String) -> String? {
    (ProcessInfo.processInfo.environment["PATH"] ?? "").split(separator: ":")
      .map { "\($0)/\(name)" }.first(where: isProgram)
  }

  private static func isProgram(_ path: String) -> Bool {
    var isDirectory = false
    return FileManager.default.fileExists(atPath: path, isDirectory: &isDirectory) && !isDirectory
      && FileManager.default.isExecutableFile(atPath: path)
  }

  /// Replaces this process with the program `words[0]`, as execv(3) does. Returns only if the
  /// program is not in `PATH`.
  static func exec(_ words: [String]) throws {
    guard let path = find(words[0]) else { return }
    _ = OutputQueue.standard.finish()
    var arguments = unsafe words.map { unsafe strdup($0) } + [nil]
    ct_restore()
    unsafe execv(path, &arguments)
    throw ForgeError(
      .configuration, "cannot run \(path)", observed: Errno(rawValue: errno).description)
  }
}
