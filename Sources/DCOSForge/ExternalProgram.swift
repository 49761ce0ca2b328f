import CTerminal
import ForgeModel
import FoundationEssentials
import Glibc
import SystemPackage

/// A program on the workstation, such as `ssh`, that runs in place of this process.
enum ExternalProgram {
  static func find(_ name: String) -> String? {
    (ProcessInfo.processInfo.environment["PATH"] ?? "").split(separator: ":")
      .map { "\($0)/\(name)" }.first(where: isProgram)
  }

  private static func isProgram(_ path: String) -> Bool {
    var isDirectory = false
    return FileManager.default.fileExists(atPath: path, isDirectory: &isDirectory) && !isDirectory
      && FileManager.default.isExecutableFile(atPath: path)
  }

  /// Replaces this process with the program `words[0]`. Returns only if it is not in `PATH`.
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
