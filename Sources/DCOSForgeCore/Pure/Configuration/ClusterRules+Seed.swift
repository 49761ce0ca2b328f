import ForgeModel

/// The rules for the settings that cloud-init applies to a VM.
extension ClusterRules {
  /// The size of `ssh.authorized_keys` above which to warn. dcosforge reads at most 300 kB of keys
  /// back from a node (`json_lines` in settings.sh), including those that were added by hand.
  private static let maximumKeyListBytes = 250_000
  /// Linux's `HOST_NAME_MAX`, in bytes.
  private static let hostnameLimit = 64
  /// The logins that cloud-init cannot create. It treats `default` as the image's own account. The
  /// others are EL7 accounts without a shell, or EL7 groups, whose names useradd refuses.
  private static let reservedUsers: Set<String> = [
    "default", "adm", "bin", "daemon", "ftp", "games", "halt", "lp", "mail", "nobody", "operator",
    "shutdown", "sshd", "sync", "audio", "disk", "man", "sys", "tty", "users", "video", "wheel",
  ]

  mutating func checkSeed(of nodes: [NodeSpec]) {
    checkKeys()
    checkResolvers(nodes)
    let vms = nodes.filter { $0.existing == nil }
    if !vms.isEmpty, Self.reservedUsers.contains(file.ssh.user) {
      warn(
        "reserved-user", "cloud-init cannot create ssh.user \(file.ssh.user): the name is reserved",
        hint: "use root, or a name that is no system account or group", at: place("ssh.user"))
    }
    // On RHEL and its derivatives, cloud-init uses the fully qualified name as the hostname
    // (cloudinit/distros/rhel.py).
    let domain = Self.cluster(of: file, nodes: []).domain
    if let node = vms.first(where: { "\($0.name).\(domain)".utf8.count > Self.hostnameLimit }) {
      warn(
        "long-hostname",
        "the hostname \(node.name).\(domain) exceeds Linux's \(Self.hostnameLimit) characters",
        hint: "shorten the node's name or network.domain",
        at: place("network.domain", "nodes", "cluster"))
    }
  }

  private mutating func checkKeys() {
    let path = "ssh.authorized_keys"
    let lines = file.ssh.authorizedKeys
    guard decoder.isValid(path) else { return }
    let review = KeyEntryReview(image: file.image.name)
    for (index, line) in lines.enumerated() {
      guard let fault = review.fault(in: line) else { continue }
      warn(fault.id, ofItem: "\(path)[\(index)]", fault.message, hint: fault.hint)
    }
    guard lines.joined(separator: "\n").utf8.count > Self.maximumKeyListBytes else { return }
    warn(
      "too-many-keys",
      "\(path) exceeds \(Self.maximumKeyListBytes / 1000) kB; dcosforge may be unable to read it back",
      hint: "list fewer keys, or one CA's key with the option cert-authority", at: place(path))
  }

  /// Warns about `network.resolvers`. These are not errors, because DC/OS ignores that list if its
  /// config.yaml sets resolvers.
  private mutating func checkResolvers(_ nodes: [NodeSpec]) {
    let path = "network.resolvers"
    guard decoder.isValid(path) else { return }
    let faults = ResolverProblem.all(
      in: file.network.resolvers.map(\.description), nodes: nodes.map(\.address.description))
    for fault in faults.prefix(Self.maximumItemWarnings) {
      let position = place(fault.index.map { "\(path)[\($0)]" } ?? path, path)
      warn(fault.id, "\(path): \(fault.message)", hint: fault.fix, at: position)
    }
  }
}
