import ForgeLibvirtXML
package import ForgeModel
package import ForgeNodeProtocol
import ForgePorts
import ForgeSupport
import FoundationEssentials

/// This is the state of one simulated guest. It belongs to the VM's system disk, and survives a
/// reboot.
package struct SimulatedNode: Sendable {
  /// This is the status of cloud-init.
  package enum CloudInit: String, Sendable {
    case running
    case done
    case error
  }

  /// This represents the install files that `dcos_generate_config.sh` has generated on the
  /// bootstrap node.
  struct Generated: Sendable {
    var inputs: String
    /// The generated install files include upgrade scripts for nodes that run these DC/OS versions.
    var releases: [DCOSVersion]
    /// This is the SHA-256 checksum of the generated `dcos_install.sh`.
    var installer: SHA256Sum
    /// These are the addresses in the configuration's `master_list`.
    var masters: [IPv4Address]
    /// These are the contents of the configuration files from which the install files were
    /// generated, keyed like ``ActiveConfiguration/files``.
    var genconf: [String: [UInt8]] = [:]
  }

  /// The node's name comes from its domain's metadata.
  package let name: NodeName
  /// This is the key of the node's system disk, in the form `pool/volume`.
  package internal(set) var disk: String
  /// The node got this IP address at its last boot.
  package internal(set) var address: IPv4Address?
  /// The host name comes from the seed image.
  package internal(set) var hostname: String
  /// This is the 32-byte Ed25519 public host key from the seed image, or empty if the seed has
  /// none.
  package internal(set) var hostKey: [UInt8]
  /// A machine that dcosforge manages but did not create stores this record of which cluster and
  /// node it belongs to.
  var claim: String?
  /// These Ed25519 public keys may log in to the node.
  package var authorizedKeys: [[UInt8]] { keys.file.compactMap(HostKey.publicKey(inLine:)) }
  package internal(set) var keys: KeysReport
  package internal(set) var resolvers: ResolversReport
  /// This is false once the node's domain has been undefined or its disk deleted.
  package internal(set) var exists = true
  /// This is true from the start of a boot until the VM is powered off.
  package internal(set) var isUp = false
  package internal(set) var boots = 0
  /// This accumulates the text that injected faults have printed on the console, because libvirt
  /// appends every boot to the same log.
  var console = ""
  package internal(set) var isListening = false
  /// This is true if the power was cut during the first boot. The files that cloud-init writes only
  /// once are then incomplete, and sshd never starts.
  package internal(set) var hasInterruptedFirstBoot = false
  /// This is true if the node's identity was removed from its disk, so that the disk can be a
  /// backing file for new VMs that each go through a first boot.
  package internal(set) var isSealed = false
  package internal(set) var cloudInit = CloudInit.running
  /// dcosforge has applied these time settings. This is nil while the node uses the image's
  /// defaults.
  package internal(set) var time: TimeSettings?
  /// This is true if the kernel considers the clock synchronized.
  package internal(set) var isClockSynchronised = false
  /// These are the names of the DC/OS prerequisites, such as `selinux`, that have been installed or
  /// fixed on the node.
  package internal(set) var satisfied: Set<String> = []
  /// These are the digests of the operator's custom scripts that have run successfully on this
  /// node.
  var scripts: Set<String> = []
  /// This maps paths to content, for the uploaded files and the private host key.
  package internal(set) var files: [String: ByteSource] = [:]
  /// This maps the path of each file to its permission bits.
  var modes: [String: UInt16] = [:]
  /// These are the settings of the nginx container that serves DC/OS's install files, or nil if
  /// none is running.
  package internal(set) var serving: NginxSettings?
  /// Docker and its containers are still starting until this moment.
  var dockerStarted = Moment(sinceStart: .zero)
  package internal(set) var mounted: [DataDisk] = []
  /// The disks at these mount points failed to mount because they have no file system.
  var failedMounts: [String] = []
  /// This is true if DC/OS may be installed although the node's data disks contain state from an
  /// earlier installation.
  var isReimaged = false
  /// This is true if the agent does not offer the Mesos MOUNT disks whose reservations it has lost,
  /// which protects their data from being erased.
  var withholdsDisks = false
  /// This is the DC/OS version whose packages were unpacked on the node ahead of the installation,
  /// if any.
  package internal(set) var stage: String?
  package internal(set) var dcos = DCOSState.absent
  var booted = Moment(sinceStart: .zero)
  /// DC/OS's units started at this moment. It is nil while they are stopped.
  var dcosStarted: Moment?
  /// Exhibitor's unit started at this moment. It is nil while the unit is stopped.
  var exhibitorStarted: Moment?
  /// The Mesos master or agent was last restarted separately from the other units at this moment.
  var mesosStarted = Moment(sinceStart: .zero)
  /// This is true once Exhibitor has started ZooKeeper.
  package internal(set) var runsZooKeeper = false
  /// This is true if the agent has registered with a Mesos master under its current ID.
  var hasRegistered = false
  /// `agentNumber` increases when the agent gets a new ID, and `taskNumber` increases when it loses
  /// its tasks.
  var agentNumber = 0
  var taskNumber = 0
  var isGone = false
  /// The units that a test has taken down, or that failed while ZooKeeper was away.
  var outages: [String: UnitOutage] = [:]
  /// Whether the agent has given up an ID that it had checkpointed on this system disk.
  var hasDroppedAgentID = false
  var attributes = SimulatedAttributes()
  /// This is true once every DC/OS component of the node's role is healthy.
  package internal(set) var isSettled = false

  /// The node's Exhibitor saw these member states at its last poll.
  var exhibitorView: [SimulatedEnsemble.Member] = []
  /// This text lists the version, installer and configuration that DC/OS was installed from, one
  /// per line. It is nil on a fresh disk.
  package internal(set) var installedFrom: String?
  /// This is true if dcosforge has recorded on the node which version, installer and configuration
  /// DC/OS was installed from.
  var hasRecord = true
  /// If DC/OS was changed outside dcosforge, this is the node's outdated record of what DC/OS was
  /// installed from.
  var staleRecord: String?
  /// These are the configuration files of the node's DC/OS installation.
  var genconf: [String: [UInt8]] = [:]
  package internal(set) var data = SimulatedData()
  var stagedData: SimulatedData?
  /// This lists the ZooKeeper data that restores and repairs have replaced and set aside.
  package internal(set) var replacedData: [String] = []
  /// This is true while a restore keeps ZooKeeper from starting, or while a wipe that keeps the
  /// data disks keeps the Mesos agent from starting.
  var isFenced = false
  /// If the cluster was imported, a master stores here the lease that lets only one dcosforge run
  /// change the cluster at a time.
  var lease: Lease?
  var rebuild: RebuildState?
  var generated: Generated?
  var generation: (wanted: GenerateRequest, ends: Moment)?
  var generationFailure: String?
  var installation: (wanted: Installation, begins: Moment, ends: Moment)?
  var installationFailure: String?
  /// This describes the upgrade that is in progress, if any.
  var upgrade: (wanted: Upgrade, ends: Moment)?
  /// This is true if an upgrade has started but not finished, so that no DC/OS service is running.
  package internal(set) var isHalfUpgraded = false
  /// The node's last DC/OS upgrade started at this moment.
  var activated = Moment(sinceStart: .zero)
  /// The master's services have been running since this moment. Losing the leadership restarts
  /// them.
  var electing = Moment(sinceStart: .zero)
  /// This is the ID of the node's unfinished upgrade, or nil if there is none.
  var unfinishedChange: String?
  /// Before its upgrade, an agent saves its Mesos agent ID and its running tasks here, one per
  /// line. The text is empty if nothing is saved.
  var notedTasks = ""
  /// The node has downloaded the packages for these upgrades. Each upgrade is identified by the
  /// text that lists its DC/OS version, installer and configuration.
  var fetched: Set<String> = []
  /// These are the addresses in the `master_list` of the node's installation.
  var masters: [IPv4Address] = []
  /// This is true if the master has a complete replica of Mesos's replicated log.
  var hasMesosLog = false
  /// The system disks of earlier masters whose place this master's etcd has given to a new VM.
  var replacedEtcdMembers: Set<String> = []

  /// This counts the commands and file transfers that have started on the node.
  package internal(set) var commandCount = 0
  /// Tasks that wait for an event on this node sleep in this group of the virtual clock, so they
  /// can be woken together.
  let group: Int
  var draw: SeededGenerator

  /// Creates a node as cloud-init would configure it from the seed image.
  init(name: NodeName, disk: String, setUpBy nocloud: Seed, group: Int, seed: UInt64) {
    self.name = name
    self.disk = disk
    hostname = nocloud.hostname ?? name.description
    hostKey = nocloud.hostKey
    keys = KeysReport(file: nocloud.authorizedKeys, seed: nocloud.authorizedKeys)
    resolvers = ResolversReport(nocloud.resolvers, isManaged: false)
    self.group = group
    draw = SeededGenerator(seed: seed, stream: disk)
    guard let key = nocloud.privateHostKey else { return }
    files[HostKey.privatePath] = .bytes(Array(key.utf8))
    modes[HostKey.privatePath] = 0o600
  }

  /// Creates a node for an existing machine, which dcosforge did not create.
  init(_ machine: ExistingMachine, of node: NodeSpec, keys: [[UInt8]], group: Int, seed: UInt64) {
    self.init(
      name: node.name, disk: "existing/\(node.name)", setUpBy: Seed([]), group: group, seed: seed)
    address = node.address
    hostKey = machine.hostKey
    self.keys.file = keys.map(HostKey.line(of:))
  }

  mutating func stopExhibitor() {
    exhibitorStarted = nil
    exhibitorView = []
    runsZooKeeper = false
    isSettled = false
  }

  mutating func stopDCOS() {
    stopExhibitor()
    dcosStarted = nil
  }

  /// This is the role for which DC/OS is installed, or nil if the installation is not complete.
  package var installedRole: NodeRole? {
    if case .installed(let role) = dcos { role } else { nil }
  }
}

