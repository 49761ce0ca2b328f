import ForgeLibvirtXML
package import ForgeModel
package import ForgeNodeProtocol
import ForgePorts
import ForgeSupport
import FoundationEssentials

/// The inside of one simulated machine; it is on the machine's disk and survives a reboot.
package struct SimulatedNode: Sendable {
  /// The stages of cloud-init.
  package enum CloudInit: String, Sendable {
    /// It has not come to its end.
    case running
    /// It ended well.
    case done
    /// It ended with an error.
    case error
  }

  /// A generated installation.
  struct Generated: Sendable {
    var inputs: String
    /// The releases that it has upgrades for.
    var releases: [DCOSVersion]
    /// The SHA-256 of its `dcos_install.sh`.
    var installer: SHA256Sum
    /// The masters that its configuration names.
    var masters: [IPv4Address]
    /// As ``ActiveConfiguration/files``.
    var genconf: [String: [UInt8]] = [:]
  }

  /// The node that the domain's mark names.
  package let name: NodeName
  /// The disk that holds it: `pool/volume`.
  package internal(set) var disk: String
  /// The address it took at its last boot.
  package internal(set) var address: IPv4Address?
  /// The host name from its seed.
  package internal(set) var hostname: String
  /// The Ed25519 host key from its seed: 32 bytes, or none.
  package internal(set) var hostKey: [UInt8]
  /// What an existing machine says that it is: ``ClusterSpec/claim(of:)``.
  var claim: String?
  /// The Ed25519 user keys that may log in.
  package var authorizedKeys: [[UInt8]] { keys.file.compactMap(HostKey.publicKey(inLine:)) }
  package internal(set) var keys: KeysReport
  package internal(set) var resolvers: ResolversReport
  /// Whether its domain is defined and the disk exists.
  package internal(set) var exists = true
  /// Whether guest code runs.
  package internal(set) var isUp = false
  /// How often it has booted.
  package internal(set) var boots = 0
  /// What faults have printed on its console; libvirt appends each boot to the same log.
  var console = ""
  /// Whether its sshd answers.
  package internal(set) var isListening = false
  /// Whether its power was cut in its first boot, which tears what cloud-init writes once: it never
  /// listens.
  package internal(set) var isTorn = false
  /// Whether nothing on the disk is the machine's own, so that disks made over it boot for the
  /// first time.
  package internal(set) var isSealed = false
  /// How far cloud-init is.
  package internal(set) var cloudInit = CloudInit.running
  /// How time was configured by us; nil for the image's own way.
  package internal(set) var time: TimeSettings?
  /// Whether the kernel counts the clock as synchronised.
  package internal(set) var isClockSynchronised = false
  /// The prerequisites that are right now, by item.
  package internal(set) var satisfied: Set<String> = []
  /// The digests of the operator's scripts that have succeeded.
  var scripts: Set<String> = []
  /// The files that were uploaded, and that of its host key.
  package internal(set) var files: [String: ByteSource] = [:]
  /// Their permission bits.
  var modes: [String: UInt16] = [:]
  /// The container that serves the installation.
  package internal(set) var serving: Serving?
  /// Until then Docker is still starting, and its containers with it.
  var dockerStarted = Moment(sinceStart: .zero)
  /// The data disks that are mounted.
  package internal(set) var mounted: [DataDisk] = []
  /// The mount points among them whose disks have no file system.
  var failedMounts: [String] = []
  /// Whether DC/OS may be installed over the state that its data disks hold.
  var isReimaged = false
  /// Whether the agent leaves ``unreservedDisks`` out of its resources.
  var withholdsDisks = false
  /// The release whose packages are staged.
  package internal(set) var stage: String?
  /// How far DC/OS is installed.
  package internal(set) var dcos = DCOSState.absent
  var booted = Moment(sinceStart: .zero)
  /// Nil while DC/OS's units are stopped.
  var dcosStarted: Moment?
  /// Nil while its unit is stopped.
  var exhibitorStarted: Moment?
  /// When the Mesos master or agent last started apart from the other units.
  var mesosStarted = Moment(sinceStart: .zero)
  /// Whether Exhibitor has started ZooKeeper.
  package internal(set) var runsZooKeeper = false
  /// Whether a Mesos master has ever listed the agent.
  var hasRegistered = false
  /// How often the agent has lost its identity, and how often its tasks.
  var agentNumber = 0
  var taskNumber = 0
  /// Whether Mesos knows that the agent is gone for good.
  var isGone = false
  var attributes = SimulatedAttributes()
  /// Whether every component that the node's role has answers well.
  package internal(set) var isSettled = false

  /// What its Exhibitor saw at its last look.
  var exhibitorView: [SimulatedEnsemble.Member] = []
  /// What DC/OS was installed from; a fresh disk has none.
  package internal(set) var installedFrom: String?
  /// Whether dcosforge has recorded that on the node.
  var hasRecord = true
  /// The record, once DC/OS was changed outside dcosforge.
  var staleRecord: String?
  /// The configuration that DC/OS has installed.
  var genconf: [String: [UInt8]] = [:]
  package internal(set) var data = SimulatedData()
  var stagedData: SimulatedData?
  /// The contents that restores have replaced and kept.
  package internal(set) var replacedData: [String] = []
  /// Whether a restore keeps ZooKeeper from starting, or a reimage the Mesos agent.
  var isFenced = false
  /// That of an imported cluster, on a master.
  var lease: Lease?
  var rebuild: RebuildState?
  var generated: Generated?
  var generation: (wanted: GenerateRequest, ends: Moment)?
  var generationFailure: String?
  var installation: (wanted: Installation, begins: Moment, ends: Moment)?
  var installationFailure: String?
  /// The upgrade that runs.
  var upgrade: (wanted: Upgrade, ends: Moment)?
  /// Whether an upgrade has begun and not come to its end: nothing of DC/OS runs.
  package internal(set) var isHalfUpgraded = false
  /// When DC/OS was last exchanged.
  var activated = Moment(sinceStart: .zero)
  /// Since when a master's services run; one that loses the lead starts again.
  var electing = Moment(sinceStart: .zero)
  /// The change that it notes as unfinished.
  var unfinishedChange: String?
  /// What it noted of its tasks before that.
  var notedTasks = ""
  /// The inputs of the upgrades whose packages are there.
  var fetched: Set<String> = []
  /// The masters that its installation names.
  var masters: [IPv4Address] = []
  /// Whether a master's copy of Mesos' replicated log is filled.
  var hasMesosLog = false
  /// How many commands and transfers have begun on it.
  package internal(set) var commandCount = 0
  /// The clock's group of those who wait for something on this node.
  let group: Int
  var draw: SeededGenerator

  /// Makes the machine that cloud-init makes of its seed.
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

  /// Makes a machine that was there before the cluster.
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

  /// The role that DC/OS was installed for.
  package var installedRole: NodeRole? {
    if case .installed(let role) = dcos { role } else { nil }
  }
}

extension SimulatedNode {
  /// What a guest finds in a NoCloud seed whose files lie in it as they are.
  struct Seed: Sendable {
    var hostname: String?
    var hostKey: [UInt8] = []
    var privateHostKey: String?
    var authorizedKeys: [String] = []
    var resolvers: [IPv4Address] = []
    /// The address that the seed's own network settings give; it takes the place of DHCP's.
    var address: IPv4Address?

    /// Reads the few lines that matter, in YAML or JSON.
    init(_ bytes: [UInt8]) {
      var list: String?
      for line in bytes.split(separator: 0x0A) {
        // The line with everybody's addresses is as long as the cluster.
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

    /// The string behind the name in a line of JSON.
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
  /// As `lease.sh` does it.
  mutating func apply(_ request: LeaseRequest) {
    switch request {
    case .write(let new) where claim != nil && (lease?.uuid ?? new.uuid) == new.uuid: lease = new
    case .remove(let uuid) where lease?.uuid == uuid: lease = nil
    case .read, .write, .remove: break
    }
  }
}
