package import ForgeModel
import ForgeSupport

/// A DC/OS package on the source node, from which an installer is being rebuilt, compared with the
/// same package on a second node. Nodes keep no checksums of their packages, so only the comparison
/// reveals a manual edit.
package struct ComparedPackage: Sendable {
  package let id: PackageID
  let info: PackageListing.Info
  /// These paths of the package are not copied into the DC/OS installer being reconstructed from a
  /// node. The node wrote them after the installation, so they may hold the cluster's data.
  private var excluded: [String] = []
  /// This is the total size, in bytes, of the package's files that are copied into the DC/OS
  /// installer being reconstructed from a node.
  package private(set) var size: Int64 = 0
  private var entryCount = 0
  /// This digest covers the path and content of every file of the package that is copied into the
  /// DC/OS installer being reconstructed from a node.
  package private(set) var digest = SHA256Sum(hashing: [])

  /// These files of the package may have been edited since DC/OS installed them on the node that
  /// they are copied from. Each is listed as `PACKAGE/PATH`.
  package private(set) var suspect: [String] = []
  /// These files of the package were changed or added only on the node that is used for comparison,
  /// not on the node that it is copied from. Each is listed as `PACKAGE/PATH`.
  package private(set) var changedElsewhere: [String] = []
  /// These files of the package are not copied into the DC/OS installer being reconstructed from a
  /// node, and are listed as `PACKAGE/PATH`. Python's caches are left out too, but not listed.
  package private(set) var leftOut: [String] = []

  /// Compares a package's files on the node that they are copied from with those on a second node,
  /// to find manual edits. Without a second node, every file that was written after the
  /// installation counts as possibly edited.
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

  /// Returns whether the path is one that running services write to, such as the caches, logs and
  /// dumps of Python, Admin Router's nginx and dcos-net.
  private static func isState(_ path: String) -> Bool {
    let parts = path.split(separator: "/")
    let words = parts.last?.split(separator: ".") ?? []
    let isCore = words.first == "core" && words.dropFirst().joined().allSatisfy(\.isNumber)
    return isCore || parts.last == "erl_crash.dump"
      || words.dropFirst().contains { ["log", "pid"].contains($0) }
      || parts.contains { ["__pycache__", "log", "logs"].contains($0) || $0.hasSuffix("_temp") }
  }

  /// This is the request for a tar archive of the package without its excluded paths. Its size
  /// limit allows 16 KiB per entry for tar's headers and long names.
  package var archive: PackageRequest {
    .archive(id, excluding: excluded, limit: Int(size) + (entryCount + 64) << 14)
  }
}
