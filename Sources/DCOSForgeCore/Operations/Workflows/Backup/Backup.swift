import ForgeClusterAccess
import ForgeDCOS
package import ForgeEngine
package import ForgeModel
import ForgeNodeProtocol
package import ForgePlanning
import ForgeState
import FoundationEssentials

/// A backup of the masters' data into one archive while the cluster runs.
package struct Backup: Sendable {
  private let spec: ClusterSpec
  private let connections: NodeConnections

  package init(_ spec: ClusterSpec, keys: ClusterKeys, context: ForgeContext) {
    self.spec = spec
    connections = NodeConnections(spec, keys: keys, shell: context.shell)
  }

  /// Returns a new, verified archive and the names of any files that it lacks. The masters are
  /// tried in turn. A database is omitted only if no master can provide them all.
  package func run(
    to path: String, progress: (String) -> Void = { _ in }
  ) async throws(ForgeError) -> (archive: BackupArchive, missing: String) {
    if let unsupported = spec.unsupported { throw unsupported }
    guard !FileManager.default.fileExists(atPath: path) else {
      throw ForgeError(
        .refused, "already exists", on: path,
        next: [.external(.moveForeignObject, "name a new file, or move that one away")])
    }
    return try await connections.closing { () async throws(ForgeError) in
      let backup = NodeBackup(spec, connections: connections)
      let sources = try await backup.sources()
      var failures: [ForgeError] = []
      var candidates = sources.map { (master: $0, isPartial: false) }[...]
      while let (master, isPartial) = candidates.popFirst() {
        progress("Backing up on \(master.name)\(isPartial ? ", without what is down" : "") …")
        do throws(ForgeError) {
          let archive = try await backup.saveVerified(
            master, isPartial: isPartial, to: path, progress: progress)
          return (archive, archive.missing)
        } catch  where [.step, .unreachable, .timeout].contains(error.category) {
          progress("\(error)")
          failures.append(error)
          if !isPartial, error.code == .databaseDown { candidates.append((master, true)) }
        }
      }
      var error = failures[failures.count - 1]
      error.observed = failures.map(\.description).joined(separator: "\n")
      error.summary = "the backup failed on every master"
      error.subject = ""
      throw error
    }
  }
}
