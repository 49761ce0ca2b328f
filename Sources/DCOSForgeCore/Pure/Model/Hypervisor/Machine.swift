import ForgeSupport

/// The libvirt network to have.
package struct NetworkDefinition: Hashable, Sendable {
  /// The bridge's name: `dcf` and eight digits of the UUID, within the kernel's 15 characters.
  package var bridge: String { "dcf" + uuid.prefix(8) }

  /// A node's fixed place: MAC, address and name.
  package struct Host: Hashable, Sendable {
    /// The node's name, served by the network's DNS.
    package var name: NodeName
    /// Its hardware address.
    package var mac: MACAddress
    /// The address that DHCP gives it.
    package var address: IPv4Address

    package init(name: NodeName, mac: MACAddress, address: IPv4Address) {
      self.name = name
      self.mac = mac
      self.address = address
    }
  }

  /// libvirt's name.
  package var name: String
  /// The UUID that makes it ours, lower case with hyphens.
  package var uuid: String
  /// nat or isolated; a bridge is not defined by us.
  package var mode: NetworkSpec.Mode
  package var cidr: IPv4Network
  /// The host's own address on it.
  package var gateway: IPv4Address
  /// The DNS domain of the nodes, ``ClusterSpec/domain``.
  package var domain: String
  /// Whether the network answers for the domain alone; a site's domain has other names, too.
  package var isOwnDomain = true
  /// The nodes.
  package var hosts: [Host]

  package init(
    name: String, uuid: String, mode: NetworkSpec.Mode, cidr: IPv4Network, gateway: IPv4Address,
    domain: String, hosts: [Host]
  ) {
    self.name = name
    self.uuid = uuid
    self.mode = mode
    self.cidr = cidr
    self.gateway = gateway
    self.domain = domain
    self.hosts = hosts
  }
}

/// The directory storage pool to have.
package struct PoolDefinition: Hashable, Sendable {
  /// libvirt's name.
  package var name: String
  /// The UUID that makes it ours, lower case with hyphens.
  package var uuid: String
  /// The folder on the hypervisor's host.
  package var path: String

  package init(name: String, uuid: String, path: String) {
    self.name = name
    self.uuid = uuid
    self.path = path
  }
}

/// A volume to create in our pool.
package struct VolumeDefinition: Hashable, Sendable {
  /// The format of a volume's content.
  package enum Format: String, Sendable {
    /// QEMU copy-on-write.
    case qcow2
    /// Plain bytes; ISO images too.
    case raw
  }

  /// The volume's name in the pool.
  package var name: String
  /// The virtual size.
  package var capacity: ByteCount
  package var format: Format
  /// The volume in the same pool that this one is a copy-on-write overlay of; qcow2 only.
  package var backing: String?
  /// Whether only the emulator may read it, although it has no backing volume.
  package var isPrivate = false

  package init(name: String, capacity: ByteCount, format: Format, backing: String? = nil) {
    self.name = name
    self.capacity = capacity
    self.format = format
    self.backing = backing
  }
}

