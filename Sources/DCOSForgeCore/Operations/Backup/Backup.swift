import ForgeClusterAccess
import ForgeDCOS
package import ForgeEngine
package import ForgeModel
import ForgeNodeProtocol
package import ForgePlanning
import ForgeState
import FoundationEssentials

/// Saves the masters' data in one archive while the cluster runs.
package struct Backup: Sendable {
  private let spec: ClusterSpec
  private let connections: NodeConnections

  package init(_ spec: ClusterSpec, keys: ClusterKeys, context: ForgeContext) {
    self.spec = spec
    connections = NodeConnections(spec, keys: keys, shell: context.shell)
  }

  /// Returns the archive as it reads back, and the names of the files that it lacks.
  package func run(
    to path: String, progress: (String) -> Void = { _ in }
  ) async throws(ForgeError) -> (archive: BackupArchive, missing: String) {
    if let unsupported = spec.unsupported { throw unsupported }
    guard !FileManager.default.fileExists(atPath: path) else {
      throw ForgeError(.refused, "already exists", on: path, advice: "name a new file")
    }
    let report = try await connections.closing { () async throws(ForgeError) in
      let backup = NodeBackup(spec, connections: connections)
      let source = try await backup.source()
      progress("Backing up on \(source.name) …")
      return try await backup.save(source, includingData: true, to: path)
    }
    progress("Verifying \(path) …")
    do throws(ForgeError) {
      return (try await BackupArchive.read(path), report.missing)
    } catch {
      try? FileManager.default.removeItem(atPath: path)
      throw error
    }
  }
}
