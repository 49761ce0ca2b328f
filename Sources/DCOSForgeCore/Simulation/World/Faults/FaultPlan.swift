package import ForgeDCOS
package import ForgeModel
package import ForgeNodeProtocol

/// A fault is a failure or condition that can be injected into a simulated world.
package enum Fault: Hashable, Sendable {
  /// The n-th call to the hypervisor loses its connection. Calls are counted from 1, including
  /// those that only list objects. If `afterEffect` is true, the call takes effect although the
  /// caller sees an error.
  case hypervisorCall(Int, afterEffect: Bool)
  /// The named hypervisor never responds.
  case hypervisorSilent(String)
  /// The named hypervisor delays all calls for the duration `lasting`, beginning at the time `at`
  /// after the start of the simulation.
  case hypervisorStalls(String, at: Duration, lasting: Duration)
  /// The named hypervisor has no disk space to store a lease.
  case noSpaceForLease(String)
  /// The n-th upload of a volume is interrupted partway.
  case uploadCut(Int)
  /// The node's sshd refuses the given number of connections.
  case connectionRefused(NodeName, times: Int)
  /// The SSH connection drops during the n-th command or file transfer on the node, counted from 1.
  case connectionDropped(NodeName, atCommand: Int)
  /// The node reboots during its first task of the given kind.
  case reboot(NodeName, during: TaskKind)
  /// The node's first boot takes longer by the given duration.
  case slowBoot(NodeName, by: Duration)
  /// The node loses power at the given time after the start of the simulation.
  case powersOff(NodeName, at: Duration)
  /// Creating the n-th volume, counted from 1, fails because the hypervisor's disk is full. Later
  /// volumes succeed.
  case diskFull(atVolume: Int)
  /// The node's VM never finishes booting.
  case neverBoots(NodeName)
  /// At each boot, the VM prints only this text on its console before the login prompt.
  case prints(NodeName, String)
  /// The VM ignores requests to shut down.
  case neverPowersOff(NodeName)
  /// The node's disk has lost its internal snapshots, as after `qemu-img convert`.
  case revertFails(NodeName)
  /// cloud-init finishes with an error on the node.
  case cloudInitFails(NodeName)
  /// The node presents an SSH host key other than the expected one.
  case wrongHostKey(NodeName)
  /// The master's port 2181 is blocked for incoming connections, and its ports 2888 and 3888 are
  /// blocked in both directions.
  case portsBlocked(NodeName)
  /// Packets from one node to a TCP port of another node are dropped. A nil port blocks every port.
  case pathBlocked(from: NodeName, to: NodeName, port: Int?)
  /// The agent stays registered, but each executor exits before its task starts.
  case executorsFail(NodeName)
  /// The dnsmasq of the cluster's libvirt network is dead until that network is next updated.
  case dnsmasqDies
  /// The bootstrap node's web server accepts connections but never responds.
  case installerHangs
  /// The node's clock never synchronizes with its time source.
  case clockNeverSyncs(NodeName)
  /// The node's clock is two minutes ahead until a repair sets it.
  case clockJumps(NodeName)
  /// From its next start, the master's ZooKeeper cannot load its data until the data is moved
  /// aside.
  case zooKeeperCorrupt(NodeName)
  /// The master's replica of Mesos's replicated log is empty, and can catch up only when a quorum
  /// of masters has a replica.
  case replicaLost(NodeName)
  /// The agent's tasks keep running while the Mesos agent is down.
  case executorsRemain(NodeName)
  /// The agent has a persistent volume with this ID.
  case hasVolume(NodeName, String)
  /// Installing the node's prerequisites fails the given number of times, or always if `times` is
  /// nil.
  case prerequisiteFails(NodeName, times: Int?)
  /// The node's `ip-detect` script prints this text instead of the node's address.
  case wrongDetectedIP(NodeName, String)
  /// `dcos_generate_config.sh` rejects a parameter.
  case generationRejected(parameter: String, message: String)
  /// The named check of DC/OS's preflight fails on the node.
  case preflightFails(NodeName, check: String)
  /// `dcos_install.sh` fails halfway once, and the next run can resume the installation.
  case installFails(NodeName)
  /// `dcos_install.sh` fails and leaves a partial installation that only a wipe removes.
  case installBreaks(NodeName)
  /// The node's DC/OS upgrade fails once in the given way, and the next run can resume it.
  case upgradeFails(NodeName, UpgradeFault = .exchange)
  /// The installer for an upgrade contains a different DC/OS version than the cluster file
  /// specifies.
  case wrongInstaller
  /// Marathon's deployment of the app never finishes.
  case deploys(app: String)
  /// The agent never registers with the leading master.
  case neverRegisters(NodeName)
  /// A component of the node never becomes healthy.
  case neverHealthy(NodeName)
  /// A component of the node fails, so its units stop and its ports refuse connections.
  case componentFails(NodeName, HealthComponent)
  /// In the output of the node's health script, `json` replaces the line whose `record` field has
  /// the given value. If `json` is empty, the line is omitted, as when a check hangs.
  case reports(NodeName, record: String, json: String)
  /// The node prints only the given number of health records before the query times out.
  case answersSlowly(NodeName, records: Int)
  /// The leading Mesos master rejects one call of its operator API.
  case callRefused
  /// Marathon is disconnected from Mesos and acknowledges no status updates, so no drain can
  /// finish.
  case schedulerDisconnected
  /// As `schedulerDisconnected`, but for good, because another Marathon has taken its place.
  case schedulerReplaced
  /// After the first election, a second master claims to be the ZooKeeper leader for the given
  /// duration.
  case twoLeaders(lasting: Duration)
  /// After the first election, Exhibitor wrongly reports one member as not serving for the given
  /// duration.
  case exhibitorDisagrees(lasting: Duration)
  /// The ensemble loses its leader `times` times. Each loss happens once all members have been
  /// serving for the duration `after`.
  case leaderFlaps(times: Int, after: Duration)
}

