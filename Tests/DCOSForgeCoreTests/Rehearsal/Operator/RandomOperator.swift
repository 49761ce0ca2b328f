@testable import ForgeEngine
@testable import ForgeHealth
@testable import ForgeModel
@testable import ForgeNodeProtocol
@testable import ForgePlanning
@testable import ForgePorts
@testable import ForgeRedaction
@testable import ForgeRehearsal
@testable import ForgeReporting
@testable import ForgeSupport
@testable import ForgeTestSamples
@testable import ForgeTestSimulated
@testable import ForgeWorkflows
@testable import ForgeWorld

/// An operator who makes any ``Move`` on a simulated cluster, and has each command judged.
struct RandomOperator {
  private(set) var driver: SimulationDriver
  var access = AccessHistory()
  /// The operators' state directories, or nil if the keys are the simulation's own.
  var team: Team?
  private var connectionsToDrop: [(node: NodeName, after: Int)] = []
  private(set) var open: [(incident: Incident, undo: @Sendable () -> Void)] = []
  private var edits: [Move.Edit] = []
  private var incidentCount = 0
  private var isHurrying = false
  private var hasBrokenAnInstallation = false
  /// The remedies that the last command printed, unless something has happened since.
  private var printed: [Remedy] = []
  /// The volumes that some command has listed by their app's name.
  private(set) var namedVolumes: Set<String> = []
  /// The volumes that some command has listed as erased, whether or not they are gone yet.
  private(set) var doomedVolumes: Set<String> = []
  private let backups: OperatorBackups
  /// The apps that someone starts during the next command, each after a delay.
  private var appsToCome: [(agent: NodeName, delay: Duration)] = []
  private(set) var log: [String] = []
  /// Whether the way back to health may erase something, because a command has agreed to that.
  var acceptsErasures = false
  /// Whether an incident also strikes a node that is off.
  var meetsEveryIncident = false

  /// The unit that fails if its timer fires during a restore or a rebuild.
  private static let timedUnit = "dcos-cockroachdb-config-change.service"
  private static let repeatRestore = Remedy.Action.fix("restore-interrupted")
  private static let consents = ["--destroy-volumes", "--allow-downtime"]

  var cluster: SimulatedCluster { driver.cluster }

  init(_ rehearsal: Rehearsal, seed: UInt64) {
    var scenario = Scenario(seed: seed)
    scenario.beginning = .healthy
    driver = SimulationDriver(rehearsal, scenario, rehearsal.healthyCluster())
    PlantedContent.plant(on: driver.cluster)
    if !seed.isMultiple(of: 2) { driver.cluster.change { $0.deployWorkloads(drawnBy: seed) } }
    backups = OperatorBackups(of: driver.cluster, rehearsal.spec)
  }

  /// Creates an operator who has built the cluster from Ann's state directory.
  init(team rehearsal: Rehearsal, seed: UInt64) throws {
    driver = SimulationDriver(rehearsal, Scenario(seed: seed))
    backups = OperatorBackups(of: driver.cluster, rehearsal.spec)
    team = try Team(of: rehearsal.spec)
    try make(.grant(.key(.ann)))
  }

  var wanted: WantedCluster {
    var wanted = driver.wanted
    wanted.keys = team?.keys ?? wanted.keys
    access.edit(&wanted.spec)
    for (incident, _) in open { incident.edit(&wanted) }
    for (index, edit) in edits.enumerated() {
      edit.apply(to: &wanted, number: edits[...index].count { $0 == edit })
    }
    return wanted
  }

  /// The steps of the last two commands, for the report of a violation.
  var lastSteps: [String] {
    driver.simulationRun.commandRuns.suffix(2).flatMap { run in
      ["steps of \(run.command):"]
        + (run.report?.records ?? []).map { "  \($0.step.id): \($0.outcome)" }
    }
  }

  private func parse(_ line: String) -> OperatorCommand {
    OperatorCommand(line, wanted, known: driver.rehearsal.spec.nodes.map(\.name))
  }

  // MARK: moves

