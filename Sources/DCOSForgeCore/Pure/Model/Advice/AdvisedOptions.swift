/// The context that an ``AdvisedCommand`` needs to act on the same cluster, as the same user.
package struct AdvisedOptions: Sendable {
  @TaskLocal package static var current = AdvisedOptions()

  /// The options to add to each subcommand, such as `["wipe"]: [["-c", "lab.yaml"]]`.
  private let commands: [[String]: [[String]]]
  /// The cluster, once its file has been read. Without it, no command for a node gets `sudo`.
  package let cluster: (@Sendable () -> ClusterSpec?)?
  package var isRoot = true
  package var packageManager = PackageManager.apt

  package init(
    _ commands: [[String]: [[String]]] = [:], cluster: (@Sendable () -> ClusterSpec?)? = nil
  ) {
    self.commands = commands
    self.cluster = cluster
  }

  /// Returns `dcosforge` and the arguments, with any missing options added after the subcommand.
  func dcosforge(_ arguments: [String]) -> [String] {
    for length in [2, 1] where arguments.count >= length {
      let name = Array(arguments.prefix(length))
      guard let options = commands[name] else { continue }
      let rest = arguments.dropFirst(length)
      let own = rest.prefix { $0 != "--" }
      return ["dcosforge"] + name + options.filter { !own.contains($0[0]) }.joined() + rest
    }
    return ["dcosforge"] + arguments
  }
}
