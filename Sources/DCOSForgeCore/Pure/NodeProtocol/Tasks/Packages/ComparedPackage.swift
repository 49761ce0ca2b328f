package import ForgeModel
import ForgeSupport

/// A DC/OS package for a recovered installer, compared between the node that it is copied from and
/// a second node. Nodes keep no checksums of packages, so only this reveals a manual edit.
package struct ComparedPackage: Sendable {
  package let id: PackageID
  let info: PackageListing.Info
  /// The paths not to copy, which were written after the installation and may hold cluster data.
  private var excluded: [String] = []
  /// The total size of the copied files, in bytes.
  package private(set) var size: Int64 = 0
  private var entryCount = 0
  /// A digest of the path and content of every copied file.
  package private(set) var digest = SHA256Sum(hashing: [])

  /// The files that may have been edited on the source node, as `PACKAGE/PATH`.
  package private(set) var suspect: [String] = []
  /// The files that were changed or added only on the second node, as `PACKAGE/PATH`.
  package private(set) var changedElsewhere: [String] = []
  /// The files that are not copied, as `PACKAGE/PATH`. Python's caches are not listed.
  package private(set) var leftOut: [String] = []

  /// Compares two listings. Without `second`, every file written after the installation is suspect.
  package init(_ id: PackageID, source: PackageListing, second: PackageListing?) {
    self.id = id
    info = source.info
    let others = second?.entries ?? source.entries.filter { !$1.isWritten || $1.isDirectory }
    var hash = SHA256()
    for (path, own) in source.entries.sorted(by: { $0.key < $1.key }) {
      let other = others[path]
      let name = "\(id.name)/\(path)"
      let isState = Self.isState(path)
      // nginx's `_temp` directories are kept, because it needs them. Their subdirectories are
      // excluded, because nginx could not write to them once they belong to root.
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

  /// Returns whether services such as Python, Admin Router and dcos-net write to the path.
  private static func isState(_ path: String) -> Bool {
    let parts = path.split(separator: "/")
    let words = parts.last?.split(separator: ".") ?? []
    let isCore = words.first == "core" && words.dropFirst().joined().allSatisfy(\.isNumber)
    return isCore || parts.last == "erl_crash.dump"
      || words.dropFirst().contains { ["log", "pid"].contains($0) }
      || parts.contains { ["__pycache__", "log", "logs"].contains($0) || $0.hasSuffix("_temp") }
  }

  /// The request for a tar archive, whose limit allows 16 KiB per entry for headers and long names.
  package var archive: ArchiveRequest {
    ArchiveRequest(id: id, excluded: excluded, outputLimit: Int(size) + (entryCount + 64) << 14)
  }
}
