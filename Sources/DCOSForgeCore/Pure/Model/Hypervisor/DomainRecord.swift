/// The observed state of a libvirt domain.
package struct DomainRecord: Hashable, Sendable {
  package enum State: String, Sendable {
    case running
    /// The VM was suspended by hand or because of an I/O error.
    case paused
    case shutoff
    /// The VM is off, and its next start restores the memory that `virsh managedsave` wrote.
    case saved
    case crashed

    package var isOn: Bool { self == .running || self == .paused }

    /// This is true if the guest has not shut down, so that its disks are in use and its size
    /// cannot change.
    package var hasLiveMemoryState: Bool { isOn || self == .saved }

    /// Returns the reason why a VM in this state is unreachable, or nil if libvirt shows no reason.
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
    /// The target is the device name, such as `vda`.
    package var target: String
    package var serial: String?
    /// This is the path of the disk's top image file, which the guest writes to.
    package var path: String
    /// This lists the backing files from the top of the chain down, as far as the chain was read.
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
    /// The MAC address is lowercase.
    package var mac: String
    /// This names the network, bridge or host device that the interface is attached to. A running
    /// guest may list several.
    package var sources: Set<String>
    /// This is the UUID of the interface's port on a libvirt network, which only a running guest
    /// has.
    package var portID: String?
    /// `tap` and `bridge` name the tap device and the bridge that it belongs on, and are set only
    /// while the guest runs.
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
    /// This tells whether the device's bridge is up, and is nil if the bridge does not exist.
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
  /// The metadata is nil for a domain that dcosforge does not manage.
  package var metadata: VMMetadata?
  /// This is the hypervisor's name in the cluster file.
  package var hypervisor = ""
  /// This is the memory size of a running domain that lacks dcosforge's metadata. For other
  /// domains, the size is in that metadata.
  package var unmanagedDomainMemory: ByteCount?
  package var disks: [Disk] = []
  package var interfaces: [Interface] = []
  package var autostarts = false
  /// If true, the link state of the network interface is set to down in libvirt.
  package var isLinkDown = false
  /// If true, the tap device has left its bridge, which happens when the network is stopped.
  package var isDetached = false
  /// This is the state of the VM's tap device, which is nil unless the VM is running on the
  /// workstation itself.
  package var tapDevice: TapDevice?
  /// This is when dcosforge last requested a shutdown during the current boot, in seconds since
  /// 1970.
  package var shutdownRequested: Int64?
  /// These devices were attached outside dcosforge. Disks are listed by path, and other devices by
  /// kind.
  package var extraDevices: [String] = []
  /// This is the subset of ``extraDevices`` that only the running guest has, and that a shutdown
  /// detaches.
  package var transientDevices: [String] = []

  /// This is true if the bridge of a running VM is known not to exist.
  package var lacksBridge: Bool { tapDevice.map { $0.isBridgeUp == nil } ?? false }
  package var isDisconnected: Bool { isLinkDown || isDetached }

  /// This gives the reason why the VM is unreachable, or is nil if libvirt shows no reason.
  package var fault: (text: String, code: FaultCode)? {
    guard state == .running, isDetached else { return state.fault(isLinkDown: isLinkDown) }
    return ("the VM is not attached to its bridge on the host", .vmDetached)
  }

  package var systemDisk: Disk? { disks.first { $0.target == "vda" } }
  package var diskPath: String? { systemDisk?.path }
  /// This names the domain in messages, and includes the hypervisor if there are several.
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

  /// Returns the data disk that has this serial number, either as a disk attribute or as part of
  /// its volume name.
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
