package import ForgeModel

/// Something that is done on a node over one SSH exchange.
///
/// A closed list: ``script`` is what a real node runs for a case; the simulated node acts on the
/// case itself. Both print the same records. Each task has a folder of its own: the request, the
/// script's values, the records (`Record`: one JSON line of a node) and what is read from them
/// (`Report`). Every task may be repeated at any time: it checks first and does only what is
/// missing.
package enum NodeTask: Hashable, Sendable {
  /// An operator's own command line, run by the login account's shell.
  case shell(String)
  /// Waits until cloud-init has finished, and prints how.
  case awaitCloudInit
  /// Prints ``FactsReport`` as JSON lines; changes nothing.
  case facts(FactsRequest)
  /// Points the node's chrony (or ntp) at the servers and starts it.
  case configureTime(TimeSettings)
  /// Prints the ``ClockRecord``.
  case clock
  /// Brings the prerequisites of DC/OS: each checked, fixed, verified, one JSON line per item.
  case prepare(Preparation)
  /// Runs a script of the operator, detached, unless it has succeeded on this node.
  case runScript(OperatorScript)
  /// Runs the given ip-detect script as DC/OS would, under an empty environment, and prints the
  /// result.
  case detectIP(script: String)
  /// Looks whether these nodes answer, also to packets as large as DC/OS's overlay sends.
  case reachPeers([IPv4Address])
  /// Prints the SHA-256 of a file in 64 digits, or nothing when there is no such file.
  case checksum(path: String)
  /// Runs `dcos_generate_config.sh` in the bootstrap folder, detached, and waits for its end.
  case generate(GenerateRequest)
  /// Runs (or re-creates) the nginx container on `genconf/serve`.
  case serve(Serving)
  /// Fetches what DC/OS nodes fetch first from the bootstrap URL, and prints what came.
  case fetchServed(url: String)
  /// Runs DC/OS's own preflight for the role and our own checks of ports and paths.
  case preflight(Installation)
  /// Unpacks what the URL serves beside `/opt/mesosphere`, except the configuration; prints
  /// ``StageReport``.
  case stagePackages(url: String)
  /// Runs `dcos_install.sh`, detached so that a lost connection does not tear it, and waits for its
  /// end.
  case install(Installation)
  /// Brings the packages of an upgrade; what runs goes on.
  case fetchPackages(Upgrade)
  /// Exchanges the packages of DC/OS, detached as ``install(_:)``, or ends an exchange that was cut
  /// off; all units of DC/OS stop and start.
  case upgrade(Upgrade)
  /// Archives the node's settings, and on request the masters' data, in a file of the node.
  case backUp(BackupRequest)
  /// One part of restoring a backup on a node.
  case restore(RestoreRequest)
  /// Formats blank data disks, mounts them, and grows every file system to its disk.
  case setUpDisks(DiskSetup)
  /// Steps the clock to its time source; one without a source to this time, in seconds since 1970.
  case stepClock(to: Int64?)
  /// Inspects or repairs a master's ZooKeeper files.
  case repairZooKeeper(ZooKeeperRepair)
  /// Repairs what Mesos keeps on the node's disk.
  case repairMesos(MesosRepair)
  /// Changes an agent's attributes; prints a ``MaintenanceReport``.
  case setAttributes(AttributeRequest)
  /// Prints ``NodeDescription``; changes nothing.
  case describe
  /// Lists or archives DC/OS's packages; changes nothing.
  case readPackages(PackageRequest)
  /// Marks a node of an imported cluster as managed, with the inputs of its DC/OS; prints
  /// ``AuthorizeReport``.
  case claim(Adoption)
  /// Reads or changes an imported cluster's lease on a master, and prints it.
  case lease(LeaseRequest)
  /// Compares what an unmanaged bootstrap node serves with what this master runs.
  case inspectServed(url: String)
  /// Reads ZooKeeper and Exhibitor as this master sees them.
  case readQuorum(masters: [IPv4Address])
  /// Asks the leading Mesos master which agents it lists, beginning at this master's own address.
  ///
  /// With an id the answer has that agent alone, however large the cluster is.
  case listAgents(at: IPv4Address, only: String? = nil)
  /// Reads the state of this node and of every DC/OS component on it.
  case readHealth(HealthRequest)
  /// Reads journals, or follows them; prints the journal's own JSON objects.
  case readLogs(LogRequest)
  /// Looks at everything on the node that may explain a fault; changes nothing.
  case collectEvidence(EvidenceRequest)
  /// Asks the leading Mesos master to do something, beginning at this master's own address.
  case callMesos(OperatorCall, at: IPv4Address)
  /// Creates, lists or deletes trial apps through this master's Marathon; prints ``TrialReport``.
  case trial(TrialRequest)
  /// Asks the cluster, through this master's own address, what an operator wants to know of it.
  case ask(ClusterQuestion, at: IPv4Address)
  /// Takes from the node's disk what is this machine's own, and powers the machine off; refused
  /// where DC/OS is.
  case seal
  /// Lets a public key, a line of `authorized_keys`, log in to the account; with a claim only where
  /// the machine is not another node already.
  case authorize(key: String, account: String, claim: String? = nil)
  /// Applies the edit, if any, to the account's `authorized_keys`; prints ``KeysReport``.
  case setKeys(account: String, KeyEdit?)
  /// Changes a VM's resolvers, now and for later boots; prints ``ResolversReport``.
  case setResolvers([IPv4Address])
}

