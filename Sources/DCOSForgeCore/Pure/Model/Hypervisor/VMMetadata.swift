/// The mark that dcosforge leaves on what it made.
///
/// No mark, no write.
///
/// Domains carry it in their libvirt metadata. Networks (before libvirt 9.8), pools and volumes
/// have no metadata: a network or pool is ours when its UUID is the one derived from the cluster's
/// name, and a volume is ours when it lies in a pool of ours and has a name that we give.
package struct VMMetadata: Hashable, Sendable {
  /// The cluster's name.
  package var cluster: String
  /// The node the domain is for.
  package var node: NodeName
  /// What the node was made to be.
  package var role: NodeRole
  /// The address that it was made with.
  package var address: IPv4Address
  /// How often the node was made: 1 at first, one more after each wipe.
  package var generation: Int

  /// What a generation may be.
  package static let generations = 1...1_000_000_000
  /// What the machine was made from, part by part: the value where it is short and public, else the
  /// first sixteen digits of its SHA-256.
  ///
  /// The host key is the line of its `.pub` file without a comment.
  package var parts: [MachinePart: String]
  /// Whether the machine has ever answered with cloud-init at its end.
  ///
  /// One that was off before cannot be started again: a power cut tears what its first boot writes,
  /// and cloud-init does not write it twice.
  package var hasAnswered = false
  /// Whether the machine only makes a prepared layer: whoever finds it makes the node's own in its
  /// place.
  package var preparesLayer = false
  /// Whether it is a master over which no quorum gate has opened yet.
  ///
  /// What does not say so may belong to an ensemble, as all machines that were made before the mark
  /// could say it.
  package var awaitsProof = false
  /// The snapshot that the machine has yet to be given, once a restore has been decided.
  ///
  /// The snapshot's own mark, which takes this one's place, does not say so.
  package var awaitedSnapshot: String?
  /// Whether a cluster file manages it, which keeps the built-in cluster away.
  package var isFromFile = false
  /// The `id` of that cluster file; none up to 0.3.0.
  package var clusterID: String?
  /// What a run has begun or decided for this VM, and any later run finishes.
  package var pending: Set<PendingWork> = []
  /// The ID under which the Mesos leader last listed the agent: its registry keeps no address for
  /// an unreachable one.
  package var agentID: String?
  /// The serial numbers of the data disks that unfinished work must not create or format.
  package var keptSerials: [String] = []
  /// The ``AuthorizedKey/label`` of each key in ``MachinePart/login``; none up to 0.1.0.
  package var keyLabels: [String] = []
  /// The fingerprints of keys that have left `ssh.authorized_keys`; none up to 0.2.0.
  package var revokedKeys: Set<String> = []

  /// Takes over the parts that only a step inside the node changes, for a new definition of its VM.
  package mutating func keepLiveParts(of former: VMMetadata) {
    for change in MachineChange.changes(from: former, to: self) where change.need == .live {
      parts[change.part] = former.parts[change.part]
      if change.part == .login { keyLabels = former.keyLabels }
    }
  }

  /// Whether Mesos could have given this ID; any other text stays out of metadata and URLs.
  package static func isAgentID(_ text: String) -> Bool {
    (1...128).contains(text.utf8.count)
      && text.allSatisfy { $0.isASCII && ($0.isLetter || $0.isNumber || "-.".contains($0)) }
  }

  package enum PendingWork: String, CaseIterable, Sendable {
    /// DC/OS is not installed yet; on the bootstrap node, not served yet.
    case installation
    /// Disks were attached or grown; their file systems have yet to follow.
    case disks
    /// Beside `disks`: those that are not kept replace lost ones, and may be formatted.
    case newDisks = "new-disks"
    /// The agent was drained for a restart.
    case reactivation
    /// The VM was resized, and the node has yet to be seen back in the cluster.
    case rejoin
    /// Nothing said what its kept disks were made with: until the node answers, address and keys
    /// are assumed.
    case verification
    /// Only beside disks that a migration left: the VM has gone on without them.
    case superseded
    /// The operator has agreed to replace the VM; its disks are kept.
    case replacement
    /// Beside `replacement`: `wipe` began it. This permits no later run to erase anything.
    case wiping
    /// Beside `replacement`: its system disk was missing, and may return.
    case missingDisk = "missing-disk"
    /// Beside `replacement`: the agent's ID may have been marked gone in Mesos.
    case gone
    /// Beside `replacement`: the master had no finished installation to lose.
    case uninstalled
    /// The operator has agreed to erase the system disk, and no other.
    case reimage
    /// The node gets a new system disk beside used data disks, and has yet to be seen back.
    case recovery
    /// The agent is installed, and its trial task has failed or not run yet.
    case trial
  }

  /// Whether a reimage that keeps the data disks is unfinished.
  package var isReimaging: Bool { pending.contains(.reimage) || pending.contains(.recovery) }

  /// Whether the operator has agreed that this VM goes.
  package var isCondemned: Bool { pending.contains(.replacement) }

  /// Forgets that the VM was to be replaced.
  package mutating func cancelReplacement() {
    pending.subtract([.replacement, .wiping, .missingDisk, .uninstalled])
  }

  /// Whether the node may leave the cluster file: an agent, or a master that never joined.
  package var mayRetire: Bool {
    role.isAgent || role == .master && awaitsProof && generation == 1
  }

  /// The data disks that the VM has.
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

/// A part of what a machine is made from that cannot change unnoticed while it exists.
package enum MachinePart: String, CaseIterable, Sendable {
  /// What the node is: bootstrap, master, agent or public agent.
  case role
  case memory
  /// Its virtual processors.
  case vcpus
  /// The size of its disk.
  case disk
  case dataDisks = "data-disks"
  /// The base image, by checksum.
  case image
  /// Kernel, initrd and arguments of a direct boot.
  case boot
  /// Name and mode of its network.
  case network
  /// Range and gateway of its network.
  case range
  case address
  /// Its hardware address.
  case mac
  /// The resolvers that it was given.
  case resolvers
  /// The DNS domain of the nodes; none for the cluster's own.
  case domain
  /// The Mesos attributes of an agent.
  case attributes
  /// The region of Mesos's fault domains.
  case region
  /// `USER:PORT DIGEST` of SSH; the digest covers the operator's own keys.
  case login
  /// The cluster's user key.
  case userKey = "user-key"
  case hostKey = "host-key"
}

/// What a change in the cluster file needs to become true of a node that exists.
package enum ChangeNeed: String, CaseIterable, Comparable, Sendable {
  /// A step inside the running node, which then records the part.
  case live
  /// The next start of the machine.
  case restart
  /// The keys that the machine was made with: they are gone from the state folder.
  case keys
  /// A new machine for this node.
  case reimage
  /// A new cluster.
  case scratch = "from scratch"

  /// Orders by how much is lost.
  package static func < (one: ChangeNeed, other: ChangeNeed) -> Bool {
    one.ordinal < other.ordinal
  }

  private var ordinal: Int { Self.allCases.firstIndex(of: self) ?? 0 }
}

/// A part of a machine that the file wants otherwise than it was made.
package struct MachineChange: Hashable, Sendable {
  package var part: MachinePart
  /// What the machine was made with.
  package var made: String
  /// What the file wants.
  package var wanted: String
  /// The role that the machine was made for.
  package var role: NodeRole

  package init(_ part: MachinePart, made: String, wanted: String, role: NodeRole) {
    self.part = part
    self.made = made
    self.wanted = wanted
    self.role = role
  }

  /// What differs between two marks, in the order of ``MachinePart``.
  package static func changes(from made: VMMetadata, to wanted: VMMetadata) -> [MachineChange] {
    MachinePart.allCases.compactMap { part in
      let old = made.parts[part] ?? "nothing"
      let new = wanted.parts[part] ?? "nothing"
      return old == new ? nil : MachineChange(part, made: old, wanted: new, role: made.role)
    }
  }

  /// What the change needs.
  package var need: ChangeNeed {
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

  /// By how many vCPUs or MiB of memory the VM shrinks; nil for any other change.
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

  /// Whether a file system in the guest has to follow.
  package var concernsDisks: Bool { part == .disk || part == .dataDisks }

  /// Why it needs that.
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

  /// `memory: 8GiB → 16GiB`; of host keys the fingerprints.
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
