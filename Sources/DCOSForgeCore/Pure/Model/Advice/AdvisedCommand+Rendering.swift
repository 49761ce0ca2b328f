internal import FoundationEssentials

extension AdvisedCommand: CustomStringConvertible {
  /// The command as a line for a POSIX shell, with the options that select the current cluster.
  package var description: String {
    let options = AdvisedOptions.current
    switch runner {
    case .dcosforge: return Self.line(steps.map(options.dcosforge))
    case .workstation: return onWorkstation(options)
    case .node, .role: return Self.line([options.dcosforge(throughExec(options))])
    case .libvirt: return Self.line(steps.map { ["virsh", "-c", uri(options) ?? "URI"] + $0 })
    case .hypervisor: return onHypervisor(options)
    case .recorded: return steps.joined().joined()
    }
  }

  private func uri(_ options: AdvisedOptions) -> String? {
    guard host.isEmpty else { return host }
    let hypervisors = options.cluster?()?.hypervisors ?? []
    return hypervisors.count == 1 ? hypervisors[0].uri : nil
  }

  private func onWorkstation(_ options: AdvisedOptions) -> String {
    Self.line(steps.map { (needsRoot && !options.isRoot ? ["sudo"] : []) + $0 })
  }

  private func throughExec(_ options: AdvisedOptions) -> [String] {
    let spec = options.cluster?()
    let named = runner == .node ? NodeName(host).flatMap { spec?.node($0) } : nil
    let nodes = named.map { [$0] } ?? spec?.nodes
    let logsInAsRoot = nodes?.allSatisfy { spec?.ssh.isRoot(on: $0) == true } ?? false
    let sudo = options.cluster == nil || logsInAsRoot ? [] : ["sudo"]
    // `exec` passes a single argument to the node's shell, and several arguments literally.
    let isLiteral = steps.count == 1 && steps[0].count > 1
    let words = isLiteral ? steps[0] : (sudo.isEmpty ? [] : ["sh", "-c"]) + [Self.line(steps)]
    let selection = host.isEmpty ? ["--all"] : [runner == .node ? "--node" : "--role", host]
    return ["exec"] + selection + ["--"] + sudo + words
  }

  private func onHypervisor(_ options: AdvisedOptions) -> String {
    let login: [String]
    var isRoot = false
    if let uri = uri(options) {
      if let remote = HypervisorHost(uri: uri) {
        login = remote.login
        isRoot = remote.user == "root"
      } else if let name = URLComponents(string: uri)?.host, !name.isEmpty {
        login = [name]
      } else {
        return onWorkstation(options)
      }
    } else {
      guard options.cluster?() != nil else { return onWorkstation(options) }
      login = ["HOST"]
    }
    let sudo = needsRoot && !isRoot ? ["sudo"] : []
    // ssh joins its arguments for the remote shell, and sudo may ask for a password on a terminal.
    let remote = Self.line(steps.map { sudo + $0 })
    let isPlain = steps.count == 1 && steps[0].allSatisfy { $0.shellWord == $0 }
    let words = isPlain ? sudo + steps[0] : [remote]
    return Self.line([["ssh"] + (sudo.isEmpty ? [] : ["-t"]) + login + words])
  }

  private static func line(_ steps: [[String]]) -> String {
    steps.map { $0.map(\.shellWord).joined(separator: " ") }.joined(separator: " && ")
  }
}

extension String {
  /// The text as one word of a POSIX shell, in quotes only if it needs them.
  fileprivate var shellWord: String {
    let isPlain = unicodeScalars.allSatisfy {
      $0.properties.isAlphabetic || "0123456789-_./:,+@%=".unicodeScalars.contains($0)
    }
    // zsh replaces `=NAME` with the path of that program.
    return isPlain && !isEmpty && !hasPrefix("=") ? self : shellQuoted
  }

  /// The text in single quotes, without NUL bytes, which a shell word cannot contain.
  package var shellQuoted: String {
    // As a `Character`, a quote with a combining mark after it would not match.
    let pieces = utf8.filter { $0 != 0 }.split(separator: 0x27, omittingEmptySubsequences: false)
    let escaped = Array(pieces.joined(separator: #"'\''"#.utf8))
    return "'\(String(decoding: escaped, as: UTF8.self))'"
  }
}
