package import ForgeModel
internal import FoundationEssentials

/// A copy of a file that `--force` replaces, named in the style of `cp --backup=numbered`.
package enum NumberedCopy {
  /// Copies a file to `PATH.~N~` and returns that path, or nil if it is missing or equals
  /// `content`. The copy of `check_bins/NAME` is `check_bins.NAME.~N~`, because DC/OS packages and
  /// hashes every file in that directory (`gen/build_deploy/bash.py`).
  package static func keep(_ path: String, unlessItIs content: [UInt8]?) throws(ForgeError)
    -> String?
  {
    let manager = FileManager.default
    let target = try AtomicFile.place(path)
    guard manager.fileExists(atPath: target) else { return nil }
    if let content, manager.contents(atPath: target)?.elementsEqual(content) == true { return nil }
    var stem = path
    var number = 1
    if path.split(separator: "/").dropLast().last == "check_bins",
      let slash = path.lastIndex(of: "/")
    {
      stem.replaceSubrange(slash...slash, with: ".")
    }
    while (try? manager.attributesOfItem(atPath: "\(stem).~\(number)~")) != nil { number += 1 }
    let copy = "\(stem).~\(number)~"
    do {
      try manager.copyItem(atPath: target, toPath: copy)
    } catch {
      throw ForgeError(
        .configuration, "cannot keep a copy before replacing it", on: path, observed: "\(error)",
        next: [
          .external(
            .changeArguments,
            "check that the directory is writable and has free space, or move the file away")
        ])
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
