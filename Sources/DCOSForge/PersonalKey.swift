import FoundationEssentials
import Glibc

/// The operator's own public SSH key, as opposed to the user key of a state directory.
enum PersonalKey {
  static let path = ".ssh/id_ed25519.pub"

  static func read() -> String? {
    guard let home = ProcessInfo.processInfo.environment["HOME"], home.hasPrefix("/") else {
      return nil
    }
    let file = "\(home)/\(path)"
    var status = stat()
    // Only a regular file is read, because reading a FIFO or a device would block.
    guard unsafe stat(file, &status) == 0, status.st_mode & S_IFMT == S_IFREG,
      status.st_size < 4096, let data = FileManager.default.contents(atPath: file)
    else { return nil }
    return String(decoding: data, as: UTF8.self)
  }
}
