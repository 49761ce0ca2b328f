import ForgeDCOS
package import ForgeModel
package import ForgeNodeProtocol
import ForgePorts
import ForgeSupport
import FoundationEssentials

/// The state of one simulated guest, which belongs to its system disk and survives a reboot.
package struct SimulatedNode: Sendable {
  package enum CloudInit: String, Sendable {
    case running
    case done
    case error
  }

  /// The install files that `dcos_generate_config.sh` has generated on the bootstrap node.
  struct Generated: Sendable {
    var inputs: String
    /// The DC/OS versions for which there are upgrade scripts.
    var releases: [DCOSVersion]
    var files: ServedFiles
    var masters: [IPv4Address]
    /// The configuration files that were the input, keyed like ``ActiveConfiguration/files``.
    var genconf: [String: [UInt8]] = [:]
  }

  struct Site: Hashable, Sendable {
    var proxy: ProxySpec?
    var certificates = ""
  }

  package let name: NodeName
  /// The key of the system disk, in the form `pool/volume`.
  package internal(set) var disk: String
  /// The address from the last boot.
  package internal(set) var address: IPv4Address?
  package internal(set) var hostname: String
  /// The 32-byte Ed25519 public host key from the seed image, or empty if the seed has none.
  package internal(set) var hostKey: [UInt8]
  /// An existing machine's record of the cluster and node that it belongs to.
  var claim: String?
  /// The keys that can log in. The simulated workstation matches no pattern of a `from` option.
  package var authorizedKeys: [[UInt8]] {
    keys.file.compactMap(AuthorizedKey.init).filter { $0.options?.contains("from=") == false }
      .compactMap { HostKey.publicKey(inLine: $0.line(withOptions: "")) }
  }
  package internal(set) var keys: KeysReport
  package internal(set) var resolvers: ResolversReport
  /// The packet filter that each boot loads.
  package internal(set) var filter: PacketFilter?
  /// Whether something has erased the filter's rules since the boot.
  var isFilterErased = false
  /// The machines that are connected to the node, as `ADDRESS PORT…`.
  var clients: [String] = []
  /// Whether the node still has both its domain and its disk.
  package internal(set) var exists = true
  /// Whether the VM is on, from the start of its boot.
  package internal(set) var isUp = false
  package internal(set) var boots = 0
  /// The console text that faults have printed. It spans all boots, as libvirt's console log does.
  var console = ""
  package internal(set) var isListening = false
  /// Whether the power was cut during the first boot. The files that cloud-init writes only once
  /// are then incomplete, and sshd never starts.
  package internal(set) var hasInterruptedFirstBoot = false
  /// Whether the node's identity was removed, so that its disk can be a prepared layer.
  package internal(set) var isSealed = false
  package internal(set) var cloudInit = CloudInit.running
  /// The time settings that dcosforge has applied, or nil for the image's defaults.
  package internal(set) var time: TimeSettings?
  package internal(set) var isClockSynchronised = false
  /// The prerequisites, such as `selinux`, that have been installed or fixed.
  package internal(set) var satisfied: Set<String> = []
  /// The proxy and the CA certificates in the node's files.
  var site = Site()
  /// The boot in which Docker has missed a change of ``site``.
  var staleDockerBoot: Int?
  /// The digests of the operator's scripts that have run successfully.
  var scripts: Set<String> = []
  /// The uploaded files and the private host key, by path.
  package internal(set) var files: [String: ByteSource] = [:]
  var modes: [String: UInt16] = [:]
  /// The settings of the nginx container that serves the install files, if it runs.
  package internal(set) var serving: NginxSettings?
  /// The moment until which Docker and its containers are still starting.
  var dockerStarted = Moment(sinceStart: .zero)
  package internal(set) var mounted: [DataDisk] = []
  /// The mount points that failed because their disks have no file system.
  var failedMounts: [String] = []
  /// Whether DC/OS may be installed although the data disks have an earlier installation's state.
  var keepsDataDisks = false
  /// Whether the agent withholds `MOUNT` disks that lost their reservations, to protect their data.
  var withholdsDisks = false
  /// The DC/OS version whose packages were unpacked ahead of the installation, if any.
  package internal(set) var stage: String?
  package internal(set) var dcos = DCOSState.absent
  var booted = Moment(sinceStart: .zero)
  /// The moment at which DC/OS's units started, or nil while they are stopped.
  var dcosStarted: Moment?
  /// The moment at which Exhibitor's unit started, or nil while it is stopped.
  var exhibitorStarted: Moment?
  /// The moment at which Mesos was last restarted separately from the other units.
  var mesosStarted = Moment(sinceStart: .zero)
  package internal(set) var runsZooKeeper = false
  /// Whether the agent has registered with a Mesos master under its current ID.
  var hasRegistered = false
  /// The counter in the agent's Mesos ID. `taskNumber` increases when the agent loses its tasks.
  var agentNumber = 0
  var taskNumber = 0
  var isGone = false
  /// The units that a test has taken down, or that failed while ZooKeeper was away.
  var outages: [String: UnitOutage] = [:]
  /// Whether the agent has given up an ID that it had checkpointed on this system disk.
  var hasDroppedAgentID = false
  var attributes = SimulatedAttributes()
  /// Whether every DC/OS component of the node's role is healthy.
  package internal(set) var isSettled = false

  var startup = SimulatedStartup()
  var promptScript: SimulatedPromptScript?
  /// The prompts that have been sent, and have not taken effect yet.
  var promptsInEffect: Set<StartupPrompt> = []
  /// The member states that the node's Exhibitor saw at its last poll.
  var exhibitorView: [SimulatedEnsemble.Member] = []
  /// The record of the DC/OS version and other installer inputs, one per line; nil on a fresh disk.
  package internal(set) var installedFrom: String?
  var hasRecord = true
  /// The outdated `installedFrom` that the node reports after DC/OS was changed outside dcosforge.
  var staleRecord: String?
  /// The configuration files of the node's installation.
  var genconf: [String: [UInt8]] = [:]
  package internal(set) var data = SimulatedData()
  /// Whether ZooKeeper writes to a transaction log that has been deleted.
  var hasDeletedLog = false
  var stagedData: SimulatedData?
  var restoreMark: UnfinishedRestore?
  /// The ZooKeeper data that restores and repairs have set aside.
  package internal(set) var replacedData: [String] = []
  /// Whether a restore keeps ZooKeeper from starting, or a system disk wipe keeps the Mesos agent
  /// down.
  var isFenced = false
  /// Whether a drain keeps the Mesos agent down.
  var isHeld = false
  var programs: [OperatorProgram.Kind: SimulatedProgram] = [:]
  /// The text of an operator's command or script for each time that it was started on this disk.
  package internal(set) var startedPrograms: [String] = []
  /// Those of them that a shutdown, a reboot or a power cut has ended.
  package internal(set) var cutOffPrograms: [String] = []
  /// The lease, which a master stores if the cluster was imported.
  var lease: Lease?
  var rebuild: RebuildState?
  var generated: Generated?
  var generation: (wanted: GenerateRequest, ends: Moment)?
  var generationFailure: String?
  var installation: (wanted: Installation, begins: Moment, ends: Moment)?
  var installationFailure: String?
  var upgrade: (wanted: Upgrade, ends: Moment)?
  /// Whether an upgrade has started but not finished, so that no DC/OS service runs.
  package internal(set) var isHalfUpgraded = false
  /// The moment at which the last upgrade started.
  var activated = Moment(sinceStart: .zero)
  /// The moment since which the master's services have run. Losing the leadership restarts them.
  var electing = Moment(sinceStart: .zero)
  var unfinishedChange: String?
  /// The agent ID and the running tasks that were saved before an upgrade, one per line.
  var notedTasks = ""
  /// The upgrades whose packages the node has downloaded, each in the form of `installedFrom`.
  var fetched: Set<String> = []
  /// The addresses in the `master_list` of the node's installation.
  var masters: [IPv4Address] = []
  /// Whether the master has a complete replica of Mesos's replicated log.
  var hasMesosLog = false
  /// The system disks of earlier masters whose place this master's etcd has given to a new VM.
  var replacedEtcdMembers: Set<String> = []

  /// The number of commands and file transfers that have started.
  package internal(set) var commandCount = 0
  /// The ID of the ``VirtualClock`` sleepers that an event on this node wakes together.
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
    hasDeletedLog = false
    isSettled = false
    startup.isOtherwiseSettled = false
  }

  /// What `print_restoring` prints.
  var restoring: UnfinishedRestore? {
    guard rebuild == nil, installedRole == .master else { return nil }
    return isFenced ? UnfinishedRestore(.stopped, restoreMark?.mark) : restoreMark
  }

  /// The data in ZooKeeper's files. Every volume counts as newer than ZooKeeper's last snapshot.
  var dataOnDisk: SimulatedData {
    var files = data
    guard hasDeletedLog else { return files }
    files.remove(data.volumes)
    files.transactions = data.transactions - data.volumes.count
    return files
  }

  mutating func stopDCOS() {
    stopExhibitor()
    dcosStarted = nil
  }

  package var installedRole: NodeRole? {
    if case .installed(let role) = dcos { role } else { nil }
  }
}

extension SimulatedNode {
  /// The settings that a guest reads from its NoCloud seed image, whose files are plain text.
  struct Seed: Sendable {
    var hostname: String?
    var hostKey: [UInt8] = []
    var privateHostKey: String?
    var authorizedKeys: [String] = []
    var resolvers: [IPv4Address] = []
    /// The static address, which takes precedence over DHCP.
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
  /// Applies a lease request as the node script `lease.sh` does.
  mutating func apply(_ request: LeaseRequest) {
    switch request {
    case .write(let new) where claim != nil && (lease?.uuid ?? new.uuid) == new.uuid: lease = new
    case .remove(let uuid) where lease?.uuid == uuid: lease = nil
    case .read, .write, .remove: break
    }
  }
}
