package import ForgeDCOS
package import ForgeModel
package import ForgeNodeProtocol

/// Something that goes wrong in a simulated world.
package enum Fault: Hashable, Sendable {
  /// The n-th call of the hypervisor (counted from 1, listing calls included) loses its connection.
  ///
  /// With `afterEffect` the call has done its work, which the caller cannot know.
  case hypervisorCall(Int, afterEffect: Bool)
  /// The hypervisor of that name answers nothing.
  case hypervisorSilent(String)
  /// The hypervisor of that name queues all calls for a while, that long after the world's
  /// beginning.
  case hypervisorStalls(String, at: Duration, lasting: Duration)
  /// The hypervisor of that name has no space to save a lease.
  case noSpaceForLease(String)
  /// The n-th upload of a volume is cut off in the middle.
  case uploadCut(Int)
  /// The node's sshd refuses so many connections.
  case connectionRefused(NodeName, times: Int)
  /// The connection breaks in the middle of the n-th command or transfer on the node, counted from
  /// 1.
  case connectionDropped(NodeName, atCommand: Int)
  /// The machine reboots in the middle of the first such task.
  case reboot(NodeName, during: TaskKind)
  /// The first boot takes that much longer.
  case slowBoot(NodeName, by: Duration)
  /// The machine loses its power that long after the world's beginning.
  case powersOff(NodeName, at: Duration)
  /// The n-th volume that is made finds the hypervisor's disk full, counted from 1; then there is
  /// room again.
  case diskFull(atVolume: Int)
  /// The machine never comes up.
  case neverBoots(NodeName)
  /// At each boot the machine prints this on its console, and nothing else before its login prompt.
  case prints(NodeName, String)
  /// The machine does not go down when it is asked to.
  case neverPowersOff(NodeName)
  /// The node's disk has lost its internal snapshots, as after `qemu-img convert`.
  case revertFails(NodeName)
  /// Cloud-init ends with an error.
  case cloudInitFails(NodeName)
  /// The node shows another host key than the planned one.
  case wrongHostKey(NodeName)
  /// A master's port 2181 is blocked from outside, and 2888 and 3888 in both directions.
  case portsBlocked(NodeName)
  /// Packets from one node to a TCP port of another are dropped; nil is every port.
  case pathBlocked(from: NodeName, to: NodeName, port: Int?)
  /// The agent stays registered, but each executor exits before its task starts.
  case executorsFail(NodeName)
  /// The bootstrap node's server accepts connections and never responds.
  case installerHangs
  /// The clock stays unsynchronised.
  case clockNeverSyncs(NodeName)
  /// The clock is two minutes ahead until it is stepped.
  case clockJumps(NodeName)
  /// From its next start on, the master's ZooKeeper cannot load its data until they are moved.
  case zooKeeperCorrupt(NodeName)
  /// The master's replica of Mesos's log is empty until a quorum of masters has one.
  case replicaLost(NodeName)
  /// The agent's tasks run on while its Mesos is down.
  case executorsRemain(NodeName)
  /// The agent has a persistent volume with this ID.
  case hasVolume(NodeName, String)
  /// Putting prerequisites right fails so many times; nil for ever.
  case prerequisiteFails(NodeName, times: Int?)
  /// ip-detect prints this instead of the address.
  case wrongDetectedIP(NodeName, String)
  /// `dcos_generate_config.sh` rejects a parameter.
  case generationRejected(parameter: String, message: String)
  /// DC/OS's preflight fails with this check.
  case preflightFails(NodeName, check: String)
  /// `dcos_install.sh` fails once half-way; the next run goes on.
  case installFails(NodeName)
  /// `dcos_install.sh` fails and leaves traces that only a wipe removes.
  case installBreaks(NodeName)
  /// Something goes wrong, once, while DC/OS's packages are exchanged; the next run goes on.
  case upgradeFails(NodeName, UpgradeFault = .exchange)
  /// The installer of an upgrade is not that of the cluster file's release.
  case wrongInstaller
  /// A deployment of Marathon never ends.
  case deploys(app: String)
  /// The agent never registers with the leading master.
  case neverRegisters(NodeName)
  /// A component of the node stays unhealthy.
  case neverHealthy(NodeName)
  /// A component of the node fails: its units stop and what they serve is refused.
  case componentFails(NodeName, HealthComponent)
  /// When its health is read, the node prints this record in place of its own of that kind; empty
  /// JSON leaves the record out, as what hangs does.
  case reports(NodeName, record: String, json: String)
  /// When its health is read, the node prints so many records before its caller's time is up.
  case answersSlowly(NodeName, records: Int)
  /// The leading Mesos master does not take one call of an operator.
  case callRefused
  /// Marathon is disconnected from Mesos and acknowledges no status update, so no drain ends.
  case schedulerDisconnected
  /// After the first election a second master claims to lead for that long.
  case twoLeaders(lasting: Duration)
  /// The Exhibitors see one member as not serving for that long after the first election.
  case exhibitorDisagrees(lasting: Duration)
  /// The ensemble elects again so many times, each time that long after it was complete.
  case leaderFlaps(times: Int, after: Duration)
}

