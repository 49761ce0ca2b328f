import ForgeClusterAccess
import ForgeDCOS
package import ForgeEngine
import ForgeFiles
package import ForgeModel
import ForgeNodeProtocol
package import ForgePlanning
import FoundationEssentials

/// A backup of the masters' data into one archive while the cluster runs.
package struct Backup: Sendable {
  private let spec: ClusterSpec
  private let connections: NodeConnections

  package init(_ spec: ClusterSpec, keys: ClusterKeys, context: ForgeContext) {
    self.spec = spec
    connections = NodeConnections(spec, keys: keys, shell: context.shell)
  }

  /// Returns a new, verified archive, and a warning if ZooKeeper would lose data in a restart. A
  /// database is omitted only if no master can provide them all.
  package func run(
    to path: String, needsNewSnapshot: Bool = false, progress: (String) -> Void = { _ in }
  ) async throws(ForgeError) -> (archive: BackupArchive, danger: ForgeError?) {
    if let unsupported = spec.unsupported { throw unsupported }
    guard !FileManager.default.fileExists(atPath: path) else { throw AtomicFile.existing(path) }
    AtomicFile.removeLeftovers(in: URL(filePath: path).deletingLastPathComponent().path)
    return try await connections.closing { () async throws(ForgeError) in
      let saved = try await NodeBackup(spec, connections: connections).saveVerified(
        to: { _ in path }, allowsPartial: true, needsNewSnapshot: needsNewSnapshot,
        progress: progress)
      return (saved.archive, saved.danger)
    }
  }

  /// Returns why no archive may be deleted. During a restore, a new archive has half-restored data,
  /// and an old one is needed to finish.
  package func reasonToKeepAll() async -> ForgeError? {
    let masters = spec.nodes(.master)
    let answers = await connections.closing { await connections.describe(masters) }
    let descriptions = answers.values.compactMap { try? $0.get() }
    guard !descriptions.isEmpty else {
      return ForgeError(
        .unreachable, "no master could tell whether a restore is unfinished", on: spec.name)
    }
    return UnfinishedRestore(among: descriptions.compactMap(\.restoring))?.error(on: spec.name)
  }
}
