package enum NodeRole: String, CaseIterable, Sendable, Hashable {
  /// The bootstrap node generates and serves the installation files, and does not run DC/OS itself.
  case bootstrap
  /// A master runs ZooKeeper, the Mesos master, Marathon and the rest of the control plane.
  case master
  /// A private agent runs tasks, and is not reachable from outside the cluster.
  case agent
  /// A public agent runs tasks that are exposed outside the cluster.
  case publicAgent = "public_agent"

  /// DC/OS and its documentation use these other names for the roles.
  package static let aliases: [String: NodeRole] = [
    "slave": .agent, "private_agent": .agent, "slave_public": .publicAgent,
    "agent_public": .publicAgent,
  ]

  /// Parses a role, accepting any letter case, hyphens for underscores, and aliases.
  package init?(spelling: String) {
    let name = String(spelling.lowercased().map { $0 == "-" ? "_" : $0 })
    guard let role = NodeRole(rawValue: name) ?? Self.aliases[name] else { return nil }
    self = role
  }

  /// `dcos_install.sh` takes this argument for the role. It is nil for the bootstrap node.
  package var installerArgument: String? {
    switch self {
    case .bootstrap: nil
    case .master: "master"
    case .agent: "slave"
    case .publicAgent: "slave_public"
    }
  }

  package var isAgent: Bool { self == .agent || self == .publicAgent }
}

/// A node's name, which is one lowercase DNS label (RFC 1123) of at most 63 characters.
package struct NodeName: Hashable, Comparable, Sendable, CustomStringConvertible {
  package let description: String

  /// Returns nil if the text is not a lowercase DNS label.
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

  package static func < (one: NodeName, other: NodeName) -> Bool {
    one.description < other.description
  }
}

package struct MachineSize: Hashable, Sendable {
  package var memory: ByteCount
  package var vcpus: Int
  /// This is the system disk's virtual size, up to which the overlay on the base image can grow.
  package var disk: ByteCount
  package var dataDisks: [DataDisk] = []

  package init(memory: ByteCount, vcpus: Int, disk: ByteCount) {
    self.memory = memory
    self.vcpus = vcpus
    self.disk = disk
  }

  /// The default size has 8 GiB of memory, 2 vCPUs and 60 GiB of disk. ZooKeeper and Marathon need
  /// that much memory, a single vCPU is known to break dcos-net, and DC/OS's system requirements
  /// specify the disk size.
  package static let standard = MachineSize(
    memory: .gibibytes(8), vcpus: 2, disk: .gibibytes(60))
}

/// A machine that the operator provides in place of a VM. dcosforge prepares it and installs DC/OS
/// on it, but never creates, starts, reimages or removes it.
package struct ExistingMachine: Hashable, Sendable {
  /// This is the machine's public Ed25519 host key, which has 32 bytes. It is empty if the
  /// operator's own OpenSSH client logs in (``login``).
  package var hostKey: [UInt8]
  /// This is the machine's SSH user, or nil to use the cluster's.
  package var user: String?
  /// This is the machine's SSH port, or nil to use the cluster's.
  package var port: Int?

  /// These are the settings for logging in with the operator's OpenSSH client. They are nil unless
  /// the node belongs to an imported cluster.
  package var login: OperatorLogin?

  /// This advice tells the operator how to reinstall the operating system of a machine that
  /// dcosforge did not create.
  package static let reimaging =
    "reinstall this existing machine's operating system and put its new host key in the cluster "
    + "file; then run \(dcosforge: "adopt --identity FILE") and \(dcosforge: "up")"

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

/// One node as the cluster file describes it.
package struct NodeSpec: Hashable, Sendable {
  /// The name serves as the host name, the libvirt domain name, and the key in every report.
  package var name: NodeName
  package var role: NodeRole
  package var address: IPv4Address
  package var mac: MACAddress
  package var size: MachineSize
  /// These are an agent's Mesos attributes, such as `rack:r1`.
  package var attributes: [String]
  /// The node's VM must run on the hypervisor with this name. If nil, any hypervisor may run it.
  package var hypervisor: String?
  /// This describes the machine that the operator provides for the node, and is nil if dcosforge
  /// creates a VM instead.
  package var existing: ExistingMachine?

  /// Creates a node whose MAC address, unless given, is derived from its IP address.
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