extension SimulatedNode {
  /// These are the settings that a simulated guest reads from its NoCloud seed image, which
  /// contains its files as plain text.
  struct Seed: Sendable {
    var hostname: String?
    var hostKey: [UInt8] = []
    var privateHostKey: String?
    var authorizedKeys: [String] = []
    var resolvers: [IPv4Address] = []
    /// This is the static address from the seed's network configuration, which takes precedence
    /// over DHCP.
    var address: IPv4Address?

    /// Parses only the lines of the seed's YAML or JSON that the simulation needs.
    init(_ bytes: [UInt8]) {
      var list: String?
      for line in bytes.split(separator: 0x0A) {
        // Only the start of each line of the seed image is parsed, because the line that lists all
        // nodes' addresses grows with the cluster.
        let start = String(decoding: line.prefix(2000), as: UTF8.self)
        let words = line.prefix(2000).split { " \"',:".utf8.contains($0) }
          .map { String(decoding: $0, as: UTF8.self) }
        switch words.first {
        case "]": list = nil
        case _ where list == "ssh_authorized_keys":
          let text = ":" + String(decoding: line, as: UTF8.self)
          if let key = Self.value(in: text) { authorizedKeys.append(key) }
        case _ where list == "dns_nameservers": resolvers += words.compactMap { IPv4Address($0) }
        case "ssh_authorized_keys", "dns_nameservers": list = words.last == "[" ? words[0] : nil
        case "local-hostname" where words.count > 1:
          hostname = String(words[1])
        case "ed25519_public":
          hostKey = HostKey.publicKey(inLine: words.dropFirst().joined(separator: " ")) ?? []
        case "ed25519_private":
          privateHostKey = Self.value(in: start)
        case "address" where words.count > 1:
          address = words[1].split(separator: "/").first.flatMap { IPv4Address($0) } ?? address
        default: break
        }
      }
    }

    /// Returns the JSON string that follows the first colon of the line.
    private static func value(in line: String) -> String? {
      guard let colon = line.firstIndex(of: ":"), let end = line.lastIndex(of: "\"") else {
        return nil
      }
      let text = line[line.index(after: colon)...end]
      return try? JSONDecoder().decode(String.self, from: Data(text.utf8))
    }
  }
}

extension SimulatedNode {
  /// Applies a lease request in the same way as the node script `lease.sh`.
  mutating func apply(_ request: LeaseRequest) {
    switch request {
    case .write(let new) where claim != nil && (lease?.uuid ?? new.uuid) == new.uuid: lease = new
    case .remove(let uuid) where lease?.uuid == uuid: lease = nil
    case .read, .write, .remove: break
    }
  }
}
