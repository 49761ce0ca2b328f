package import ForgeModel

/// Contains the options that a suggested `dcosforge` command needs in order to act on the same
/// cluster as the running command.
///
/// Messages name commands without these options, and the code that prints a message adds them with
/// `advised`. Text that comes from nodes or users must never be passed through `advised`.
package struct AdvisedOptions: Sendable {
  /// These are the options of the running command.
  @TaskLocal package static var current = AdvisedOptions()

  /// Pairs each command name, such as `snapshot list`, with its options, already quoted for a
  /// shell.
  fileprivate let commands: [(name: String, options: [String])]

  /// This closure returns the current cluster, or nil if the cluster file has not been read yet.
  ///
  /// It determines whether suggested `dcosforge exec` commands need `sudo`, which is never added if
  /// the closure itself is nil.
  let cluster: (@Sendable () -> ClusterSpec?)?

  package init(_ commands: [String: [String]] = [:], cluster: (@Sendable () -> ClusterSpec?)? = nil)
  {
    self.cluster = cluster
    // Longer names come first, so that `disks list` matches before `disks`.
    self.commands = commands.map { ($0.key, $0.value) }.sorted { $0.name.count > $1.name.count }
  }

  /// Inserts `sudo` into the `dcosforge exec` commands in the text, because `exec` runs as the
  /// login user and the commands that messages suggest need root.
  fileprivate func addingSudo(to text: String) -> String {
    guard let cluster, text.contains("dcosforge exec ") else { return text }
    let spec = cluster()
    return text.replacing(/(dcosforge exec(?: ([^\s\x60<]+))+? -- )(sudo |\x27|\x22)?/) { match in
      let (whole, head, selection, start) = match.output
      let named = NodeName(String(selection)).flatMap { spec?.node($0) }
      let nodes = named.map { [$0] } ?? spec?.nodes
      let isRoot = nodes?.allSatisfy { spec?.ssh.isRoot(on: $0) == true } ?? false
      if isRoot || start == "sudo " { return String(whole) }
      // A single quoted argument is a shell command line, so sudo must run it through `sh -c`.
      return "\(head)sudo " + (start.map { "sh -c \($0)" } ?? "")
    }
  }
}

extension String {
  /// Returns the text with the ``AdvisedOptions/current`` options inserted after the name of each
  /// `dcosforge` command.
  ///
  /// A command that already starts with its own `-c` option does not get a second one.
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
