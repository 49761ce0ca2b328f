import ForgeSupport

/// The ownership record in a domain's metadata. dcosforge never modifies a domain that lacks it.
/// Networks (before libvirt 9.8), pools and volumes have no metadata. A network or pool belongs to
/// the cluster if its UUID is the one derived from the cluster's name. A volume belongs to the
/// cluster if it is in the cluster's pool and follows dcosforge's naming scheme.
package struct VMMetadata: Hashable, Sendable {
  package var cluster: String
  package var node: NodeName
  package var role: NodeRole
  /// The address with which the VM was created.
  package var address: IPv4Address
  package var generation: Int

  package static let namespace = "urn:dcosforge:mark:1"
  package static let generations = 1...1_000_000_000
  /// The settings with which the VM was created. A short, public value is stored as is, and any
  /// other as the first sixteen digits of its SHA-256. The host key is stored as the line of its
  /// `.pub` file, without the comment.
  package var parts: [MachinePart: String]
  package var lifecycle = VMLifecycle()
  /// The reason why the stored lifecycle makes no sense, if so. No run changes such a VM.
  package var flaw: String?
  /// Whether a cluster file manages the VM, so that a run without a cluster file must not touch it.
  package var isFromFile = false
  /// The `id` in the VM's cluster file, if it is recorded.
  package var clusterID: String?
  /// The ID under which the Mesos leader last listed the agent. It is stored because Mesos's
  /// registry keeps no address for an unreachable agent.
  package var agentID: String?
  /// The name of the one system disk that this VM replaced, to which `wipe --undo` returns. The
  /// name stays after the disk is erased.
  package var replacedDisk: String?
  /// The cluster's record of access, which the node may not have received yet.
  package var access: AccessRecord?
  /// The fingerprint and comment of each key that the node has from `ssh.authorized_keys`.
  package var keyLabels: [String] = []
  /// The fingerprints of keys that left `ssh.authorized_keys`, and of revoked user keys.
  package var revokedKeys: Set<String> = []
  /// The public lines of the state directories' user keys that the node accepts. It is empty for a
  /// cluster's only key, which ``MachinePart/userKey`` identifies.
  package var userKeys: [String] = []

  /// Returns whether the text looks like a Mesos agent ID, and is thus safe in metadata and URLs.
  package static func isAgentID(_ text: String) -> Bool {
    (1...128).contains(text.utf8.count)
      && text.allSatisfy { $0.isASCII && ($0.isLetter || $0.isNumber || "-.".contains($0)) }
  }

  package var dataDisks: [DataDisk] { DataDisk.list(in: parts[.dataDisks] ?? "") }

  package init(
    cluster: String, node: NodeName, role: NodeRole, address: IPv4Address, generation: Int,
    parts: [MachinePart: String]
  ) {
    self.cluster = cluster
    self.node = node
    self.role = role
    self.address = address
    self.generation = generation
    self.parts = parts
  }
}

/// A setting that is recorded when a VM is created, to detect changes in the cluster file.
package enum MachinePart: String, CaseIterable, Sendable {
  case role
  case memory
  case vcpus
  case disk
  case dataDisks = "data-disks"
  /// The base image, by its checksum.
  case image
  /// The kernel, initrd and kernel arguments for direct boot.
  case boot
  /// The network's name and mode.
  case network
  /// The network's address range and gateway.
  case range
  case address
  case mac
  case resolvers
  /// The DNS domain, which is recorded only if it is not the cluster's default.
  case domain
  case attributes
  case region
  /// The SSH login, as `USER:PORT DIGEST`, where the digest covers the authorized keys.
  case login
  /// A digest of the user keys that the node accepts.
  case userKey = "user-key"
  case hostKey = "host-key"
}

/// The action required to apply a change in the cluster file to an existing node, from the least
/// destructive to the most destructive.
package enum ChangeRequirement: String, DeclarationOrdered, Sendable {
  /// A step inside the running node, which then records the setting in the VM's metadata.
  case live
  case restart
  /// The return of the VM's original SSH keys, which are missing from the state directory.
  case keys
  /// A new VM for the node.
  case reimage
  /// A new cluster.
  case scratch = "from scratch"
}