extension NodeTask {
  /// What our scripts print of a node alone: no more than a few hundred records and tails of files.
  private static let briefLimit = 1 << 20
  /// What grows with the cluster (an agent in Mesos' answers takes 3 to 5 KiB), and what programs
  /// say meanwhile; reading so much stays below 100 MiB of memory.
  private static let fullLimit = 8 << 20

  /// The most bytes that it may print on both streams; what prints more is ended.
  package var outputLimit: Int {
    switch self {
    case .ask(.workloads, _): Workloads.byteLimit / 3 * 4 + Self.briefLimit
    // 64 MiB from Mesos, with their quotes escaped.
    case .listAgents(_, only: nil): 80 << 20
    case .shell, .awaitCloudInit, .facts, .configureTime, .clock, .detectIP, .reachPeers, .checksum,
      .serve, .fetchServed, .backUp, .readQuorum, .callMesos, .seal, .authorize, .restore, .claim,
      .inspectServed, .setUpDisks, .stepClock, .repairZooKeeper, .repairMesos, .setAttributes:
      Self.briefLimit
    case .prepare, .runScript, .generate, .preflight, .install, .fetchPackages, .upgrade,
      .listAgents,
      .readHealth, .collectEvidence,
      .ask, .describe, .trial:
      Self.fullLimit
    case .readPackages(let request): request.outputLimit
    case .setKeys, .setResolvers, .stagePackages, .lease: Self.briefLimit
    case .readLogs: 2 * LogRequest.byteLimit + Self.briefLimit
    }
  }

  /// What is sent to the node: for ``shell(_:)`` the operator's own command line for the login
  /// account's shell, otherwise a whole bash script that must run as root with nothing on its
  /// standard input.
  ///
  /// Scripts print JSON lines (``NodeReport``) and may be repeated at any time.
  package var script: String { nodeScript.text }

  /// The parts of ``script`` that are not compiled into the executable.
  package var arguments: [String] { nodeScript.arguments }

  private var nodeScript: NodeScript {
    switch self {
    case .shell(let command): NodeScript(command: command)
    case .awaitCloudInit: NodeScript.awaitCloudInit
    case .facts(let request): NodeScript.facts(request)
    case .configureTime(let settings): NodeScript.configureTime(settings)
    case .clock: NodeScript.clock
    case .prepare(let preparation): NodeScript.prepare(preparation)
    case .runScript(let script): NodeScript.runScript(script)
    case .detectIP(let script): NodeScript.detectIP(script)
    case .reachPeers(let peers): NodeScript.reachPeers(peers)
    case .checksum(let path): NodeScript(command: ChecksumReport.command(for: path))
    case .generate(let generation): NodeScript.generate(generation)
    case .serve(let serving): NodeScript.serve(serving)
    case .fetchServed(let url): NodeScript.fetchServed(url)
    case .preflight(let installation): NodeScript.preflight(installation)
    case .stagePackages(let url): NodeScript.stagePackages(url)
    case .install(let installation): NodeScript.install(installation)
    case .fetchPackages(let upgrade): NodeScript.fetchPackages(upgrade)
    case .upgrade(let upgrade): NodeScript.upgrade(upgrade)
    case .backUp(let request): NodeScript.backUp(request)
    case .restore(let request): NodeScript.restore(request)
    case .setUpDisks(let setup): NodeScript.setUpDisks(setup)
    case .stepClock(let time): NodeScript.stepClock(to: time)
    case .repairZooKeeper(let repair): NodeScript.repairZooKeeper(repair)
    case .repairMesos(let repair): NodeScript.repairMesos(repair)
    case .setAttributes(let request): NodeScript.setAttributes(request)
    case .describe: NodeScript.describe
    case .readPackages(let request): request.script
    case .claim(let adoption): NodeScript.claim(adoption)
    case .lease(let request): request.script
    case .inspectServed(let url): NodeScript.inspectServed(url)
    case .readQuorum(let masters): NodeScript.readQuorum(masters)
    case .listAgents(let address, let id): NodeScript.listAgents(address, only: id)
    case .readHealth(let request): NodeScript.readHealth(request)
    case .readLogs(let request): NodeScript.readLogs(request)
    case .collectEvidence(let request): NodeScript.collectEvidence(request)
    case .callMesos(let call, let address): call.script(at: address)
    case .trial(let request): request.script
    case .ask(let question, let address): NodeScript.ask(question, address)
    case .setKeys(let account, let edit): NodeScript.setKeys(account, edit)
    case .setResolvers(let servers): NodeScript.setResolvers(servers)
    case .seal: NodeScript.seal
    case .authorize(let key, let account, let claim):
      NodeScript.authorize(key, account, claim)
    }
  }
}
