@testable import DCOSForgeCore
@testable import ForgeEngine
@testable import ForgeHealth
@testable import ForgeModel
@testable import ForgePlanning
@testable import ForgePorts
@testable import ForgeRedaction
@testable import ForgeRehearsal
@testable import ForgeSimulation
@testable import ForgeSupport

/// A simulated operator who does only what dcosforge advises, while the simulation checks its
/// invariants.
struct AdvisedOperator {
  private var driver: SimulationDriver
  private let incidents: [Incident]
  private var open: [(incident: Incident, undo: @Sendable () -> Void)] = []
  private(set) var log: [String] = []
  /// If this is false, advice that erases something fails the test instead of being followed.
  var acceptsErasures = false
  var cluster: SimulatedCluster { driver.cluster }

  /// The simulated operator follows at most this many pieces of advice.
  ///
  /// Each injected incident may need four: a command, a diagnosis, an action outside dcosforge, and
  /// a repair.
  private var remedyLimit: Int { 2 + 4 * max(1, incidents.count) }

  init(_ rehearsal: Rehearsal, seed: UInt64, _ incidents: [Incident]) {
    var scenario = Scenario(seed: seed)
    scenario.beginning = .healthy
    driver = SimulationDriver(rehearsal, scenario, rehearsal.healthyCluster())
    self.incidents = incidents
    PlantedContent.plant(on: driver.cluster)
  }

  /// Injects the incidents, runs `command`, and follows the advice that dcosforge prints.
  ///
  /// Returns nil if the cluster recovers. Otherwise, describes the data loss or the point at which
  /// the advice stopped helping.
  mutating func recover(with command: String) throws -> String? {
    let cluster = driver.cluster
    let before = driver.cluster.state
    for incident in incidents where incident.kind == .failedRevert {
      _ = try run("snapshot create old")
      cluster.plant(.revertFails(incident.node.name))
      _ = try run("snapshot restore old")
    }
    open = incidents.map { ($0, $0.inject(cluster, driver.rehearsal.spec)) }
    if let failure = try follow(command) { return failure }
    open.removeAll(where: \.incident.isEdit)
    if let failure = try follow("up") { return "with the edits reverted: " + failure }
    let after = cluster.state
    let lost = incidents.filter(\.kind.losesDisk).map(\.node)
    return driver.rehearsal.spec.nodes.first { node in
      let old = before.node(node.name)
      let new = after.node(node.name)
      let mustKeepDisk = !lost.contains(node)
      if mustKeepDisk, old?.disk != new?.disk { return true }
      let mustKeepContent = node.role == .master || mustKeepDisk
      return mustKeepContent && PlantedContent.on(old) != PlantedContent.on(new)
    }.map { "loss: \($0.name) no longer has its data" }
  }

  mutating func follow(_ goal: String) throws -> String? {
    var command = goal
    var seen = Set<String>()
    for _ in 0...remedyLimit {
      var remedies = try run(command)
      if let violation = driver.simulationRun.violation { return violation }
      if remedies == nil, command != "diagnose" {
        command = "diagnose"
        remedies = try run(command)
      }
      guard let remedies else { return nil }
      guard let remedy = remedies.first(where: isPossible) else {
        return "dead end: \(remedies.text)"
      }
      guard acceptsErasures || remedy.erases.isEmpty || remedy == .abandonRestore(of: "old") else {
        return "advises an erasure: \(remedy.text)"
      }
      let progress = "\(open.count) \(driver.cluster.read(\.changes))"
      guard seen.insert("\(command) \(remedy) \(progress)").inserted else {
        return "repeats without progress: \(remedy.text)"
      }
      log.append("  → \(remedy.text)")
      if let index = open.firstIndex(where: { $0.incident.isResolved(by: remedy) }) {
        open.remove(at: index).undo()
      } else if case .run(let line) = remedy.action {
        command = line
      }
    }
    return "not healthy after \(remedyLimit) moves"
  }

  private func isPossible(_ remedy: Remedy) -> Bool {
    if open.contains(where: { $0.incident.isResolved(by: remedy) }) { return true }
    return switch remedy.action {
    case .run: true
    case .retry(let options): options.isEmpty
    default: false
    }
  }

  /// Waits five simulated minutes, and then runs the dcosforge command `line`.
  ///
  /// Returns the remedies that the command advises, or nil if it succeeds.
  mutating func run(_ line: String, interruptedBy: Scenario.Interruption? = nil) throws -> [Remedy]?
  {
    var edited = driver.wanted
    for (incident, _) in open { incident.edit(&edited) }
    let wanted = edited
    let delegate = driver.delegate
    let omitted = open.first { $0.incident.kind == .missingLine }?.incident.node.name
    // Report an operator or host mistake to the invariants, because only then do they allow `start`
    // to change the libvirt network and pool.
    driver.invariants.note(omitted.map(Accident.missingLine) ?? .unmountedPool, on: driver.cluster)
    _ = try Simulation.run(on: driver.cluster) { try await $0.clock.sleep(for: .seconds(300)) }
    if line == "diagnose" {
      let diagnosis = try driver.diagnose(wanted)
      log.append("diagnose: \(diagnosis.health.summary)")
      return diagnosis.health.isHealthy ? nil : diagnosis.next
    }
    let command = AdvisedCommand(line, wanted)
    driver.run(line, command.act, interruptedBy) { try await command.run($0, delegate) }
    guard let last = driver.simulationRun.commandRuns.last else { return [] }
    log.append("\(line) \(last.outcome)")
    var error = last.report?.records.compactMap(\.failure).first
    if case .threw(let thrown) = last.ending { error = thrown }
    return error.map { $0.next.isEmpty ? KnownFaults.of($0)?.nextWithoutNode ?? [] : $0.next }
  }
}
