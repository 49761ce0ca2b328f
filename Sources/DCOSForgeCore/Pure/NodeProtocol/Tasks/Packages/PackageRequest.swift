/// The ID of a DC/OS package, such as `mesos--8f3a…`.
package struct PackageID: Hashable, Sendable, CustomStringConvertible {
  package let description: String
  package let name: String

  /// Validates the ID by the rules of pkgpanda/__init__.py, which make it one path component.
  package init?(_ text: String) {
    let parts = text.split(separator: "--", omittingEmptySubsequences: false)
    func consistsOfAllowedCharacters(_ part: Substring, _ punctuation: String) -> Bool {
      !part.isEmpty
        && part.allSatisfy {
          $0.isASCII && ($0.isLetter || $0.isNumber || punctuation.contains($0))
        }
    }
    guard parts.count == 2, text.count <= 200, consistsOfAllowedCharacters(parts[0], "@._+-"),
      consistsOfAllowedCharacters(parts[1], "@._+:"),
      !text.hasPrefix("."), !text.hasPrefix("-")
    else { return nil }
    description = text
    name = String(parts[0])
  }

  /// The archive's path, both inside an installer and on the bootstrap node's web server.
  package var archivePath: String { "packages/\(name)/\(self).tar.xz" }
}

package enum PackageRequest: Hashable, Sendable {
  case build
  case files(PackageID)
  /// A tar archive of a package, of at most `limit` bytes.
  case archive(PackageID, excluding: [String], limit: Int)

  var script: NodeScript {
    let (part, id, excludes): (String, PackageID?, [String]) =
      switch self {
      case .build: ("build", nil, [])
      case .files(let id): ("files", id, [])
      case .archive(let id, let paths, _): ("archive", id, paths)
      }
    return NodeScript(
      [("part", .text(part)), ("id", .text(id?.description ?? "")), ("excludes", .list(excludes))],
      files: [PackageResources.read_packages_sh])
  }

  /// The most bytes that the node may send. A listing of 64 MiB covers about 200,000 files.
  var outputLimit: Int {
    switch self {
    case .build: 1 << 20
    case .files: 64 << 20
    case .archive(_, _, let limit): limit
    }
  }
}
