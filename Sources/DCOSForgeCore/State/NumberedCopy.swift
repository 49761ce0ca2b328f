package import ForgeModel
internal import FoundationEssentials

/// The copy that `--force` leaves of a file that it replaces, named as `cp --backup=numbered` does.
package enum NumberedCopy {
  /// Copies a regular file to `PATH.~N~`, unless it has this content already; returns that path.
  ///
  /// Throws category `configuration`.
  package static func keep(_ path: String, unlessItIs content: [UInt8]?) throws(ForgeError)
    -> String?
  {
    let manager = FileManager.default
    let target = try AtomicFile.place(path)
    guard manager.fileExists(atPath: target) else { return nil }
    if let content, manager.contents(atPath: target)?.elementsEqual(content) == true { return nil }
    var number = 1
    while (try? manager.attributesOfItem(atPath: "\(path).~\(number)~")) != nil { number += 1 }
    let copy = "\(path).~\(number)~"
    do {
      try manager.copyItem(atPath: target, toPath: copy)
    } catch {
      throw ForgeError(
        .configuration, "cannot keep a copy before replacing it", on: path, observed: "\(error)",
        advice: "check that the directory is writable and has free space, or move the file away")
    }
    return copy
  }

  static func isCopy(_ name: String) -> Bool {
    guard let suffix = name.split(separator: ".").last, suffix.first == "~", suffix.last == "~"
    else {
      return false
    }
    return UInt(suffix.dropFirst().dropLast()) != nil
  }
}
