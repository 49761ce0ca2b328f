import ArgumentParser
import ForgeEvents
import ForgeModel
import ForgeNodeProtocol
import ForgeSupport

/// The `-c` and `--state-dir` of the command line, which advised commands repeat.
struct GivenOptions {
  var config: String?
  var stateDir: String?
  /// Set when the cluster file is read.
  var cluster: ClusterSpec?

  /// What the parser has found; the declarations of the options record it when they are validated.
  static let parsed = Locked(GivenOptions())

  private static let withoutCluster = ["explain", "config schema"]
  private static let withoutState = [
    "validate", "rehearse", "config show", "render config", "endpoints", "dcos-cli",
  ]
  /// They write the cluster file: they do not read `$DCOSFORGE_CONFIG`, and `-` is not their input.
  private static let writers = ["init", "import"]

  /// The options for each command that takes some; `variable` is `$DCOSFORGE_CONFIG`.
  func advised(variable: String?, cluster: (@Sendable () -> ClusterSpec?)? = nil) -> AdvisedOptions
  {
    var commands: [String: [String]] = [:]
    for name in Self.names(below: DCOSForge.self) where !Self.withoutCluster.contains(name) {
      if Self.writers.contains(name) {
        let file = (config ?? variable).flatMap { ["", "-"].contains($0) ? nil : $0 }
        commands[name] = Self.option("-c", file)
      } else {
        let state = Self.withoutState.contains(name) ? nil : stateDir
        commands[name] = Self.option("-c", config) + Self.option("--state-dir", state)
      }
    }
    return AdvisedOptions(commands.filter { !$0.value.isEmpty }, cluster: cluster)
  }

  /// The commands that run, such as `snapshot list`.
  private static func names(below parent: any ParsableCommand.Type) -> [String] {
    parent.configuration.subcommands.flatMap { command -> [String] in
      let name = command._commandName
      let children = names(below: command)
      let runs = children.isEmpty || command.configuration.defaultSubcommand != nil
      return (runs ? [name] : []) + children.map { "\(name) \($0)" }
    }
  }

  private static func option(_ name: String, _ path: String?) -> [String] {
    guard var path else { return [] }
    // The parser would take it for an option.
    if path.hasPrefix("-"), path != "-" { path = "./" + path }
    let isPlain =
      !path.isEmpty && path.allSatisfy { $0.isLetter || $0.isNumber || "/._-".contains($0) }
    return (isPlain ? path : try? ShellCommand.quoted(path)).map { ["\(name) \($0)"] } ?? []
  }
}