/// A setting that differs between the cluster file and the VM.
package struct MachineChange: Hashable, Sendable {
  package var part: MachinePart
  /// The value with which the VM was created.
  package var made: String
  /// The value in the cluster file.
  package var wanted: String
  /// The role for which the VM was created.
  package var role: NodeRole

  package init(_ part: MachinePart, made: String, wanted: String, role: NodeRole) {
    self.part = part
    self.made = made
    self.wanted = wanted
    self.role = role
  }

  package static func changes(from made: VMMetadata, to wanted: VMMetadata) -> [MachineChange] {
    MachinePart.allCases.compactMap { part in
      let old = made.parts[part] ?? "nothing"
      let new = wanted.parts[part] ?? "nothing"
      return old == new ? nil : MachineChange(part, made: old, wanted: new, role: made.role)
    }
  }

  package var need: ChangeRequirement {
    switch part {
    case .memory, .vcpus, .boot: .restart
    case .userKey, .hostKey: .keys
    case .disk: diskGrows ? .restart : .reimage
    case .dataDisks:
      DataDisk.canChange(from: DataDisk.list(in: made), to: DataDisk.list(in: wanted))
        ? .restart : .reimage
    case .attributes, .resolvers: .live
    case .login: made.prefix { $0 != " " } == wanted.prefix { $0 != " " } ? .live : .reimage
    case .image, .mac: .reimage
    case .address, .role: role.isAgent ? .reimage : .scratch
    case .network, .range, .domain, .region: .scratch
    }
  }

  /// The number of vCPUs or MiB of memory by which the VM shrinks, or nil for any other change.
  package var reduction: Double? {
    func amount(_ text: String) -> Double? {
      if part == .vcpus { return Double(text) }
      return part == .memory ? ByteCount(text).map { Double($0.bytes >> 20) } : nil
    }
    guard let old = amount(made), let new = amount(wanted), new < old else { return nil }
    return old - new
  }

  private var diskGrows: Bool {
    guard let old = ByteCount(made), let new = ByteCount(wanted) else { return false }
    return new >= old
  }

  package var needsFileSystemChange: Bool { part == .disk || part == .dataDisks }

  package var reason: String {
    switch part {
    case .memory, .vcpus, .boot: "a running VM keeps the settings it was started with"
    case .userKey, .hostKey: "the VM was created with a different state directory"
    case .disk:
      diskGrows
        ? "a disk grows while its VM is off"
        : "a disk cannot shrink: libvirt would cut off its file system"
    case .dataDisks: "a VM can only get larger data disks, or a new /dcos/volumeN"
    case .resolvers: "they are part of the node's network configuration"
    case .image, .login: "this is set when the VM is created"
    case .region:
      "a master ignores agents unless all nodes have had the same region since their first start"
    case .attributes: "a Mesos agent reads its attributes when it starts"
    case .address:
      role.isAgent
        ? "Mesos identifies an agent by its address"
        : "ZooKeeper and all nodes identify the masters and the bootstrap node by address"
    case .role: "DC/OS is installed for one role, and has no uninstaller"
    case .mac: "cloud-init ties the node's address to its MAC at the first boot"
    case .network: "every VM is defined on this network"
    case .range, .domain: "cloud-init sets this on every node at its first boot"
    }
  }

  /// A text such as `memory: 8GiB → 16GiB`. Host keys appear as fingerprints.
  package var description: String {
    let disks = part == .dataDisks ? DataDisk.changes(from: made, to: wanted) : ""
    return "\(part.rawValue): " + (disks.isEmpty ? "\(brief(made)) → \(brief(wanted))" : disks)
  }

  private func brief(_ value: String) -> String {
    if part == .login { return String(value.prefix { $0 != " " }) }
    guard part == .hostKey, let key = HostKey.publicKey(inLine: value) else { return value }
    return HostKey.fingerprint(of: key)
  }
}
