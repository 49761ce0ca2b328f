package import ForgeModel

/// The options that make an advised command work on the same cluster as the running one.
///
/// Messages name their commands without them; what prints advice passes it through `advised`. Text
/// of nodes and users never goes that way.
package struct AdvisedOptions: Sendable {
  /// Those of the running command.
  @TaskLocal package static var current = AdvisedOptions()

  /// The options of each command, as words for a shell, by its name such as `snapshot list`.
  fileprivate let commands: [(name: String, options: [String])]

  /// Gives the cluster once its file is read.
  ///
  /// Without this function, no command gets sudo.
  let cluster: (@Sendable () -> ClusterSpec?)?

  package init(_ commands: [String: [String]] = [:], cluster: (@Sendable () -> ClusterSpec?)? = nil)
  {
    self.cluster = cluster
    // `disks list` before `disks`.
    self.commands = commands.map { ($0.key, $0.value) }.sorted { $0.name.count > $1.name.count }
  }

  /// `exec` runs as the login user, and what is advised needs root.
  fileprivate func addingSudo(to text: String) -> String {
    guard let cluster, text.contains("dcosforge exec ") else { return text }
    let spec = cluster()
    return text.replacing(/(dcosforge exec(?: ([^\s\x60<]+))+? -- )(sudo |\x27|\x22)?/) { match in
      let (whole, head, selection, start) = match.output
      let named = NodeName(String(selection)).flatMap { spec?.node($0) }
      let nodes = named.map { [$0] } ?? spec?.nodes
      let isRoot = nodes?.allSatisfy { spec?.ssh.isRoot(on: $0) == true } ?? false
      if isRoot || start == "sudo " { return String(whole) }
      // A single quoted argument is a line for the node's shell.
      return "\(head)sudo " + (start.map { "sh -c \($0)" } ?? "")
    }
  }
}

extension String {
  /// The text with ``AdvisedOptions/current`` after the name of each `dcosforge` command in it.
  ///
  /// A command that starts with a `-c` of its own keeps it.
  package var advised: String {
    let commands = AdvisedOptions.current.commands
    let whole = AdvisedOptions.current.addingSudo(to: self)
    guard !commands.isEmpty else { return whole }
    var text = ""
    var rest = whole[...]
    while let program = rest.firstRange(of: "dcosforge ") {
      let startsWord = rest[..<program.lowerBound].last.map { " `(\n".contains($0) } ?? true
      text += rest[..<program.upperBound]
      rest = rest[program.upperBound...]
      let command = commands.first { name, _ in
        rest.hasPrefix(name)
          && rest.dropFirst(name.count).first.map { " `),;\n".contains($0) } != false
      }
      guard startsWord, let (name, options) = command else { continue }
      rest = rest.dropFirst(name.count)
      let added = options.filter { !($0.hasPrefix("-c ") && rest.hasPrefix(" -c ")) }
      text += ([name] + added).joined(separator: " ")
    }
    return text + rest
  }
}