/// The domain to have for a node.
package struct DomainDefinition: Hashable, Sendable {
  /// libvirt's name.
  package var name: String
  /// The domain's UUID, lower case with hyphens.
  package var uuid: String
  /// Whose it is.
  package var metadata: VMMetadata
  /// Memory and vCPUs; the disk is the overlay's business.
  package var size: MachineSize
  /// Whether KVM or QEMU's emulation runs it.
  package var usesKVM: Bool
  /// The pool that holds both volumes.
  package var pool: String
  /// The system disk's volume, the first virtio disk.
  package var diskVolume: String
  /// The NoCloud seed's volume.
  package var seedVolume: String
  /// What the one network interface is plugged into.
  package var attachment: Attachment
  /// The interface's hardware address.
  package var mac: MACAddress
  /// Direct kernel boot, or nil to boot from the disk.
  package var directBoot: DirectBoot?
  /// The name in the pool of the file that takes the serial console's output, or nil for none.
  ///
  /// In the pool, because what lies there can be read and deleted through libvirt's API, on a
  /// remote host too.
  package var consoleVolume: String?
  /// Whether the console's output goes into ``consoleVolume``.
  package var logsConsole = true
  package var dataVolumes: [DataVolume] = []

  /// A data disk and where it is stored.
  package struct DataVolume: Hashable, Sendable {
    package let volume: VolumeDefinition
    package let pool: String
    package let serial: String

    package init(_ disk: DataDisk, named name: String, defaultPool: String) {
      var volume = VolumeDefinition(name: name, capacity: disk.size, format: .qcow2)
      volume.isPrivate = true
      self.volume = volume
      pool = disk.pool ?? defaultPool
      serial = disk.serial
    }
  }

  /// What a network interface is plugged into.
  package enum Attachment: Hashable, Sendable {
    /// A libvirt network by name.
    case network(String)
    /// A bridge of the host by name.
    case bridge(String)
  }

  /// A kernel that the hypervisor loads itself; paths on its host.
  package struct DirectBoot: Hashable, Sendable {
    /// The kernel image.
    package var kernel: String
    /// The initial RAM disk.
    package var initrd: String?
    /// The kernel's command line.
    package var arguments: String

    package init(kernel: String, initrd: String?, arguments: String) {
      self.kernel = kernel
      self.initrd = initrd
      self.arguments = arguments
    }
  }

  package init(
    name: String, uuid: String, metadata: VMMetadata, size: MachineSize, usesKVM: Bool,
    pool: String, diskVolume: String, seedVolume: String, attachment: Attachment,
    mac: MACAddress, directBoot: DirectBoot? = nil, consoleVolume: String? = nil
  ) {
    self.name = name
    self.uuid = uuid
    self.metadata = metadata
    self.size = size
    self.usesKVM = usesKVM
    self.pool = pool
    self.diskVolume = diskVolume
    self.seedVolume = seedVolume
    self.attachment = attachment
    self.mac = mac
    self.directBoot = directBoot
    self.consoleVolume = consoleVolume
  }
}

/// What the hypervisor's host is and has left.
package struct HostFacts: Hashable, Sendable {
  /// The host's name.
  package var name: String
  /// The hypervisor and its version, for reports.
  package var version: String
  package var processors: Int
  /// All its memory.
  package var memory: ByteCount
  /// Memory that new guests can have now: free, or held by the host only as cache.
  package var freeMemory: ByteCount
  /// Whether hardware virtualisation is proved: libvirt offers KVM and the CPU has vmx or svm.
  package var offersKVM: Bool
  /// The account that machines run under; nil when libvirt does not say.
  package var emulator: Account?
  /// What else keeps machines away from files; nil for nothing.
  package var confinement: Confinement?
  /// libvirt's domain types for x86_64 guests, such as `kvm`; nil when it does not say.
  package var domainTypes: Set<String>?

  /// A security module of the kernel, by libvirt's name.
  package enum Confinement: String, Sendable {
    case apparmor, selinux
  }

  /// A user and a group, by their numbers.
  package struct Account: Hashable, Sendable {
    package var user: UInt32
    package var group: UInt32

    package init(user: UInt32, group: UInt32) {
      self.user = user
      self.group = group
    }
  }

  package init(
    name: String, version: String, processors: Int, memory: ByteCount? = nil,
    freeMemory: ByteCount, offersKVM: Bool
  ) {
    self.name = name
    self.version = version
    self.processors = processors
    self.memory = memory ?? freeMemory
    self.freeMemory = freeMemory
    self.offersKVM = offersKVM
  }
}

/// A network interface of the hypervisor's host, as far as machines can be plugged into it.
package struct BridgeRecord: Hashable, Sendable {
  /// Whether the kernel counts it as a bridge.
  package var isBridge: Bool
  /// The size of the largest packet, in bytes; nil when libvirt does not say.
  package var mtu: Int?

  package init(isBridge: Bool, mtu: Int?) {
    self.isBridge = isBridge
    self.mtu = mtu
  }
}

