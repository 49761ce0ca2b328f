package import ForgeModel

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

package struct BuildRequest: NodeTask {
  package typealias Report = DCOSBuild
  package static let name = "read-packages"
  package var action: String { "reading the DC/OS build" }

  package init() {}

  package var variables: ScriptVariables { ["part": "build"] }
}

package struct ListingRequest: NodeTask {
  package static let name = BuildRequest.name
  package var action: String { "listing \(id)" }

  package let id: PackageID

  package init(of id: PackageID) { self.id = id }

  /// A listing of 64 MiB covers about 200,000 files.
  package var outputLimit: Int { 64 << 20 }
  package var variables: ScriptVariables { ["part": "files", "id": id.description] }

  package func report(of result: CommandResult, on node: NodeName) throws(ForgeError)
    -> PackageListing
  {
    try PackageListing(records(in: result, on: node), of: id, on: node)
  }
}

/// The streaming of a package as a tar archive.
package struct ArchiveRequest: NodeTask {
  package static let name = BuildRequest.name
  package var action: String { "reading \(id)" }

  let id: PackageID
  let excluded: [String]
  package let outputLimit: Int

  package var variables: ScriptVariables {
    ["part": "archive", "id": id.description, "excludes": excluded]
  }

  package func report(of result: CommandResult, on node: NodeName) throws(ForgeError) {
    guard result.succeeded else { throw NodeReport.failure(result, of: action, on: "\(node)") }
  }
}
