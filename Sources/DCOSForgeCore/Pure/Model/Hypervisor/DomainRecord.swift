/// The observed state of a libvirt domain.
package struct DomainRecord: Hashable, Sendable {
  package enum State: String, Sendable {
    case running
    /// A VM that was suspended by hand or because of an I/O error.
    case paused
    case shutoff
    /// A VM that is off, and whose next start restores the memory that `virsh managedsave` wrote.
    case saved
    case crashed

    package var isOn: Bool { self == .running || self == .paused }

    /// Whether the guest has not shut down, so that its disks are in use and its size is fixed.
    package var hasLiveMemoryState: Bool { isOn || self == .saved }

    package func fault(isLinkDown: Bool) -> (text: String, code: FaultCode)? {
      switch self {
      case .running: isLinkDown ? ("the VM's network link is down in libvirt", .linkDown) : nil
      case .paused: ("the VM is paused", .machinePaused)
      case .saved: ("the VM is saved (virsh managedsave)", .machineOff)
      case .crashed: ("the VM has crashed", .machineCrashed)
      case .shutoff: ("the VM is shut off", .machineOff)
      }
    }
  }

  package struct Disk: Hashable, Sendable {
    /// The device name, such as `vda`.
    package var target: String
    package var serial: String?
    /// The path of the top image file, which the guest writes to.
    package var path: String
    /// The backing files from the top of the chain down, as far as it was read.
    package var backing: [String] = []
    package var isReadOnly = false

    package var chain: [String] { [path] + backing }

    package init(_ path: String, target: String, serial: String? = nil) {
      self.path = path
      self.target = target
      self.serial = serial
    }
  }

  package struct Interface: Hashable, Sendable {
    /// The MAC address, in lowercase.
    package var mac: String
    /// The attached network, bridge or host device. A running guest may list several.
    package var sources: Set<String>
    /// The UUID of the port on a libvirt network, which only a running guest has.
    package var portID: String?
    /// The name of the tap device. It and its `bridge` are set only while the guest runs.
    package var tap: String?
    package var bridge: String?

    package init(mac: String, sources: Set<String>) {
      self.mac = mac
      self.sources = sources
    }
  }

  /// The state of a running VM's tap device, as reported by the kernel of a local hypervisor.
  package struct TapDevice: Hashable, Sendable {
    package var isAttached: Bool
    package var isUp = true
    /// Whether the device's bridge is up, or nil if the bridge does not exist.
    package var isBridgeUp: Bool?
    package var mtu: Int?

    package init(isAttached: Bool, isBridgeUp: Bool?, mtu: Int?) {
      self.isAttached = isAttached
      self.isBridgeUp = isBridgeUp
      self.mtu = mtu
    }
  }

  package var name: String
  package var uuid: String
  package var state: State
  /// The metadata, or nil for a domain that dcosforge does not manage.
  package var metadata: VMMetadata?
  /// The hypervisor's name in the cluster file.
  package var hypervisor = ""
  /// The memory of a running domain without metadata. Others have their size in the metadata.
  package var unmanagedDomainMemory: ByteCount?
  package var disks: [Disk] = []
  package var interfaces: [Interface] = []
  package var autostarts = false
  package var isLinkDown = false
  /// Whether the tap device has left its bridge, as it does when the network is stopped.
  package var isDetached = false
  /// The state of the tap device, or nil unless the VM runs on the workstation itself.
  package var tapDevice: TapDevice?
  /// The time of dcosforge's last shutdown request during this boot, in seconds since 1970.
  package var shutdownRequested: Int64?
  /// The devices that were attached outside dcosforge: disks by path, and others by kind.
  package var extraDevices: [String] = []
  /// Those of ``extraDevices`` that only the running guest has, and that a shutdown detaches.
  package var transientDevices: [String] = []

  package var lacksBridge: Bool { tapDevice.map { $0.isBridgeUp == nil } ?? false }
  package var isDisconnected: Bool { isLinkDown || isDetached }

  package var fault: (text: String, code: FaultCode)? {
    guard state == .running, isDetached else { return state.fault(isLinkDown: isLinkDown) }
    return ("the VM is not attached to its bridge on the host", .vmDetached)
  }

  package var systemDisk: Disk? { disks.first { $0.target == "vda" } }
  package var diskPath: String? { systemDisk?.path }
  package var location: String {
    "domain \(name)" + (hypervisor.isEmpty ? "" : " on \(hypervisor)")
  }
  package var diskName: String? { diskPath?.fileName }

  package init(name: String, uuid: String, state: State, metadata: VMMetadata?) {
    self.name = name
    self.uuid = uuid
    self.state = state
    self.metadata = metadata
  }

  package func dataDisk(_ serial: String) -> Disk? {
    disks.first { $0.serial == serial }
      ?? disks.first { disk in
        // Also match the volume's name, because a disk that was reattached by hand has lost its
        // serial number.
        disk.chain.map(\.fileName).contains {
          $0.hasPrefix("\(metadata?.node.description ?? "")-\(metadata?.generation ?? 0)-")
            && $0.contains(".\(serial).")
        }
      }
  }
}
