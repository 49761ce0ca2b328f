import ForgeKeys
package import ForgeModel
import ForgeSupport
import Foundation

/// The folder on this machine that holds a cluster's keys, journal and lock.
///
/// What is true of the cluster is asked from the world; this folder holds what the world cannot
/// give back (private keys, history, backups) and a cache. `docs/formats.md` lists its files.
package struct StateDirectory: Sendable {
  /// The folder's path.
  package let path: String
  /// Which of the clusters of this name it is for, counted from 1.
  var cluster = 1

  /// The directory with the nodes' generations.
  var generationsPath: String { path + (cluster == 1 ? "/hosts" : "/generations-\(cluster)") }

  /// Names the folder of a cluster below `root`; it need not be there.
  ///
  /// Throws category `configuration` when it is there and cannot be trusted.
  package init(root: String, cluster: String) throws(ForgeError) {
    guard !root.isEmpty else {
      throw ForgeError(
        .configuration, "the state directory path is empty",
        advice: "pass a directory to --state-dir, or omit the option")
    }
    path = root + "/" + cluster
    try PrivateFile.checkDirectory(path)
  }

  /// Makes the folder with mode 0700 unless it is there.
  func make() throws(ForgeError) {
    DirectoryInfo(path: path).makeParentsForSudoUser()
    try PrivateFile.makeDirectory(path + "/hosts")
    if cluster > 1 { try PrivateFile.makeDirectory(generationsPath) }
  }

  /// Throws what would stop a run from creating or locking the directory; creates nothing.
  package func checkUsable() throws(ForgeError) {
    let directory = DirectoryInfo(path: path)
    if let obstacle = directory.obstacleToWriting(.mebibytes(1)) {
      throw ForgeError(
        .configuration, "cannot be written", on: path, observed: obstacle,
        advice: "correct that, run as its owner, or choose another directory with --state-dir")
    }
    try PrivateFile.checkParent(directory.nearest)
    // NFS locks a directory without asking its server, so a file is the better test.
    let hasKey = FileManager.default.fileExists(atPath: userKeyPath)
    try ClusterLock.checkSupport(at: hasKey ? userKeyPath : directory.nearest)
  }

  /// `$DCOSFORGE_STATE_DIR`, else `$XDG_STATE_HOME/dcosforge`, else `~/.local/state/dcosforge`.
  ///
  /// Throws category `configuration` when none of them is set.
  package static func defaultRoot(environment: [String: String]) throws(ForgeError) -> String {
    if let root = environment["DCOSFORGE_STATE_DIR"], !root.isEmpty {
      return root.expandingHome(environment)
    }
    if let home = environment["XDG_STATE_HOME"], home.hasPrefix("/") { return home + "/dcosforge" }
    guard let home = environment["HOME"], home.hasPrefix("/") else {
      throw ForgeError(
        .configuration, "cannot determine the state directory", observed: "HOME is not set",
        advice: "specify a directory with --state-dir")
    }
    return home + "/.local/state/dcosforge"
  }

  /// Where the journal is.
  package var journalPath: String { path + "/journal.ndjson" }
  /// Where the page about the cluster is.
  package var reportPath: String { path + "/report.html" }
  /// Where the user's private key is.
  package var userKeyPath: String { path + "/id_ed25519" }
  /// Where the nodes' public host keys are, in known_hosts form.
  package var knownHostsPath: String { path + "/known_hosts" }
  /// Where backups are, a folder each.
  package var backupsPath: String { path + "/backups" }
  /// Where downloaded images and checksums are kept.
  package var cachePath: String { path + "/cache" }
}
