import ForgeSupport

/// The desired definition of a libvirt network.
package struct NetworkDefinition: Hashable, Sendable {
  /// The bridge's name, which fits the kernel's limit of 15 characters.
  package var bridge: String { Self.bridge(of: uuid) }

  package static func bridge(of uuid: String) -> String { "dcf" + uuid.prefix(8) }

  package struct Host: Hashable, Sendable {
    package var name: NodeName
    package var mac: MACAddress
    package var address: IPv4Address

    package init(name: NodeName, mac: MACAddress, address: IPv4Address) {
      self.name = name
      self.mac = mac
      self.address = address
    }
  }

  package var name: String
  /// The UUID that shows that dcosforge owns the network, in lowercase with hyphens.
  package var uuid: String
  /// Either `nat` or `isolated`, because dcosforge defines no network in bridge mode.
  package var mode: NetworkSpec.Mode
  package var cidr: IPv4Network
  /// The hypervisor host's own address on the network.
  package var gateway: IPv4Address
  package var domain: String
  /// Whether ``domain`` is the cluster's default, for which the DNS server forwards no queries.
  /// Queries for a site's own domain are forwarded, because that domain has other hosts too.
  package var usesDefaultDomain = true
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

package struct PoolDefinition: Hashable, Sendable {
  package var name: String
  /// The UUID that shows that dcosforge owns the pool, in lowercase with hyphens.
  package var uuid: String
  /// The pool's directory on the hypervisor host.
  package var path: String

  package init(name: String, uuid: String, path: String) {
    self.name = name
    self.uuid = uuid
    self.path = path
  }
}

package struct VolumeDefinition: Hashable, Sendable {
  package enum Format: String, Sendable {
    case qcow2
    /// The raw format, which ISO images use too.
    case raw
  }

  package var name: String
  /// The virtual size, not the allocated size.
  package var capacity: ByteCount
  package var format: Format
  /// The volume in the same pool of which this qcow2 volume is an overlay.
  package var backing: String?

  package init(name: String, capacity: ByteCount, format: Format, backing: String? = nil) {
    self.name = name
    self.capacity = capacity
    self.format = format
    self.backing = backing
  }
}

package struct DomainDefinition: Hashable, Sendable {
  package var name: String
  /// The UUID, in lowercase with hyphens.
  package var uuid: String
  package var metadata: VMMetadata
  /// The memory and vCPUs. The disk size is unused, because the volume determines it.
  package var size: MachineSize
  package var usesKVM: Bool
  /// The pool of both the system disk and the seed image.
  package var pool: String
  /// The system disk, which is attached as the first virtio disk.
  package var diskVolume: String
  /// The seed image for cloud-init's NoCloud data source.
  package var seedVolume: String
  package var attachment: Attachment
  package var mac: MACAddress
  package var directBoot: DirectBoot?
  /// The file for the serial console's output. It is in the pool so that libvirt's API can read and
  /// delete it, even on a remote host.
  package var consoleVolume: String?
  package var logsConsole = true
  package var dataVolumes: [DataVolume] = []

  package struct DataVolume: Hashable, Sendable {
    package let volume: VolumeDefinition
    package let pool: String
    package let serial: String

    package init(_ disk: DataDisk, named name: String, defaultPool: String) {
      volume = VolumeDefinition(name: name, capacity: disk.size, format: .qcow2)
      pool = disk.pool ?? defaultPool
      serial = disk.serial
    }
  }

  package enum Attachment: Hashable, Sendable {
    case network(String)
    case bridge(String)
  }

  /// A kernel that the hypervisor loads directly, given by paths on the hypervisor host.
  package struct DirectBoot: Hashable, Sendable {
    package var kernel: String
    package var initrd: String?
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

/// The capabilities and free resources of a hypervisor host.
package struct HostFacts: Hashable, Sendable {
  package var name: String
  /// The hypervisor and its version, for reports.
  package var version: String
  package var processors: Int
  package var memory: ByteCount
  /// The memory available to new guests, including what the host uses only as cache.
  package var freeMemory: ByteCount
  /// Whether libvirt offers KVM and the CPU has the vmx or svm flag.
  package var offersKVM: Bool
  package var emulator: Account?
  /// The security module that restricts which files VMs can access.
  package var confinement: Confinement?
  /// The domain types for x86_64 guests, such as `kvm`, if libvirt reports them.
  package var domainTypes: Set<String>?

  /// A kernel security module, whose raw value is libvirt's name for it.
  package enum Confinement: String, Sendable {
    case apparmor, selinux
  }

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

/// The properties of a host network interface that determine whether VMs can attach to it.
package struct BridgeRecord: Hashable, Sendable {
  package var isBridge: Bool
  /// The MTU in bytes, if libvirt reports it.
  package var mtu: Int?
  /// Whether the bridge is up and has a port with a link. libvirt cannot tell these apart
  /// (`udevInterfaceIsActive` in its interface_backend_udev.c).
  package var isActive = true
  package var hasLinkedPort = false

  package init(isBridge: Bool, mtu: Int?) {
    self.isBridge = isBridge
    self.mtu = mtu
  }
}

package struct NetworkRecord: Hashable, Sendable {
  package var name: String
  package var uuid: String
  package var isActive: Bool
  package var cidr: IPv4Network?
  /// The IPv4 ranges after the first, which only networks that dcosforge does not manage have.
  package var otherRanges: [IPv4Network] = []
  /// The static DHCP entries.
  package var hosts: [NetworkDefinition.Host]
  /// The state of the bridge, or nil unless the network is active on the workstation itself.
  package var localBridge: LocalBridge?

  /// The state of a network's bridge, as reported by the kernel of a local hypervisor.
  package struct LocalBridge: Hashable, Sendable {
    package var name: String
    /// All routes of the host's main table, not only the bridge's.
    package var routes: [Workstation.Route]
    /// The routes that take the addresses of the network's hosts elsewhere.
    package var policyRoutes: [PolicyRoute] = []
    /// Whether the host forwards packets from the bridge.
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

package struct PoolRecord: Hashable, Sendable {
  package var name: String
  package var uuid: String
  package var isActive: Bool
  /// The directory on the hypervisor host, or nil for a pool type that has none.
  package var path: String?
  /// Whether the pool is inactive and its directory is empty or missing. Only a local hypervisor
  /// can be checked.
  package var isKnownEmpty = false

  package init(name: String, uuid: String, isActive: Bool, path: String? = nil) {
    self.name = name
    self.uuid = uuid
    self.isActive = isActive
    self.path = path
  }
}

package struct PoolContents: Hashable, Sendable {
  package var path: String
  package var available: ByteCount
  /// The names of the complete volumes.
  package var volumes: [String]
  /// The names of the volumes whose creation was interrupted.
  package var partialVolumes: [String]
  package var all: [String] { volumes + partialVolumes }

  package init(
    path: String, available: ByteCount, volumes: [String], partialVolumes: [String] = []
  ) {
    self.path = path
    self.available = available
    self.volumes = volumes
    self.partialVolumes = partialVolumes
  }
}

/// The contents of a storage pool's directory, read while the pool is not defined in libvirt.
package struct PoolDirectory: Sendable {
  package var contents: PoolContents
  package var records: [String: VolumeRecord] = [:]
  /// The bytes of each requested volume that could be read, by name.
  package var downloads: [String: [UInt8]] = [:]

  /// The maximum size of a download in bytes, which is ample for a seed image of about 400 KiB.
  package static let downloadLimit = 4 << 20

  package init(_ contents: PoolContents) { self.contents = contents }
}

extension PoolDefinition {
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

  /// The parent directory of new pools. SELinux lets virtlogd write console logs here, but not
  /// below `/var/lib/libvirt/images`.
  package static let root = "/var/lib/libvirt/dcosforge/"

  /// Returns whether `destroy` may remove the pool's directory once it is empty. A directory that
  /// is neither below ``root`` nor named after the pool may have existed before the cluster.
  package static func isManaged(directory: String, of pool: String) -> Bool {
    let directory = directory.normalizedPath
    return directory.hasPrefix(root) || directory.hasSuffix("/\(pool)")
  }
}