  mutating func make(_ move: Move) throws {
    switch move {
    case .run(let line, let interruption): try run(line, interruptedBy: interruption)
    case .takeAdvice(let index, let interruption): try takeAdvice(index, interruption)
    case .hurry: isHurrying = true
    case .incident(let incident):
      guard
        meetsEveryIncident
          || incident.canHappen(in: cluster.state, beside: open.map(\.incident), wanted.spec)
      else { return }
      if incident.kind == .failedRevert {
        try run("snapshot create old")
        cluster.plant(.revertFails(incident.node.name))
        open.append((incident, {}))
        try run("snapshot restore old")
        open.removeLast()
      }
      incidentCount += 1
      hasBrokenAnInstallation = hasBrokenAnInstallation || incident.kind == .halfInstalled
      open.append((incident, incident.inject(driver)))
      note("\(incident)")
    case .mend:
      guard let oldest = open.first, canRevert(oldest.incident) else { return }
      note("mended: \(open[0].incident)")
      open.removeFirst().undo()
    case .edit(let edit):
      edits.append(edit)
      note("edit: \(edit)")
    case .startApp(let agent):
      try wait()
      if let app = cluster.change({ $0.deployApp(on: agent) }) { note("app \(app) on \(agent)") }
    case .startAppMeanwhile(let agent, let seconds): appsToCome.append((agent, .seconds(seconds)))
    case .grant(let grant): try change(grant, isListed: true)
    case .revoke(let grant): try change(grant, isListed: false)
    case .takeOutdatedFile(let age):
      access.outdated = access.files.dropLast(age).last
      note("the file of \(age) changes ago")
    case .bootsByItself(let name): boot(name)
    case .dropConnection(let node, let count): connectionsToDrop.append((node, count))
    case .team(let move): try make(move)
    }
  }

  private mutating func change(_ grant: Grant, isListed: Bool) throws {
    if case .key(let person) = grant, !isListed {
      guard person != team?.current else { return }
      if access.listed.contains(person) { try team?.remove(person) }
    }
    access.set(grant, isListed: isListed)
    access.outdated = nil
    note("\(isListed ? "grant" : "revoke") \(grant)")
    if team == nil || !connectionsToDrop.isEmpty { try run("up") }
    if team != nil { try require("up") }
  }

  private mutating func boot(_ name: NodeName) {
    guard open.allSatisfy({ $0.incident.kind.isTransient || $0.incident.isEdit }),
      let vm = cluster.state.domains.named("\(wanted.spec.name)-\(name)")?.record,
      vm.state == .shutoff, vm.disposableDiskReason == nil,
      vm.metadata?.isPendingReplacement == false,
      (try? cluster.change({ try $0.startDomain(uuid: vm.uuid) })) != nil,
      let node = cluster.state.node(name)
    else { return }
    access.behind.insert(node.disk)
    note("\(name) boots by itself")
  }

  /// Once a wipe has applied a wrong edit, reverting it would be another wrong edit. An agent's line
  /// can return, unless its kept disk needs the key of someone who has left the team.
  private func canRevert(_ incident: Incident) -> Bool {
    guard team?.listedOnKeptDisk == nil else { return false }
    return !incident.isEdit || !acceptsErasures || incident.kind == .missingLine
  }

  mutating func note(_ event: String) {
    log.append("# " + event)
    printed = []
  }

  mutating func wait() throws {
    defer { isHurrying = false }
    guard !isHurrying else { return }
    _ = try Simulation.run(on: cluster) { try await $0.clock.sleep(for: .seconds(300)) }
    cluster.change { $0.registerMarathon() }
    try checkDestroyedVolumes()
  }

