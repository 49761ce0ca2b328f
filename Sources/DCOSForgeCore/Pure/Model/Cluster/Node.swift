/// What a machine is for in the cluster.
package enum NodeRole: String, CaseIterable, Sendable, Hashable {
  /// Generates and serves the installation; never a member of the cluster itself.
  case bootstrap
  /// Runs ZooKeeper, the Mesos master, Marathon and the rest of the control plane.
  case master
  /// Runs tasks, not reachable from outside.
  case agent
  /// Runs tasks that face the outside.
  case publicAgent = "public_agent"

  /// What DC/OS itself and its documentation call the roles.
  package static let aliases: [String: NodeRole] = [
    "slave": .agent, "private_agent": .agent, "slave_public": .publicAgent,
    "agent_public": .publicAgent,
  ]

  /// Reads a role as people write it: in any letter case, with hyphens, or by an alias.
  package init?(spelling: String) {
    let name = String(spelling.lowercased().map { $0 == "-" ? "_" : $0 })
    guard let role = NodeRole(rawValue: name) ?? Self.aliases[name] else { return nil }
    self = role
  }

  /// The argument that `dcos_install.sh` takes for the role; none for the bootstrap node.
  package var installerArgument: String? {
    switch self {
    case .bootstrap: nil
    case .master: "master"
    case .agent: "slave"
    case .publicAgent: "slave_public"
    }
  }

  /// Whether the role runs tasks.
  package var isAgent: Bool { self == .agent || self == .publicAgent }
}

/// The name of a node: one lower-case DNS label (RFC 1123), at most 63 characters.
package struct NodeName: Hashable, Comparable, Sendable, CustomStringConvertible {
  package let description: String

  /// Makes a name, or nil when the text is not a lower-case DNS label.
  package init?(_ text: some StringProtocol) {
    let bytes = Array(text.utf8)
    let letters = UInt8(ascii: "a")...UInt8(ascii: "z")
    let digits = UInt8(ascii: "0")...UInt8(ascii: "9")
    let hyphen = UInt8(ascii: "-")
    guard (1...63).contains(bytes.count), bytes.first != hyphen, bytes.last != hyphen,
      bytes.allSatisfy({ letters.contains($0) || digits.contains($0) || $0 == hyphen })
    else { return nil }
    self.description = String(text)
  }

  /// Orders by text.
  package static func < (one: NodeName, other: NodeName) -> Bool {
    one.description < other.description
  }
}

/// The virtual hardware of a node.
package struct MachineSize: Hashable, Sendable {
  package var memory: ByteCount
  /// Virtual CPUs.
  package var vcpus: Int
  /// Virtual size of the system disk; the overlay on the base image grows up to it.
  package var disk: ByteCount
  package var dataDisks: [DataDisk] = []

  package init(memory: ByteCount, vcpus: Int, disk: ByteCount) {
    self.memory = memory
    self.vcpus = vcpus
    self.disk = disk
  }

  /// 8 GiB of memory (less is too little for ZooKeeper and Marathon), 2 vCPUs (one is known to
  /// break dcos-net), 60 GiB of disk as DC/OS's system requirements ask.
  package static let standard = MachineSize(
    memory: .gibibytes(8), vcpus: 2, disk: .gibibytes(60))
}

/// A machine that was there before the cluster: it is prepared and gets DC/OS, and is never made,
/// started, reimaged or removed.
package struct ExistingMachine: Hashable, Sendable {
  /// Its public Ed25519 host key: 32 bytes, or none with a ``login``.
  package var hostKey: [UInt8]
  /// The account that logs in; nil for the cluster's.
  package var user: String?
  /// The port of its sshd; nil for the cluster's.
  package var port: Int?

  /// How a node of an imported cluster is reached.
  package var login: OperatorLogin?

  /// How such a machine is made clean, as advice.
  package static let reimaging =
    "reinstall this existing machine's operating system and put its new host key in the cluster "
    + "file; then run `dcosforge adopt --identity FILE` and `dcosforge up`"

  package init(hostKey: [UInt8], user: String? = nil, port: Int? = nil) {
    self.hostKey = hostKey
    self.user = user
    self.port = port
  }

  package init(login: OperatorLogin) {
    self.init(hostKey: [])
    self.login = login
  }
}

/// One node as the cluster file wants it.
package struct NodeSpec: Hashable, Sendable {
  /// Host name, domain name in libvirt, and key in every report.
  package var name: NodeName
  /// What it is for.
  package var role: NodeRole
  /// Its fixed address on the cluster's network.
  package var address: IPv4Address
  /// Its fixed hardware address.
  package var mac: MACAddress
  /// Its virtual hardware.
  package var size: MachineSize
  /// The Mesos attributes of an agent, such as `rack:r1`.
  package var attributes: [String]
  /// The name of the hypervisor that its machine must be on; nil for any.
  package var hypervisor: String?
  /// The machine that it is on, where dcosforge does not make one.
  package var existing: ExistingMachine?

  /// Makes a node; without a MAC it gets the one that follows from its address.
  package init(
    name: NodeName, role: NodeRole, address: IPv4Address, mac: MACAddress? = nil,
    size: MachineSize = .standard, attributes: [String] = [], hypervisor: String? = nil,
    existing: ExistingMachine? = nil
  ) {
    self.name = name
    self.role = role
    self.address = address
    self.mac = mac ?? MACAddress(for: address)
    self.size = size
    self.attributes = attributes
    self.hypervisor = hypervisor
    self.existing = existing
  }
}

extension NodeSpec {
  package var hasLittleMemory: Bool { role == .master && size.memory < .gibibytes(8) }
  package var hasSingleVCPU: Bool { role != .bootstrap && size.vcpus < 2 }
}
