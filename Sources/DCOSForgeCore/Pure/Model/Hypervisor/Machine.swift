import ForgeSupport

/// The desired definition of a libvirt network.
package struct NetworkDefinition: Hashable, Sendable {
  /// The bridge name is `dcf` plus the first eight characters of the network's UUID, which fits the
  /// kernel's limit of 15 characters.
  package var bridge: String { Self.bridge(of: uuid) }

  package static func bridge(of uuid: String) -> String { "dcf" + uuid.prefix(8) }

  /// A node's static DHCP and DNS entry.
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
  /// The UUID shows that dcosforge owns the network, and is lowercase with hyphens.
  package var uuid: String
  /// The mode is `nat` or `isolated`, because dcosforge defines no network in bridge mode.
  package var mode: NetworkSpec.Mode
  package var cidr: IPv4Network
  /// The gateway is the hypervisor host's own address on the network.
  package var gateway: IPv4Address
  package var domain: String
  /// This is true if ``domain`` is the cluster's default, in which case the network's DNS server
  /// never forwards queries for it. Queries for a site's own domain are forwarded, because it
  /// contains other names too.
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

/// The desired definition of a directory storage pool.
package struct PoolDefinition: Hashable, Sendable {
  package var name: String
  /// The UUID shows that dcosforge owns the pool, and is lowercase with hyphens.
  package var uuid: String
  /// This is the pool's directory on the hypervisor host.
  package var path: String

  package init(name: String, uuid: String, path: String) {
    self.name = name
    self.uuid = uuid
    self.path = path
  }
}

/// The desired definition of a storage volume.
package struct VolumeDefinition: Hashable, Sendable {
  package enum Format: String, Sendable {
    case qcow2
    /// The raw format is also used for ISO images.
    case raw
  }

  package var name: String
  /// The capacity is the virtual size, not the allocated size.
  package var capacity: ByteCount
  package var format: Format
  /// This names the volume in the same pool that this volume is a copy-on-write overlay of. It
  /// applies only to qcow2.
  package var backing: String?
  /// If true, only QEMU may read the volume. This matters only for a volume without a backing
  /// volume, because qcow2 overlays are always private.
  package var isPrivate = false

  package init(name: String, capacity: ByteCount, format: Format, backing: String? = nil) {
    self.name = name
    self.capacity = capacity
    self.format = format
    self.backing = backing
  }
}

/// The desired definition of a node's libvirt domain.
package struct DomainDefinition: Hashable, Sendable {
  package var name: String
  /// The domain's UUID is lowercase with hyphens.
  package var uuid: String
  package var metadata: VMMetadata
  /// Only the memory and vCPUs are used, because the system disk's volume determines the disk size.
  package var size: MachineSize
  package var usesKVM: Bool
  /// This pool contains both the system disk and the seed image.
  package var pool: String
  /// This volume is the system disk, which is attached as the first virtio disk.
  package var diskVolume: String
  /// This volume is the seed image for cloud-init's NoCloud data source.
  package var seedVolume: String
  /// The VM's only network interface is attached to this network or bridge.
  package var attachment: Attachment
  package var mac: MACAddress
  /// If nil, the VM boots from its disk.
  package var directBoot: DirectBoot?
  /// This file in the pool receives the serial console's output, or is nil if there is none. The
  /// file is in the pool so that libvirt's API can read and delete it, even on a remote host.
  package var consoleVolume: String?
  /// If true, the console's output is written to ``consoleVolume``.
  package var logsConsole = true
  package var dataVolumes: [DataVolume] = []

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
  /// This names the hypervisor and its version, for use in reports.
  package var version: String
  package var processors: Int
  package var memory: ByteCount
  /// This memory is available to new guests, and includes what the host uses only as cache.
  package var freeMemory: ByteCount
  /// This is true only if libvirt offers KVM and the CPU has the vmx or svm flag.
  package var offersKVM: Bool
  /// QEMU runs under this account, which is nil if libvirt does not report it.
  package var emulator: Account?
  /// This security module restricts which files VMs can access, and is nil if the host has none.
  package var confinement: Confinement?
  /// These are libvirt's domain types for x86_64 guests, such as `kvm`, or nil if libvirt does not
  /// report them.
  package var domainTypes: Set<String>?

  /// A kernel security module, whose raw value is libvirt's name for it.
  package enum Confinement: String, Sendable {
    case apparmor, selinux
  }

  /// A numeric user ID and group ID.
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
  /// The MTU is in bytes, and is nil if libvirt does not report it.
  package var mtu: Int?

  package init(isBridge: Bool, mtu: Int?) {
    self.isBridge = isBridge
    self.mtu = mtu
  }
}

/// The observed state of a libvirt network.
package struct NetworkRecord: Hashable, Sendable {
  package var name: String
  package var uuid: String
  package var isActive: Bool
  package var cidr: IPv4Network?
  /// These are the IPv4 ranges after the first, which only networks not managed by dcosforge have.
  package var otherRanges: [IPv4Network] = []
  /// These are the network's static DHCP entries.
  package var hosts: [NetworkDefinition.Host]
  /// This is the state of the network's bridge, which is nil unless the network is active on the
  /// workstation itself.
  package var localBridge: LocalBridge?

  /// The state of a network's bridge, as reported by the kernel of a local hypervisor.
  package struct LocalBridge: Hashable, Sendable {
    package var name: String
    /// This lists all of the host's routes, not only the bridge's.
    package var routes: [Workstation.Route]
    /// This is true if the host forwards packets from the bridge.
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

/// The observed state of a storage pool.
package struct PoolRecord: Hashable, Sendable {
  package var name: String
  package var uuid: String
  package var isActive: Bool
  /// This is the pool's directory on the hypervisor host, or nil for a pool type that has none.
  package var path: String?
  /// This is true if the pool is inactive and its directory is empty or missing, which can be
  /// checked only on a local hypervisor.
  package var isKnownEmpty = false

  package init(name: String, uuid: String, isActive: Bool, path: String? = nil) {
    self.name = name
    self.uuid = uuid
    self.isActive = isActive
    self.path = path
  }
}

/// The contents of an active storage pool.
package struct PoolContents: Hashable, Sendable {
  package var path: String
  package var available: ByteCount
  /// This names the complete volumes, and excludes those whose creation was interrupted.
  package var volumes: [String]
  /// This names the volumes whose creation was interrupted.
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
  /// This describes each volume whose creation has finished, keyed by the volume's name.
  package var records: [String: VolumeRecord] = [:]
  /// This contains the bytes of each requested volume that could be read, keyed by name.
  package var downloads: [String: [UInt8]] = [:]

  /// This limits the size in bytes of a downloaded volume, and leaves ample room for a seed image
  /// of about 400 KiB.
  package static let downloadLimit = 4 << 20

  package init(_ contents: PoolContents) { self.contents = contents }
}

extension PoolDefinition {
  /// Returns the error that refuses to define the pool over a directory that already contains
  /// `files`, or nil if there are none.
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

  /// New pools are created below this directory. SELinux lets virtlogd write console logs here, but
  /// not below `/var/lib/libvirt/images`.
  package static let root = "/var/lib/libvirt/dcosforge/"

  /// Returns whether `destroy` may remove the pool's directory once it is empty. A directory that
  /// is neither below ``root`` nor named after the pool may have existed before the cluster.
  package static func isManaged(directory: String, of pool: String) -> Bool {
    let directory = directory.normalizedPath
    return directory.hasPrefix(root) || directory.hasSuffix("/\(pool)")
  }
}