  /// Runs and judges a command, and returns the remedies that it advises, or nil if it succeeds.
  @discardableResult
  mutating func run(
    _ line: String, interruptedBy interruption: Scenario.Interruption? = nil,
    isAdvised: Bool = false
  ) throws -> [Remedy]? {
    // The invariants let `start` change the libvirt network and pool only after an accident.
    let omitted = open.first { $0.incident.kind == .missingLine }?.incident.node.name
    driver.invariants.expectAccidents(
      omitting: omitted, isForced: line.contains("--force"), on: cluster)
    try wait()
    try reloadKeys()
    defer { access.outdated = nil }
    if line == "diagnose" {
      let diagnosis = try driver.diagnose(wanted)
      log.append("dcosforge diagnose: \(diagnosis.health.summary)")
      printed = diagnosis.health.isHealthy ? [] : diagnosis.next
      return diagnosis.health.isHealthy ? nil : printed
    }
    // The simulation has no keys and no invariants for masters that the cluster did not begin with.
    if line.hasPrefix("wipe --all") { open.removeAll { $0.incident.kind == .addedMasters } }
    let command = parse(line)
    // An undo must not harm a healthy cluster, whether it was advised or not.
    let mustStayHealthy =
      try (isAdvised && command.name != "stop" || command.isUndo && !command.has("--force"))
      && interruption == nil && status().isHealthy
    var delegate = driver.delegate
    delegate.isPreapproved = !command.has("</dev/null")
    cluster.change { $0.resetFewestServing() }
    let before = cluster.state
    let generations = wanted.keys.hosts.mapValues(\.generation)
    var act = command.act
    // `repair` leaves a due upgrade to `up`, and `--all` cannot name a master that the file lacks.
    if command.name == "repair", isUpgradeDue { act = .partialUp }
    // `restore` leaves both an upgrade and a drained agent to `up`.
    if command.name == "restore", isUpgradeDue || !before.ensemble.drained.isEmpty {
      act = .partialUp
    }
    if case .power(.stop, let nodes) = act, command.has("--all") || command.name == "snapshot" {
      act = .power(.stop, nodes.union(driver.rehearsal.spec.nodes(.master).map(\.name)))
    }
    for (agent, delay) in appsToCome {
      cluster.change { $0.schedule(.deploysApp(agent), after: delay) }
      log.append("# an app on \(agent), \(delay.brief) into the next command")
    }
    appsToCome = []
    let keys = try team.map { StoredKeys(try $0.directory(), wanted.spec) }
    let last = try execute(line, act, interruption) { [delegate, backups] context in
      guard let keys else { return try await command.run(context, delegate, backups) }
      return try await command.run(context, DirectoryDelegate(base: delegate, keys: keys), backups)
    }
    let listed = driver.invariants.knowledge.agreed
    // Only the command that takes a volume's VM away can record its app.
    namedVolumes.subtract(before.nodes.flatMap(\.residentVolumes))
    for case .volume(let id) in listed.map(\.object) { namedVolumes.insert(id) }
    // A kill may fall between the deletion and the creation of the metadata's copy.
    if case .killed = last.ending { namedVolumes = [] }
    if last.changes > 0, listed.contains(where: { $0.kind == .erase }) { acceptsErasures = true }
    let judge = Judge(
      command: command, run: last, listed: listed, spec: wanted.spec, before: before,
      after: cluster.state, followsKill: log.dropLast().contains { $0.hasSuffix("was killed") })
    doomedVolumes.formUnion(judge.doomedVolumes)
    try checkDestroyedVolumes()
    try judge.check()
    try access.judge(command, last, of: wanted.spec, from: before, to: cluster.state)
    try checkRemovedAccessIsReported()
    try checkCommandsRanOnce(since: before)
    if command.name == "backup", last.succeeded { try judge.check(backup: backups.latest) }
    if command.name == "destroy", last.succeeded { forgetDestroyedCluster() }
    try checkMastersWentTogether(command, from: generations)
    try checkWaits(last)
    try checkStatus()
    try checkDrainsAreReported()
    try checkRestoreIsReported()
    // A drained agent's health does not count, so the end of its drain shows that it needs `up`.
    let isInstallationDue = command.name == "drain" && judge.warns(of: "has installed DC/OS")
    if mustStayHealthy, last.changes > 0, !isInstallationDue {
      try wait()
      if case let health = try status(), !health.isHealthy {
        throw Violation("makes a healthy cluster unhealthy", health.summary)
      }
    }
    let remedies = last.error.map {
      $0.next.isEmpty ? KnownFaults.of($0)?.nextWithoutNode ?? [] : $0.next
    }
    printed = remedies ?? []
    return remedies
  }

  /// Runs a command under the simulation's invariants, as the current member of the team.
  mutating func execute(
    _ line: String, _ act: Invariants.Act, _ interruption: Scenario.Interruption?,
    _ body: @escaping @Sendable (ForgeContext) async throws -> RunReport?
  ) throws -> SimulationRun.CommandRun {
    let drops = connectionsToDrop.map { node, count in
      Fault.connectionDropped(
        node, atCommand: (cluster.state.node(node)?.commandCount ?? 0) + count)
    }
    connectionsToDrop = []
    for drop in drops { cluster.plant(drop) }
    defer { for drop in drops { cluster.remove(drop) } }
    log += drops.map { "# \($0)" }
    let shells = try team?.shells(for: wanted.spec, on: cluster)
    driver.run(line, act, interruption) { context in
      var context = context
      context.shell = try shells?() ?? context.shell
      return try await body(context)
    }
    let last = Samples.must(driver.simulationRun.commandRuns.last)
    log.append("dcosforge \(line)" + (interruption.map { " (\($0))" } ?? "") + " " + last.summary)
    if let violation = driver.simulationRun.violation {
      throw Violation("invariant " + violation.rule, violation)
    }
    try reloadKeys()
    return last
  }

