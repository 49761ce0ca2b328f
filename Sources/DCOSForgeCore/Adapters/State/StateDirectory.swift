import ForgeKeys
package import ForgeModel
import ForgeSupport
import Foundation

/// Represents the local directory that contains a cluster's keys, journal and lock. The cluster's
/// actual state is always read from the hypervisors and the nodes. This directory contains only
/// what they cannot provide (private keys, history and backups), plus a cache. `docs/formats.md`
/// lists its files.
package struct StateDirectory: Sendable {
  package let path: String
  /// Selects one of the clusters that share this name on different hypervisors. They are numbered
  /// from 1.
  var cluster = 1

  /// The files that contain each node's generation (its wipe counter) are stored in this directory.
  var generationsPath: String { path + (cluster == 1 ? "/hosts" : "/generations-\(cluster)") }

  /// Refers to the cluster's directory under `root`, which does not need to exist. Throws a
  /// `configuration` error if it exists and other users could tamper with it.
  package init(root: String, cluster: String) throws(ForgeError) {
    guard !root.isEmpty else {
      throw ForgeError(
        .configuration, "the state directory path is empty",
        next: [.external(.changeArguments, "pass a directory to --state-dir, or omit the option")])
    }
    path = root + "/" + cluster
    try PrivateFile.checkDirectory(path)
  }

  /// Creates the directory with mode 0700 if it does not exist.
  func make() throws(ForgeError) {
    DirectoryInfo(path: path).makeParentsForSudoUser()
    try PrivateFile.makeDirectory(path + "/hosts")
    if cluster > 1 { try PrivateFile.makeDirectory(generationsPath) }
  }

  /// Throws the error that would prevent a run from creating or locking the directory. Nothing is
  /// created.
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

  /// Returns `$DCOSFORGE_STATE_DIR`, or else `$XDG_STATE_HOME/dcosforge`, or else
  /// `~/.local/state/dcosforge`. Throws a `configuration` error if neither of those variables nor
  /// `HOME` is set.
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
  /// This file contains the private key that logs in to the nodes.
  package var userKeyPath: String { path + "/id_ed25519" }
  package var knownHostsPath: String { path + "/known_hosts" }
  package var backupsPath: String { path + "/backups" }
  /// Downloaded images and checksums are cached in this directory.
  package var cachePath: String { path + "/cache" }
}
