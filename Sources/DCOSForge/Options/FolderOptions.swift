import ArgumentParser
import DCOSForgeCore
import ForgeModel
import FoundationEssentials

/// The option that names the folder of all clusters' state folders.
struct FolderOptions: ParsableArguments {
  @Option(
    help: ArgumentHelp(
      "The folder that holds the state folders of all clusters.",
      discussion: "Default: $DCOSFORGE_STATE_DIR, else ~/.local/state/dcosforge.",
      valueName: "folder"), completion: .directory)
  var stateDir: String?

  /// Reads the cluster file and what the cluster's state folder holds.
  func open(_ cluster: ClusterOptions) throws -> Session {
    let (spec, file, warnings) = try cluster.cluster()
    let folder = try StateFolder(root: root, cluster: spec.name)
    let (user, keys) = try folder.readKeys(for: spec)
    return Session(
      spec: spec, file: file, warnings: warnings, folder: folder, user: user, keys: keys)
  }

  /// The folder.
  var root: String {
    get throws(ForgeError) {
      if let stateDir { return stateDir.asPath }
      return try StateFolder.defaultRoot(environment: ProcessInfo.processInfo.environment)
    }
  }
}