/// A libvirt network as it is.
package struct NetworkRecord: Hashable, Sendable {
  /// libvirt's name.
  package var name: String
  package var uuid: String
  /// Whether it runs.
  package var isActive: Bool
  /// Its IPv4 range, where it has one.
  package var cidr: IPv4Network?
  /// The IPv4 ranges after the first, which only foreign networks have.
  package var otherRanges: [IPv4Network] = []
  /// The fixed hosts of its DHCP.
  package var hosts: [NetworkDefinition.Host]
  /// Nil unless the network is active on this machine.
  package var localBridge: LocalBridge?

  /// What the kernel of a local host reports of a network's bridge.
  package struct LocalBridge: Hashable, Sendable {
    package var name: String
    /// All routes of the host.
    package var routes: [Workstation.Route]
    /// Whether the host forwards its packets.
    package var isForwarding: Bool

    package init(name: String, routes: [Workstation.Route], isForwarding: Bool) {
      self.name = name
      self.routes = routes
      self.isForwarding = isForwarding
    }
  }

  package init(
    name: String, uuid: String, isActive: Bool, cidr: IPv4Network?,
    hosts: [NetworkDefinition.Host]
  ) {
    self.name = name
    self.uuid = uuid
    self.isActive = isActive
    self.cidr = cidr
    self.hosts = hosts
  }
}

/// A storage pool as it is.
package struct PoolRecord: Hashable, Sendable {
  /// libvirt's name.
  package var name: String
  package var uuid: String
  /// Whether it runs.
  package var isActive: Bool
  /// Its directory on the hypervisor's host; nil for a kind of pool that has none.
  package var path: String?
  /// Whether the directory of an inactive pool is empty or missing; known only on this machine.
  package var isKnownEmpty = false

  package init(name: String, uuid: String, isActive: Bool, path: String? = nil) {
    self.name = name
    self.uuid = uuid
    self.isActive = isActive
    self.path = path
  }
}

/// What is in a storage pool that runs.
package struct PoolContents: Hashable, Sendable {
  /// Its folder on the hypervisor's host.
  package var path: String
  /// Room left in it.
  package var available: ByteCount
  /// Its whole volumes by name, without those whose making was cut off.
  package var volumes: [String]
  /// The volumes, by name, whose making was cut off.
  package var torn: [String]
  /// All its volumes by name.
  package var all: [String] { volumes + torn }

  package init(
    path: String, available: ByteCount, volumes: [String], torn: [String] = []
  ) {
    self.path = path
    self.available = available
    self.volumes = volumes
    self.torn = torn
  }
}

/// The directory of a storage pool that is not defined.
package struct PoolDirectory: Sendable {
  package var contents: PoolContents
  /// Its whole volumes, by name.
  package var records: [String: VolumeRecord] = [:]
  /// The content of the volumes that were asked for and could be read, by name.
  package var downloads: [String: [UInt8]] = [:]

  /// In bytes; a seed image has about 400 KiB.
  package static let downloadLimit = 4 << 20

  package init(_ contents: PoolContents) { self.contents = contents }
}

extension PoolDefinition {
  /// Why the pool is not defined over a directory that has these files.
  package func refusal(over files: [String]) -> ForgeError? {
    files.min().map { first in
      ForgeError(
        .hypervisor, "the directory of the new storage pool has files of others",
        on: "storage pool \(name)",
        observed: "\(path) contains \(files.count.of("file")), such as \(first)",
        next: [
          .edit("set hypervisor.pool_path to a dedicated directory, such as \(path)/\(name)"),
          .revert("if the cluster was renamed, restore its name"),
        ])
    }
  }

  /// Where new pools go: SELinux lets virtlogd write console logs here, but not below `images`.
  package static let root = "/var/lib/libvirt/dcosforge/"

  /// Whether `destroy` may remove the pool's directory once it is empty.
  ///
  /// One that is neither below ``root`` nor named after the pool may have existed before.
  package static func isManaged(directory: String, of pool: String) -> Bool {
    let directory = directory.normalizedPath
    return directory.hasPrefix(root) || directory.hasSuffix("/\(pool)")
  }
}
