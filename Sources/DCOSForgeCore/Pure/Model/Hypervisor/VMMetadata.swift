/// The ownership record that dcosforge stores in the libvirt metadata of each domain that it
/// creates.
///
/// dcosforge never modifies a domain that lacks it.
///
/// Networks (before libvirt 9.8), pools and volumes have no metadata. A network or pool belongs to
/// the cluster if its UUID is the one derived from the cluster's name. A volume belongs to the
/// cluster if it is in the cluster's pool and follows dcosforge's naming scheme.
package struct VMMetadata: Hashable, Sendable {
  package var cluster: String
  package var node: NodeName
  package var role: NodeRole
  /// The VM was created with this address.
  package var address: IPv4Address
  /// The generation starts at 1, and each wipe of the node increments it.
  package var generation: Int

  package static let generations = 1...1_000_000_000
  /// This records the settings that the VM was created with. A short, public value is stored as is,
  /// and any other as the first sixteen digits of its SHA-256. The host key is stored as the line
  /// of its `.pub` file, without the comment.
  package var parts: [MachinePart: String]
  /// This is true once the VM has accepted a login with cloud-init finished. A VM that was powered
  /// off before then must be created again, because a power cut corrupts the files of the first
  /// boot, and cloud-init does not write them twice.
  package var hasCompletedFirstBoot = false
  /// If true, this is a temporary VM whose only purpose is to build a disk image with the
  /// prerequisites and DC/OS's packages preinstalled. A run that finds this VM replaces it with the
  /// node's real VM.
  package var isLayerBuilder = false
  /// This is true for a master that no run has yet verified to be part of a ZooKeeper quorum. A
  /// master without this flag may be part of a ZooKeeper ensemble, as may every VM whose metadata
  /// predates the flag.
  package var awaitsQuorumVerification = false
  /// This names the snapshot that an unfinished restore still has to apply to the VM. Restoring the
  /// snapshot clears the name, because it replaces this metadata with the snapshot's own.
  package var pendingSnapshotRestore: String?
  /// If true, a cluster file manages the VM, so commands that use the built-in default cluster must
  /// not touch it.
  package var isFromFile = false
  /// This is the `id` in the VM's cluster file. dcosforge 0.3.0 and earlier did not record it.
  package var clusterID: String?
  /// These states record unfinished work on the VM, so that a later run can finish or undo it.
  package var pending: Set<PendingWork> = []
  /// The Mesos leader last listed the agent under this ID. The ID is stored because Mesos's
  /// registry keeps no address for an unreachable agent.
  package var agentID: String?
  /// The name of the one system disk that this VM replaced, to which `wipe --undo` returns. The
  /// name stays after the disk is erased. dcosforge 0.4.0 and earlier did not record it.
  package var replacedDisk: String?
  /// The apps that had persistent volumes on the VM when it was removed, or nil if that is unknown.
  package var volumeOwners: [String]?
  /// These are the serial numbers of the existing data disks, which a run must neither create nor
  /// format when it finishes the ``pending`` work.
  package var keptSerials: [String] = []
  /// These are the display labels of the operator's SSH keys that the VM authorizes. dcosforge
  /// 0.1.0 and earlier did not record labels.
  package var keyLabels: [String] = []
  /// These are the fingerprints of keys that were removed from `ssh.authorized_keys`. dcosforge
  /// 0.2.0 and earlier did not record them.
  package var revokedKeys: Set<String> = []

  /// Copies from `former` the settings that only a step inside the node can change, because
  /// redefining the VM does not apply them.
  package mutating func preserveLiveSettings(of former: VMMetadata) {
    for change in MachineChange.changes(from: former, to: self) where change.need == .live {
      parts[change.part] = former.parts[change.part]
      if change.part == .login { keyLabels = former.keyLabels }
    }
  }

  /// Returns whether the text has the form of a Mesos agent ID. Any other text must be kept out of
  /// metadata and URLs.
  package static func isAgentID(_ text: String) -> Bool {
    (1...128).contains(text.utf8.count)
      && text.allSatisfy { $0.isASCII && ($0.isLetter || $0.isNumber || "-.".contains($0)) }
  }

  package enum PendingWork: String, CaseIterable, Sendable {
    /// DC/OS is not installed yet or, on the bootstrap node, not served yet.
    case installation
    /// Disks were attached or grown, but their file systems have not been created or grown yet.
    case disks
    /// Newly created disks replace lost ones, so the data disks whose serial numbers are not in
    /// `keptSerials` may be formatted. This state is set together with `disks`.
    case newDisks = "new-disks"
    /// The agent may have been drained, and must be reactivated if it returns to the cluster.
    case reactivation
    /// The VM was resized, and the node has not yet been seen to rejoin the cluster.
    case rejoin
    /// The VM was defined over the disks of a removed VM whose metadata was lost, so its address
    /// and keys are only assumed until the node responds.
    case verification
    /// These disks stayed on the old hypervisor when the VM was migrated, and are outdated because
    /// the VM has since run without them. This state appears only in the copy of the VM's metadata
    /// that is stored in a storage pool.
    case superseded
    /// The operator has agreed to replace the VM. This takes effect once the node's generation (its
    /// wipe counter) has been incremented in the state directory. Only a `wipe` that names the node
    /// erases the old disks; any other command keeps them.
    case replacement
    /// The `wipe` command started the VM's replacement. This state is set together with
    /// `replacement`, and does not permit a later run to erase anything.
    case wiping
    /// The VM's system disk was missing when its replacement began, and may reappear. This state is
    /// set together with `replacement`.
    case missingDisk = "missing-disk"
    /// The agent's ID may have been marked gone in Mesos. This state is set just before dcosforge
    /// marks it, and remains if the replacement of the agent's VM is canceled.
    case gone
    /// The wipe leaves at least one master in place. This state is set together with `replacement`.
    case mastersStay = "masters-stay"
    /// The VM replaces another, and DC/OS's installer has not been started on it.
    case blank
    /// The node to be replaced had no finished DC/OS installation that could be lost. This state is
    /// set together with `replacement`.
    case uninstalled
    /// The operator has confirmed `wipe --keep-data-disks`, which erases the VM's system disk but
    /// no data disk.
    case reimage
    /// `wipe --keep-data-disks` is giving the node a new system disk, and the node has not yet been
    /// seen to rejoin the cluster.
    case recovery
    /// The agent is installed, but the test task that verifies that it can run tasks has failed or
    /// has not run yet.
    case trial
  }

  /// This is true while a `wipe --keep-data-disks` of the node is unfinished.
  package var isReimaging: Bool { pending.contains(.reimage) || pending.contains(.recovery) }

  package var isPendingReplacement: Bool { pending.contains(.replacement) }

  package mutating func cancelReplacement() {
    pending.subtract([.replacement, .wiping, .missingDisk, .uninstalled, .mastersStay])
    volumeOwners = nil
  }

  /// Whether the agent may have been drained, and can still return to service.
  package var awaitsReactivation: Bool {
    role.isAgent && pending.contains(.reactivation) && pending.isDisjoint(with: [.gone, .blank])
  }

  /// Whether the metadata alone shows that the VM has never been part of the cluster.
  package var hasNeverJoined: Bool {
    pending.contains(.blank) || pending.isSuperset(of: [.installation, .uninstalled])
      || !hasCompletedFirstBoot && !isReimaging
  }

  /// This is true if the node may be removed from the cluster file, which holds for any agent, and
  /// for a master that never joined the ensemble.
  package var mayRetire: Bool {
    let isMasterThatNeverJoined = role == .master && awaitsQuorumVerification && generation == 1
    return role.isAgent || isMasterThatNeverJoined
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

/// A setting that is recorded when a VM is created, so that a later change in the cluster file is
/// detected.
package enum MachinePart: String, CaseIterable, Sendable {
  case role
  case memory
  case vcpus
  case disk
  case dataDisks = "data-disks"
  /// A VM's metadata records its base image by checksum.
  case image
  /// This setting of a VM consists of the kernel, initrd and kernel arguments for direct boot.
  case boot
  /// This setting of a VM consists of its network's name and mode.
  case network
  /// This setting of a VM consists of its network's address range and gateway.
  case range
  case address
  case mac
  case resolvers
  /// A VM's metadata records the nodes' DNS domain only if it is not the cluster's default.
  case domain
  case attributes
  case region
  /// The SSH login is recorded as `USER:PORT DIGEST`, where the digest covers the operator's
  /// authorized keys.
  case login
  case userKey = "user-key"
  case hostKey = "host-key"
}

/// The action required to apply a change in the cluster file to an existing node.
package enum ChangeRequirement: String, CaseIterable, Comparable, Sendable {
  /// A step applies the changed setting inside the running node, and then records it in the VM's
  /// metadata.
  case live
  /// The changed setting takes effect when the VM next starts.
  case restart
  /// The SSH keys that the VM was created with are missing from the state directory, and must be
  /// restored.
  case keys
  /// The changed setting can take effect only if the node gets a new VM.
  case reimage
  /// The changed setting can take effect only if the whole cluster is created again.
  case scratch = "from scratch"

  /// Orders the cases from the least destructive to the most destructive.
  package static func < (one: ChangeRequirement, other: ChangeRequirement) -> Bool {
    one.ordinal < other.ordinal
  }

  private var ordinal: Int { Self.allCases.firstIndex(of: self) ?? 0 }
}

/// A VM setting whose value in the cluster file differs from the value that the VM was created
/// with.
package struct MachineChange: Hashable, Sendable {
  package var part: MachinePart
  /// The VM was created with this value of the setting.
  package var made: String
  /// The cluster file now specifies this value for the setting.
  package var wanted: String
  /// The VM was created for this role.
  package var role: NodeRole

  package init(_ part: MachinePart, made: String, wanted: String, role: NodeRole) {
    self.part = part
    self.made = made
    self.wanted = wanted
    self.role = role
  }

  /// Returns the settings that differ between two metadata records, in the order of
  /// ``MachinePart``.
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

  /// This is the number of vCPUs or MiB of memory by which the VM shrinks, or nil for any other
  /// change.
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

  /// This is true if the change also requires creating or growing a file system in the guest.
  package var needsFileSystemChange: Bool { part == .disk || part == .dataDisks }

  /// This explains to the operator why the changed setting needs the action that it does, such as a
  /// restart or a new VM.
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

  /// Describes the changed VM setting, as in `memory: 8GiB → 16GiB`. Host keys are shown as
  /// fingerprints.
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