  private mutating func reloadKeys() throws {
    let (spec, world) = (wanted.spec, cluster.state)
    try team?.reloadKeys(for: spec, in: world)
  }

  /// Ends the incidents that concern only the destroyed VMs and their data.
  private mutating func forgetDestroyedCluster() {
    for (incident, _) in open where incident.kind.losesReplica {
      cluster.remove(.zooKeeperCorrupt(incident.node.name))
      cluster.remove(.replicaLost(incident.node.name))
    }
    open.removeAll { $0.incident.isEdit || $0.incident.kind.losesReplica }
  }

  // MARK: advice

  private mutating func takeAdvice(_ index: Int, _ interruption: Scenario.Interruption?) throws {
    try wait()
    let health = try status()
    var remedies = printed + (health.unfinishedWipes + health.notes).flatMap(\.next)
    if health.nodes.allSatisfy({ $0.role != .master || $0.isInstalled }) {
      remedies += health.unfinishedRestore.map { [$0.remedy] } ?? []
    }
    if remedies.isEmpty, !health.isHealthy { remedies = try driver.diagnose(wanted).next }
    // The operator knows that disks which are only out of sight are not lost for good.
    if open.contains(where: \.incident.kind.hidesDisks) {
      remedies.removeAll {
        $0.command == Remedy.replaceMissingDisks.command || $0.line.contains("wipe --all")
      }
    }
    let lines = remedies.compactMap { remedy -> (String, erases: Bool)? in
      guard let line = remedy.arguments, parse(line).isSimulated else { return nil }
      return (line, !remedy.erases.isEmpty)
    }
    guard !lines.isEmpty else { return }
    let (line, erases) = lines[index % lines.count]
    log.append("# as advised:")
    // Advice that is printed without reading `genconf/` cannot know of an upgrade that is due.
    let wasTroubled = needsOperator || isUpgradeDue || hasForcedAwayTheMajority
    // A wipe that is advised says what it erases, and leaves the installation to `up`.
    try run(line, interruptedBy: interruption, isAdvised: !(erases && parse(line).isWipe))
    guard line != "diagnose", interruption == nil else { return }
    // `repair` also ends with a refusal once it has done all that it can.
    if line.hasPrefix("repair"), driver.simulationRun.commandRuns.last?.changes != 0 { return }
    if case .threw(let error)? = driver.simulationRun.commandRuns.last?.ending, !wasTroubled,
      // A second broken installation is named by the refusal, with its own advice.
      !open.contains(where: {
        $0.incident.kind == .halfInstalled && "\($0.incident.node.name)" == error.subject
          && !line.contains(error.subject) && parse(line).isWipe
      }),
      // An app that was deployed since a restore began needs a new consent.
      error.next.last?.options != "--destroy-volumes",
      [.refused, .configuration].contains(error.category)
    {
      throw Violation("advice is refused", "\(line): \(error)")
    }
  }

  /// Runs `goal` and follows the advice until the cluster is healthy, first with the open incidents
  /// and then without the wrong edits.
  mutating func recover(with goal: String = "up") throws {
    for entry in open where !entry.incident.kind.isAdvisedOn { entry.undo() }
    open.removeAll { !$0.incident.kind.isAdvisedOn }
    let start = cluster.state
    let mustKeep = !acceptsErasures && !hasBrokenAnInstallation
    try follow(goal)
    open = open.filter { !$0.incident.isEdit || !canRevert($0.incident) }
    try follow("up")
    // A rebuild from a stale survivor loses the volumes that it has listed.
    let destroyed = cluster.state.marathon.destroyedVolumes
    let content = PlantedContent.inUse(in: start).filter {
      PlantedContent.volume(of: $0, in: start).map(destroyed.contains) != true
    }
    if mustKeep, let lost = content.subtracting(PlantedContent.inUse(in: cluster.state)).min() {
      throw Violation("recovery leaves content unused", lost)
    }
  }