/// What can go wrong on a node while DC/OS changes there.
package enum UpgradeFault: CaseIterable, Sendable {
  /// The packages do not come.
  case fetch
  /// Exchanging them fails.
  case exchange
  /// Mesos never starts with them, until the fault is taken away.
  case start
  /// The agent comes back under a new id.
  case identity
  /// Docker restarts, which ends the agent's tasks.
  case tasks
  /// Somebody gave the node another release by hand before.
  case thirdRelease
}

/// The kinds of ``NodeTask``, without their values.
package enum TaskKind: String, CaseIterable, Sendable {
  /// An operator's own command.
  case shell
  /// Waiting for cloud-init.
  case awaitCloudInit = "await-cloud-init"
  case facts
  case configureTime = "configure-time"
  /// Reading the clock.
  case clock
  /// Bringing the prerequisites.
  case prepare
  /// Running ip-detect.
  case detectIP = "detect-ip"
  /// Looking whether others answer.
  case reachPeers = "reach-peers"
  /// Reading a file's checksum.
  case checksum
  /// Generating the installation.
  case generate
  case serve
  /// Fetching what is served.
  case fetchServed = "fetch-served"
  /// DC/OS's preflight.
  case preflight
  case stagePackages = "stage-packages"
  /// Installing DC/OS.
  case install
  /// Fetching an upgrade's packages.
  case fetchPackages = "fetch-packages"
  /// Exchanging DC/OS's packages.
  case upgrade
  /// Keeping what an upgrade could lose.
  case backUp = "back-up"
  case restore, describe, claim, lease
  case inspectServed = "inspect-served"
  case readPackages = "read-packages"
  case setUpDisks = "set-up-disks"
  case stepClock = "step-clock"
  case repairZooKeeper = "repair-zookeeper"
  case repairMesos = "repair-mesos"
  case setAttributes = "set-attributes"
  /// Reading the ensemble.
  case readQuorum = "read-quorum"
  /// Reading the list of agents.
  case listAgents = "list-agents"
  /// A call that changes something on the leading Mesos master.
  case callMesos = "call-mesos"
  case trial
  case readHealth = "read-health"
  case readLogs = "read-logs"
  case collectEvidence = "collect-evidence"
  /// Asking the cluster.
  case ask
  /// Sealing the disk.
  case seal
  /// A script of the operator.
  case runScript = "run-script"
  /// Letting a key log in.
  case authorize
  case setKeys = "set-keys"
  case setResolvers = "set-resolvers"
}

extension NodeTask {
  /// The task's kind.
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

/// The faults of one simulated world.
package struct FaultPlan: Hashable, Sendable, ExpressibleByArrayLiteral {
  /// The faults that have not happened yet, or that last.
  package var faults: [Fault]

  package init(_ faults: [Fault]) { self.faults = faults }
  package init(arrayLiteral elements: Fault...) { faults = elements }

  /// Nothing goes wrong.
  package static let none: FaultPlan = []
}
