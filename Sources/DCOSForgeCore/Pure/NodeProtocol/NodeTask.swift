package import ForgeModel

/// An operation that runs on a node in one SSH exchange.
///
/// A real node runs ``script``, while a simulated node acts on the enum case itself, and both print
/// the same records. Every task is idempotent: it checks first and does only what is missing.
///
/// Each task's directory has its request, its script variables, its `Record` types (one JSON line
/// each), and the `Report` that is parsed from them.
package enum NodeTask: Hashable, Sendable {
  /// Runs the operator's own command line in the login user's shell.
  case shell(String)
  /// Waits until cloud-init has finished, and prints its result.
  case awaitCloudInit
  /// Inspects the node without changing it, and prints the state that planning needs as a
  /// ``FactsReport``.
  case facts(FactsRequest)
  /// Configures the node's chrony or ntp with the time servers, and starts it.
  case configureTime(TimeSettings)
  /// Prints the synchronization state of the node's clock as a ``ClockRecord``.
  case clock
  /// Checks, installs and verifies each prerequisite of DC/OS, printing one record per
  /// prerequisite.
  case prepare(Preparation)
  /// Runs one of the operator's scripts detached from the SSH session, unless it has already
  /// succeeded on this node.
  case runScript(OperatorScript)
  /// Runs the given ip-detect script with an empty environment, as DC/OS would, and prints the
  /// result.
  case detectIP(script: String)
  /// Checks that these nodes respond, including to packets as large as those of DC/OS's overlay
  /// network.
  case reachPeers([IPv4Address])
  /// Prints a file's SHA-256 as 64 digits, or nothing if the file does not exist.
  case checksum(path: String)
  /// Runs `dcos_generate_config.sh` on the bootstrap node, detached from the SSH session, and waits
  /// for it to finish.
  case generate(GenerateRequest)
  /// Starts or recreates the nginx container that serves `genconf/serve`.
  case serve(NginxSettings)
  /// Downloads the files that an installing node fetches first from the bootstrap URL, and prints
  /// the results.
  case fetchServed(url: String)
  /// Runs DC/OS's own preflight for the role, and dcosforge's checks of ports and paths.
  case preflight(Installation)
  /// Unpacks the DC/OS packages that the bootstrap node serves next to `/opt/mesosphere`, ahead of
  /// the installation, and prints a ``StageReport``. The configuration packages are not unpacked.
  case stagePackages(url: String)
  /// Runs `dcos_install.sh` and waits for it to finish. It runs detached, so that a lost connection
  /// does not interrupt it.
  case install(Installation)
  /// Downloads the packages for an upgrade without affecting the running services.
  case fetchPackages(Upgrade)
  /// Switches DC/OS to the new packages, or finishes an interrupted switch, which restarts all
  /// DC/OS units. It runs detached, like ``install(_:)``.
  case upgrade(Upgrade)
  /// Archives the node's settings, and optionally a master's data, into a file on the node.
  case backUp(BackupRequest)
  /// Performs one phase of restoring a backup on a node.
  case restore(RestoreRequest)
  /// Formats blank data disks, mounts them, and grows every file system to its disk.
  case setUpDisks(DiskSetup)
  /// Steps the clock to match its time source. A clock without a source is set to the given time,
  /// in seconds since 1970.
  case stepClock(to: Int64?)
  /// Starts the given services, without waiting for them.
  case rerunUnits([String])
  /// Inspects or repairs a master's ZooKeeper files.
  case repairZooKeeper(ZooKeeperRepair)
  /// Repairs the state that Mesos stores on the node's disk.
  case repairMesos(MesosRepair)
  /// Changes an agent's attributes, and prints a ``MaintenanceReport``.
  case setAttributes(AttributeRequest)
  /// Prints what the node knows about its cluster as a ``NodeDescription``, without changing the
  /// node.
  case describe
  /// Lists or archives DC/OS's packages without changing the node.
  case readPackages(PackageRequest)
  /// Marks a node of an imported cluster as managed by dcosforge, and records the inputs of its
  /// DC/OS configuration. The output is parsed as an ``AuthorizeReport``.
  case claim(Adoption)
  /// Reads or changes the lease that a master of an imported cluster stores to keep concurrent
  /// dcosforge runs out, and prints that lease.
  case lease(LeaseRequest)
  /// Compares the DC/OS configuration that this master runs with the one served by a bootstrap node
  /// that dcosforge does not manage.
  case inspectServed(url: String)
  /// Reads ZooKeeper and Exhibitor as this master sees them.
  case readQuorum(masters: [IPv4Address])
  /// Lists the agents known to the Mesos leader, which is found through the master at this address.
  /// If an agent ID is given, the response contains only that agent, however large the cluster is.
  case listAgents(at: IPv4Address, only: String? = nil)
  /// Reads the state of this node and of every DC/OS component on it.
  case readHealth(HealthRequest)
  /// Reads or follows systemd journals, and prints the journal's own JSON objects.
  case readLogs(LogRequest)
  /// Collects diagnostic information that may explain a failure, without changing the node.
  case collectEvidence(EvidenceRequest)
  /// Sends an operator API call to the Mesos leader, which is found through the master at this
  /// address.
  case callMesos(OperatorCall, at: IPv4Address)
  /// Creates, lists or deletes dcosforge's small test apps through this master's Marathon, and
  /// prints a ``TrialReport``.
  case trial(TrialRequest)
  /// Makes Marathon forget these instances, if any, and their persistent volumes, and prints those
  /// that remain as a ``ResidentsReport``.
  case releaseInstances([ResidentInstance], at: IPv4Address)
  /// Queries the cluster's HTTP APIs through this node's own address.
  case ask(ClusterQuery, at: IPv4Address)
  /// Turns the node's disk into a template for other VMs by removing its machine-specific identity,
  /// and powers the VM off. It refuses to run on a node that has DC/OS.
  case seal
  /// Authorizes a public key, given as a line of `authorized_keys`, to log in to the account. A
  /// claim names the cluster and node that a machine belongs to. If one is given, the task refuses
  /// a machine that already has a different claim.
  case authorize(key: String, account: String, claim: String? = nil)
  /// Applies the edit, if any, to the account's `authorized_keys`, and prints a ``KeysReport``.
  case setKeys(account: String, KeyEdit?)
  /// Changes a VM's resolvers, both immediately and for later boots, and prints a
  /// ``ResolversReport``.
  case setResolvers([IPv4Address])
}

