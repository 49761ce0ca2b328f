package import ForgeModel
import ForgeSupport

/// A package on the node that it is recovered from, checked against a second node.
///
/// Nodes keep no checksums of their packages, so only the comparison shows an edit by hand.
package struct ComparedPackage: Sendable {
  package let id: PackageID
  let info: PackageListing.Info
  /// What the source node has written for itself; it may hold the cluster's data.
  private var excluded: [String] = []
  /// The bytes of the files that are recovered.
  package private(set) var size: Int64 = 0
  private var entryCount = 0
  /// Changes with any file that is recovered.
  package private(set) var digest = SHA256Sum(hashing: [])

  /// The files that may not be DC/OS's own on the source node, as `PACKAGE/PATH`.
  package private(set) var suspect: [String] = []
  /// Those that only the second node has changed or added.
  package private(set) var changedElsewhere: [String] = []
  /// Those that are not recovered, without Python's caches.
  package private(set) var leftOut: [String] = []

  /// Without a second node, every file that was written after the installation is suspect.
  package init(_ id: PackageID, source: PackageListing, second: PackageListing?) {
    self.id = id
    info = source.info
    let others = second?.entries ?? source.entries.filter { !$1.isWritten || $1.isDirectory }
    var hash = SHA256()
    for (path, own) in source.entries.sorted(by: { $0.key < $1.key }) {
      let other = others[path]
      let name = "\(id.name)/\(path)"
      let isState = Self.isState(path)
      // nginx needs its directories, but could not write to subdirectories that belong to root.
      let isUsed =
        own.isDirectory
        ? own.isWritten && path.contains("_temp/")
        : isState && (own.isWritten || own.content != other?.content)
      if isUsed || own.isWritten && other == nil && second != nil {
        excluded.append(path)
        if !own.isDirectory, !path.contains("__pycache__") { leftOut.append(name) }
        continue
      }
      hash.update(Array("\(path)\0\(own.content ?? "")\0".utf8).span)
      size = size + own.size
      entryCount = entryCount + 1
      guard !isState, !own.isDirectory else { continue }
      if own.content == nil || own.isWritten && other?.isWritten != false {
        suspect.append(name)
      } else if own.content != other?.content {
        if other?.isWritten == true { changedElsewhere.append(name) } else { suspect.append(name) }
      }
    }
    for (path, other) in others.sorted(by: { $0.key < $1.key })
    where source.entries[path] == nil && !other.isDirectory && !Self.isState(path) {
      let name = "\(id.name)/\(path)"
      if other.isWritten { changedElsewhere.append(name) } else { suspect.append(name) }
    }
    digest = SHA256Sum(hash)
  }

  /// Whether services write there while they run: Python, Admin Router's nginx and dcos-net.
  private static func isState(_ path: String) -> Bool {
    let parts = path.split(separator: "/")
    let words = parts.last?.split(separator: ".") ?? []
    let isCore = words.first == "core" && words.dropFirst().joined().allSatisfy(\.isNumber)
    return isCore || parts.last == "erl_crash.dump"
      || words.dropFirst().contains { ["log", "pid"].contains($0) }
      || parts.contains { ["__pycache__", "log", "logs"].contains($0) || $0.hasSuffix("_temp") }
  }

  /// The limit leaves 16 KiB an entry for tar's headers and long names.
  package var archive: PackageRequest {
    .archive(id, excluding: excluded, limit: Int(size) + (entryCount + 64) << 14)
  }
}