  mutating func follow(_ goal: String) throws {
    // An incident may need a command, a diagnosis, an action outside dcosforge, and a repair.
    let limit = 2 + 4 * (max(1, incidentCount) + (acceptsErasures ? 2 : 0))
    var command = goal
    var seen = Set<String>()
    for _ in 0...limit {
      var remedies = try run(command)
      if remedies == nil, command != "diagnose" {
        command = "diagnose"
        remedies = try run(command)
      }
      guard let remedies else { return }
      guard let remedy = remedies.first(where: isPossible) else {
        throw Violation("dead end", remedies.text)
      }
      guard acceptsErasures || remedy.erases.isEmpty else {
        throw Violation("advises an erasure", remedy.text)
      }
      let progress = [
        open.count, edits.count, cluster.read(\.changes),
        cluster.state.nodes.count(where: \.isGone),
      ]
      guard seen.insert("\(command) \(remedy) \(progress)").inserted else {
        throw Violation("advice repeats without progress", remedy.text)
      }
      log.append("  → \(remedy.text)")
      if let index = open.firstIndex(where: { $0.incident.isResolved(by: remedy) }) {
        open.remove(at: index).undo()
      } else if remedy.action == .revert {
        let isSize = log.dropLast().last?.contains("memory: ") == true
        let index = edits.lastIndex {
          if case .memory = $0 { isSize } else { !isSize && $0 == .parameter }
        }
        edits.remove(at: index ?? edits.count - 1)
      } else if let agent = goneAgent(savedBy: remedy) {
        cluster.change { world in
          world.dropAgentID(agent.disk)
          world.startAgent(agent.disk)
        }
      } else if let node = node(rerunningUnitBy: remedy) {
        cluster.change { $0.setOutage(nil, of: Self.timedUnit, on: node.disk) }
      } else if case .external(.removeCopy) = remedy.action {
        cluster.change { world in
          for (key, pool) in world.pools {
            world.pools[key]?.volumes = pool.volumes.filter { !$0.value.isOutdated }
          }
        }
      } else if remedy.action == Self.repeatRestore {
        command = "diagnose"
      } else if Self.consents.contains(remedy.options) {
        command += " " + remedy.options
      } else if let line = remedy.arguments {
        command = line
      }
    }
    throw Violation("advice does not end in health", "after \(limit) remedies")
  }

  private func isPossible(_ remedy: Remedy) -> Bool {
    if open.contains(where: { $0.incident.isResolved(by: remedy) }) { return true }
    if node(rerunningUnitBy: remedy) != nil { return true }
    return switch remedy.action {
    // The operator can give no app more room.
    case .run: remedy.arguments != "services" && parse(remedy.arguments ?? "").isSimulated
    case .retry: ([""] + Self.consents).contains(remedy.options)
    case .revert: !edits.isEmpty
    case Self.repeatRestore, .external(.removeCopy): true
    default: goneAgent(savedBy: remedy) != nil
    }
  }

  private func node(rerunningUnitBy remedy: Remedy) -> SimulatedNode? {
    guard let command = remedy.command, command.steps == [["systemctl", "start", Self.timedUnit]]
    else { return nil }
    return NodeName(command.host).flatMap(cluster.state.node)
  }

  /// Returns an agent that was marked gone, if the remedy is to give it a new ID by hand.
  private func goneAgent(savedBy remedy: Remedy) -> SimulatedNode? {
    remedy.purpose.contains("meta/slaves/latest") ? cluster.state.nodes.first(where: \.isGone) : nil
  }
}

extension Move.Edit {
  fileprivate func apply(to wanted: inout WantedCluster, number: Int) {
    for (index, node) in wanted.spec.nodes.enumerated() {
      switch self {
      case .memory(node.name):
        wanted.spec.nodes[index].size.memory = ByteCount(bytes: node.size.memory.bytes - (1 << 20))
      case .attribute(node.name): wanted.spec.nodes[index].attributes = ["rack:r\(number)"]
      default: break
      }
    }
    guard case .parameter = self else { return }
    let line = "dns_search: d\(number).example\n"
    let lines = wanted.genconf.config.split(separator: 10).filter {
      !$0.starts(with: "dns_search".utf8)
    }
    wanted.genconf = wanted.genconf.with(config: lines.flatMap { $0 + [10] } + line.utf8)
  }
}

extension String {
  /// The name of the invariant in a violation of the form `[EVENT: ]NAME: DETAIL`.
  fileprivate var rule: String {
    firstMatch(of: #/(?:^|: )([a-z]+): /#).map { String($0.1) } ?? self
  }
}

extension SimulationRun.CommandRun {
  /// The outcome and, for a stopped run, the last step that it finished.
  fileprivate var summary: String {
    guard case .ended(.interrupted) = ending else { return outcome }
    let last = report?.records.last { $0.outcome.isGood }
    return "stopped" + (last.map { " after \($0.step.id)" } ?? "")
  }
}
