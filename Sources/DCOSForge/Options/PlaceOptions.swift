import ArgumentParser
import ForgeNodeProtocol

/// The options that say which cluster it is, and where its state folder is.
struct PlaceOptions: ParsableArguments {
  @OptionGroup var cluster: ClusterOptions
  @OptionGroup var folder: FolderOptions

  /// These options as they were given, for a command that is advised; each after a blank.
  var arguments: String {
    [("-c", cluster.config), ("--state-dir", folder.stateDir)].map { name, value in
      value.flatMap { try? ShellCommand.quoted($0) }.map { " \(name) \($0)" } ?? ""
    }.joined()
  }

  /// Reads the cluster file and opens the cluster's state folder.
  func open() throws -> Session { try folder.open(cluster) }
}