extension NodeTask {
  /// This output limit applies to tasks that report on a single node, and so print at most a few
  /// hundred records and file excerpts.
  private static let smallOutputLimit = 1 << 20
  /// This output limit applies to tasks that relay other programs' output, or whose output grows
  /// with the cluster. Each agent takes 3 to 5 KiB in a Mesos response. Parsing this much output
  /// needs less than 100 MiB of memory.
  private static let largeOutputLimit = 8 << 20

  /// The task may print at most this many bytes on both streams together, and is terminated if it
  /// prints more.
  package var outputLimit: Int {
    switch self {
    case .ask(.workloads, _): Workloads.byteLimit / 3 * 4 + Self.smallOutputLimit
    // This allows for a 64 MiB response from Mesos after its quotes are escaped.
    case .listAgents(_, only: nil): 80 << 20
    case .shell, .awaitCloudInit, .facts, .configureTime, .clock, .detectIP, .reachPeers, .checksum,
      .serve, .fetchServed, .backUp, .readQuorum, .callMesos, .seal, .authorize, .restore, .claim,
      .inspectServed, .setUpDisks, .stepClock, .repairZooKeeper, .repairMesos, .setAttributes:
      Self.smallOutputLimit
    case .prepare, .runScript, .generate, .preflight, .install, .fetchPackages, .upgrade,
      .listAgents,
      .readHealth, .collectEvidence,
      .ask, .describe, .trial, .releaseInstances:
      Self.largeOutputLimit
    case .readPackages(let request): request.outputLimit
    case .setKeys, .setResolvers, .stagePackages, .lease, .rerunUnits: Self.smallOutputLimit
    case .readLogs: 2 * LogRequest.byteLimit + Self.smallOutputLimit
    }
  }

  /// This is the text that is sent to the node. For ``shell(_:)``, it is the operator's command
  /// line for the login user's shell. Otherwise it is a complete bash script that must run as root
  /// with empty standard input. These scripts are idempotent and print JSON lines (``NodeReport``).
  package var script: String { nodeScript.text }

  /// These are the run-time values that go into the task's shell script, without the fixed script
  /// text that is compiled into dcosforge.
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
    case .rerunUnits(let units): NodeScript.rerunUnits(units)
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
    case .releaseInstances(let instances, let address):
      NodeScript.releaseInstances(instances, at: address)
    case .ask(let question, let address): NodeScript.ask(question, address)
    case .setKeys(let account, let edit): NodeScript.setKeys(account, edit)
    case .setResolvers(let servers): NodeScript.setResolvers(servers)
    case .seal: NodeScript.seal
    case .authorize(let key, let account, let claim):
      NodeScript.authorize(key, account, claim)
    }
  }
}
