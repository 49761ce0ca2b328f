import ArgumentParser
import ForgeModel
import ForgeSupport

/// The `-c` and `--state-dir` options of this command line, which suggested commands repeat.
struct GivenOptions {
  var config: String?
  var stateDir: String?
  /// The cluster, or nil until the cluster file has been read.
  var cluster: ClusterSpec?

  /// This process's options, which each option group stores here in its `validate()` method.
  static let parsed = Locked(GivenOptions())

  private static let withoutCluster = ["explain", "config schema"]
  private static let withoutState = ["validate", "rehearse", "config show", "render config"]
  /// The commands that write the cluster file. They ignore `$DCOSFORGE_CONFIG`, and for them `-c -`
  /// does not mean standard input.
  private static let writers = ["init", "import"]

  /// Returns the options to add to each suggested command. `variable` is `$DCOSFORGE_CONFIG`.
  func advised(variable: String?, cluster: (@Sendable () -> ClusterSpec?)? = nil) -> AdvisedOptions
  {
    var commands: [[String]: [[String]]] = [:]
    for words in Self.names(below: DCOSForge.self) {
      let name = words.joined(separator: " ")
      guard !Self.withoutCluster.contains(name) else { continue }
      if Self.writers.contains(name) {
        let file = (config ?? variable).flatMap { ["", "-"].contains($0) ? nil : $0 }
        commands[words] = Self.option("-c", file)
      } else {
        let state = Self.withoutState.contains(name) ? nil : stateDir
        commands[words] = Self.option("-c", config) + Self.option("--state-dir", state)
      }
    }
    return AdvisedOptions(commands, cluster: cluster)
  }

  /// Returns the full names of all runnable subcommands of `parent`, such as `snapshot list`.
  private static func names(below parent: any ParsableCommand.Type) -> [[String]] {
    parent.configuration.subcommands.flatMap { command -> [[String]] in
      let name = command._commandName
      let children = names(below: command)
      let runs = children.isEmpty || command.configuration.defaultSubcommand != nil
      return (runs ? [[name]] : []) + children.map { [name] + $0 }
    }
  }

  private static func option(_ name: String, _ path: String?) -> [[String]] {
    // The argument parser would mistake a path with a leading hyphen for an option.
    path.map { [[name, $0.hasPrefix("-") && $0 != "-" ? "./" + $0 : $0]] } ?? []
  }
}
