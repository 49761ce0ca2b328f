package enum NodeRole: String, CaseIterable, Sendable, Hashable {
  /// The node that generates and serves the installation files, and does not run DC/OS itself.
  case bootstrap
  case master
  /// A node that runs tasks, and is not reachable from outside the cluster.
  case agent
  /// A node that runs tasks that are exposed outside the cluster.
  case publicAgent = "public_agent"

  /// The other names that DC/OS and its documentation use for the roles.
  package static let aliases: [String: NodeRole] = [
    "slave": .agent, "private_agent": .agent, "slave_public": .publicAgent,
    "agent_public": .publicAgent,
  ]

  package init?(spelling: String) {
    let name = String(spelling.lowercased().map { $0 == "-" ? "_" : $0 })
    guard let role = NodeRole(rawValue: name) ?? Self.aliases[name] else { return nil }
    self = role
  }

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
  /// The virtual size of the system disk.
  package var disk: ByteCount
  package var dataDisks: [DataDisk] = []

  package init(memory: ByteCount, vcpus: Int, disk: ByteCount) {
    self.memory = memory
    self.vcpus = vcpus
    self.disk = disk
  }

  /// The default size. ZooKeeper and Marathon need this much memory, a single vCPU is known to
  /// break dcos-net, and DC/OS's system requirements specify the disk size.
  package static let standard = MachineSize(
    memory: .gibibytes(8), vcpus: 2, disk: .gibibytes(60))
}

/// A machine that the operator provides in place of a VM. dcosforge prepares it and installs DC/OS
/// on it, but never creates, starts, reimages or removes it.
package struct ExistingMachine: Hashable, Sendable {
  /// The public Ed25519 host key (32 bytes), which is empty if ``login`` is used.
  package var hostKey: [UInt8]
  /// The SSH user, or nil for the cluster's.
  package var user: String?
  /// The SSH port, or nil for the cluster's.
  package var port: Int?

  /// The settings for the operator's OpenSSH client, in an imported cluster only.
  package var login: OperatorLogin?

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
  /// The host name, the libvirt domain name, and the key in every report.
  package var name: NodeName
  package var role: NodeRole
  package var address: IPv4Address
  package var mac: MACAddress
  package var size: MachineSize
  /// An agent's Mesos attributes, such as `rack:r1`.
  package var attributes: [String]
  /// The name of the hypervisor that must run the VM, or nil for any.
  package var hypervisor: String?
  package var existing: ExistingMachine?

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
