/// A domain as it is.
package struct DomainRecord: Hashable, Sendable {
  /// The states that matter here.
  package enum State: String, Sendable {
    /// Guest code runs.
    case running
    /// Suspended, by hand or by an I/O error.
    case paused
    /// Not running.
    case shutoff
    /// Not running; its next start resumes the memory that `virsh managedsave` wrote.
    case saved
    /// The guest or the emulator crashed.
    case crashed

    /// Whether the VM has power.
    package var isOn: Bool { self == .running || self == .paused }

    /// Whether the guest has not shut down: its disks are in use, and it keeps its size.
    package var hasMemory: Bool { isOn || self == .saved }

    /// Why a VM in this state cannot be reached; nil if libvirt knows no reason.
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
    /// The file that the guest writes to.
    package var path: String
    /// The backing chain from the top down, as far as it was read.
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
    /// In lower case.
    package var mac: String
    /// The network, bridge or host device that it is attached to; a running guest may list several.
    package var sources: Set<String>
    /// The UUID of its port on a libvirt network; only a running guest has one.
    package var portID: String?
    /// The names of its tap device and of the bridge that this belongs on, while the guest runs.
    package var tap: String?
    package var bridge: String?

    package init(mac: String, sources: Set<String>) {
      self.mac = mac
      self.sources = sources
    }
  }

  /// What the kernel of a local host reports of a running VM's tap device.
  package struct TapDevice: Hashable, Sendable {
    package var isAttached: Bool
    package var isUp = true
    /// Nil if the bridge does not exist.
    package var isBridgeUp: Bool?
    package var mtu: Int?

    package init(isAttached: Bool, isBridgeUp: Bool?, mtu: Int?) {
      self.isAttached = isAttached
      self.isBridgeUp = isBridgeUp
      self.mtu = mtu
    }
  }

  /// libvirt's name.
  package var name: String
  package var uuid: String
  /// What it does now.
  package var state: State
  /// Our mark; nil on a foreign domain.
  package var metadata: VMMetadata?
  /// The name of its hypervisor in the cluster file.
  package var hypervisor = ""
  /// The memory of a domain that runs and has no mark to say it.
  package var unmarkedMemory: ByteCount?
  package var disks: [Disk] = []
  package var interfaces: [Interface] = []
  /// Whether it starts with its host.
  package var autostarts = false
  /// Whether libvirt has its network interface disconnected.
  package var isLinkDown = false
  /// Whether its tap device has left the bridge, as it does when the network is stopped.
  package var isDetached = false
  /// Nil unless the VM runs on this machine.
  package var tapDevice: TapDevice?
  /// When dcosforge last asked it to shut down during this boot, in seconds since 1970.
  package var shutdownRequested: Int64?
  /// The devices that somebody else attached: a disk by its path, anything else by its kind.
  package var extraDevices: [String] = []
  /// Those of them that only the running guest has, and that a shutdown detaches.
  package var transientDevices: [String] = []

  /// Whether the bridge that a running VM belongs on is known to be gone.
  package var lacksBridge: Bool { tapDevice.map { $0.isBridgeUp == nil } ?? false }
  package var isDisconnected: Bool { isLinkDown || isDetached }

  /// Why the VM cannot be reached; nil if libvirt knows no reason.
  package var fault: (text: String, code: FaultCode)? {
    guard state == .running, isDetached else { return state.fault(isLinkDown: isLinkDown) }
    return ("the VM is not attached to its bridge on the host", .vmDetached)
  }

  package var systemDisk: Disk? { disks.first { $0.target == "vda" } }
  /// The path of its system disk on the hypervisor's host.
  package var diskPath: String? { systemDisk?.path }
  /// Its name for messages, with its hypervisor if there are several.
  package var location: String {
    "domain \(name)" + (hypervisor.isEmpty ? "" : " on \(hypervisor)")
  }
  /// The file name of its system disk.
  package var diskName: String? { diskPath?.fileName }

  package init(name: String, uuid: String, state: State, metadata: VMMetadata?) {
    self.name = name
    self.uuid = uuid
    self.state = state
    self.metadata = metadata
  }

  /// The data disk with that serial number, which is also part of its volume's name.
  package func dataDisk(_ serial: String) -> Disk? {
    disks.first { $0.serial == serial }
      ?? disks.first { disk in
        // A disk that was attached again by hand has lost its serial number.
        disk.chain.map(\.fileName).contains {
          $0.hasPrefix("\(metadata?.node.description ?? "")-\(metadata?.generation ?? 0)-")
            && $0.contains(".\(serial).")
        }
      }
  }
}