/// These are the ways in which the upgrade of DC/OS can fail on a node.
package enum UpgradeFault: CaseIterable, Sendable {
  /// The node fails to download the new DC/OS version's packages.
  case fetch
  /// Replacing the node's old DC/OS packages with the new ones fails.
  case exchange
  /// Mesos does not start after the upgrade until the fault is removed.
  case start
  /// After a DC/OS upgrade, the agent registers with a new Mesos agent ID.
  case identity
  /// Docker restarts during the upgrade, which kills the agent's tasks.
  case tasks
  /// The node runs an unexpected DC/OS version that someone installed by hand.
  case thirdRelease
}

/// This enum mirrors the cases of ``NodeTask`` without their associated values.
package enum TaskKind: String, CaseIterable, Sendable {
  /// The node runs a shell command that the operator supplied.
  case shell
  case awaitCloudInit = "await-cloud-init"
  case facts
  case configureTime = "configure-time"
  case clock
  /// This node script installs DC/OS's prerequisites.
  case prepare
  case detectIP = "detect-ip"
  case reachPeers = "reach-peers"
  case checksum
  case generate
  case serve
  case fetchServed = "fetch-served"
  case preflight
  case stagePackages = "stage-packages"
  case install
  case fetchPackages = "fetch-packages"
  case upgrade
  case backUp = "back-up"
  case restore, describe, claim, lease
  case inspectServed = "inspect-served"
  case readPackages = "read-packages"
  case setUpDisks = "set-up-disks"
  case stepClock = "step-clock"
  case rerunUnits = "rerun-units"
  case repairZooKeeper = "repair-zookeeper"
  case repairMesos = "repair-mesos"
  case setAttributes = "set-attributes"
  case readQuorum = "read-quorum"
  case listAgents = "list-agents"
  /// This node script makes a change through the operator API of the leading Mesos master.
  case callMesos = "call-mesos"
  case trial
  case releaseInstances = "release-instances"
  case readHealth = "read-health"
  case readLogs = "read-logs"
  case collectEvidence = "collect-evidence"
  /// This node script queries the cluster's HTTP APIs, such as those of Mesos and Marathon.
  case ask
  /// This node script removes the VM's identity from its disk, so that the disk can serve as the
  /// base of new VMs.
  case seal
  case runScript = "run-script"
  /// This node script authorizes an SSH key on the node.
  case authorize
  case setKeys = "set-keys"
  case setResolvers = "set-resolvers"
}

extension NodeTask {
  package var kind: TaskKind {
    switch self {
    case .shell: .shell
    case .awaitCloudInit: .awaitCloudInit
    case .facts: .facts
    case .configureTime: .configureTime
    case .clock: .clock
    case .prepare: .prepare
    case .detectIP: .detectIP
    case .reachPeers: .reachPeers
    case .checksum: .checksum
    case .generate: .generate
    case .serve: .serve
    case .fetchServed: .fetchServed
    case .preflight: .preflight
    case .stagePackages: .stagePackages
    case .install: .install
    case .fetchPackages: .fetchPackages
    case .upgrade: .upgrade
    case .backUp: .backUp
    case .restore: .restore
    case .describe: .describe
    case .readPackages: .readPackages
    case .setUpDisks: .setUpDisks
    case .stepClock: .stepClock
    case .rerunUnits: .rerunUnits
    case .repairZooKeeper: .repairZooKeeper
    case .repairMesos: .repairMesos
    case .setAttributes: .setAttributes
    case .claim: .claim
    case .lease: .lease
    case .inspectServed: .inspectServed
    case .readQuorum: .readQuorum
    case .listAgents: .listAgents
    case .callMesos: .callMesos
    case .trial: .trial
    case .releaseInstances: .releaseInstances
    case .readHealth: .readHealth
    case .readLogs: .readLogs
    case .collectEvidence: .collectEvidence
    case .ask: .ask
    case .runScript: .runScript
    case .seal: .seal
    case .authorize: .authorize
    case .setKeys: .setKeys
    case .setResolvers: .setResolvers
    }
  }
}

/// A fault plan lists the faults to inject into one simulated world.
package struct FaultPlan: Hashable, Sendable, ExpressibleByArrayLiteral {
  /// These are the faults that have not been triggered yet, and those that stay in effect once
  /// triggered.
  package var faults: [Fault]

  package init(_ faults: [Fault]) { self.faults = faults }
  package init(arrayLiteral elements: Fault...) { faults = elements }

  package static let none: FaultPlan = []
}
