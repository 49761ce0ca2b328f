import ForgeKeys
package import ForgeModel
import ForgeSupport
import Foundation

/// The local directory with a cluster's keys, journal and lock. Apart from a cache, it holds only
/// what the hypervisors and nodes cannot provide: private keys, history and backups.
/// `docs/formats.md` lists its files. These need more detail:
///
/// - `hosts/NODE-GENERATION` is a private host key. In a rotation, its successor ends in `.next`.
/// - `hosts/NODE.generation` has the node's generation, which is 1 if the file is missing.
/// - `hosts/decided` has a line `NODE GENERATION` for each replacement that is being recorded.
/// - `hypervisors` has lines with a cluster's number N, a URI and its host, separated by tabs. From
///   the second cluster on, the generations and `decided` are in `generations-N/`.
package struct StateDirectory: Sendable {
  package let path: String
  /// The number, from 1, of this cluster among those of the same name on different hypervisors.
  var cluster = 1

  var generationsPath: String { path + (cluster == 1 ? "/hosts" : "/generations-\(cluster)") }

  /// Refers to the cluster's directory, which need not exist. Throws if others could alter it.
  package init(root: String, cluster: String) throws(ForgeError) {
    guard !root.isEmpty else {
      throw ForgeError(
        .configuration, "the state directory path is empty",
        next: [.external(.changeArguments, "pass a directory to --state-dir, or omit the option")])
    }
    path = root + "/" + cluster
    try PrivateFile.checkDirectory(path)
  }

  func make() throws(ForgeError) {
    DirectoryInfo(path: path).makeParentsForSudoUser()
    try PrivateFile.makeDirectory(path + "/hosts")
    if cluster > 1 { try PrivateFile.makeDirectory(generationsPath) }
  }

  /// Throws if a run could not create or lock the directory. Nothing is created.
  package func checkUsable() throws(ForgeError) {
    let directory = DirectoryInfo(path: path)
    if let obstacle = directory.obstacleToWriting(.mebibytes(1)) {
      throw ForgeError(
        .configuration, "cannot be written", on: path, observed: obstacle,
        next: [
          .external(
            .changeArguments,
            "correct that, run as its owner, or choose another directory with --state-dir")
        ])
    }
    try PrivateFile.checkParent(directory.nearest)
    // Test `flock` on the SSH key file if it exists, because NFS grants a lock on a directory
    // without contacting the server.
    let hasKey = FileManager.default.fileExists(atPath: userKeyPath)
    try ClusterLock.checkSupport(at: hasKey ? userKeyPath : directory.nearest)
  }

  package static func defaultRoot(environment: [String: String]) throws(ForgeError) -> String {
    if let root = environment["DCOSFORGE_STATE_DIR"], !root.isEmpty {
      return root.expandingHome(environment)
    }
    if let home = environment["XDG_STATE_HOME"], home.hasPrefix("/") { return home + "/dcosforge" }
    guard let home = environment["HOME"], home.hasPrefix("/") else {
      throw ForgeError(
        .configuration, "cannot determine the state directory", observed: "HOME is not set",
        next: [.external(.changeArguments, "specify a directory with --state-dir")])
    }
    return home + "/.local/state/dcosforge"
  }

  package var journalPath: String { path + "/journal.ndjson" }
  package var reportPath: String { path + "/report.html" }
  /// The private key that logs in to the nodes.
  package var userKeyPath: String { path + "/id_ed25519" }
  package var knownHostsPath: String { path + "/known_hosts" }
  /// The directory of the backups, or its target if it is a link to another disk.
  package var backupsPath: String {
    let own = path + "/backups"
    let isLink = (try? FileManager.default.destinationOfSymbolicLink(atPath: own)) != nil
    return isLink ? URL(filePath: own).resolvingSymlinksInPath().path : own
  }
  /// The directory of downloaded images and checksums.
  package var cachePath: String { path + "/cache" }
}
