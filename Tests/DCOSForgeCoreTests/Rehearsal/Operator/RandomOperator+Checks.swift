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
@testable import ForgeWorkflows
@testable import ForgeWorld

extension RandomOperator {
  func checkDestroyedVolumes() throws(Violation) {
    let destroyed = cluster.read(\.marathon.destroyedVolumes)
    guard let volume = destroyed.first(where: { !doomedVolumes.contains($0) }) else { return }
    throw Violation("Marathon destroys a volume that no command has listed", volume)
  }

  func checkRestoreIsReported() throws {
    let masters = cluster.state.nodes.filter {
      $0.isListening && $0.rebuild == nil && $0.files[RestoreRequest.archivePath] != nil
    }
    guard !masters.isEmpty, case let health = try status(), health.isHealthy else { return }
    let text = StatusText(wanted.spec, health).closingLines.joined(separator: "\n")
    if !text.contains("restore") { throw Violation("status hides an unfinished restore", text) }
  }

  func checkMastersWentTogether(_ command: OperatorCommand, from old: [NodeName: Int])
    throws(Violation)
  {
    let wanted = wanted
    let masters = wanted.spec.nodes(.master).map(\.name).filter(command.nodes.contains)
    guard command.isWipe,
      Set(masters.map { wanted.keys.hosts[$0]?.generation == old[$0] }).count > 1
    else { return }
    throw Violation("a wipe takes hold of only some of its masters")
  }

  /// Whether something is wrong that no command of dcosforge puts right.
  var needsOperator: Bool {
    let world = cluster.state
    return open.contains { !$0.incident.kind.isTransient } || !world.faults.isEmpty
      || world.nodes.contains { $0.isGone || $0.isFenced && $0.installedRole == .master }
  }

  var hasForcedAwayTheMajority: Bool {
    log.contains { $0.hasPrefix("dcosforge wipe") && $0.contains("--force") }
      && cluster.state.nodes.count(where: \.hasMesosLog) * 2 <= wanted.spec.nodes(.master).count
  }

  var isUpgradeDue: Bool {
    func parameter(_ config: [UInt8]?) -> Substring? {
      String(decoding: config ?? [], as: UTF8.self).firstMatch(of: #/d\d+\.example/#)?.0
    }
    let value = parameter(wanted.genconf.config)
    return cluster.state.nodes.contains {
      $0.installedRole != nil && parameter($0.genconf["config"]) != value
    }
  }

  func checkWaits(_ run: SimulationRun.CommandRun) throws(Violation) {
    let errors = (run.report?.records.compactMap(\.failure) ?? []) + [run.error].compactMap(\.self)
    // Only a plan that could ask Marathon can announce an app whose volume is lost.
    let world = cluster.state
    let isVolumeLost = world.marathon.residents.values.contains {
      world.node($0.agent)?.residentVolumes.contains($0.volume) != true
    }
    let isUnannounced = isVolumeLost && run.report?.plan.outlooks.isEmpty != false
    let timeouts = errors.filter {
      $0.category == .timeout && !$0.summary.hasPrefix("stopped waiting")
        && !($0.code == .workloadNotBack && isUnannounced)
    }
    guard let timeout = timeouts.first, !needsOperator else {
      return
    }
    throw Violation("waits for what nobody starts", "\(timeout)")
  }

  func status() throws -> ClusterHealth {
    let wanted = wanted
    return try Simulation.run(on: cluster) { cluster in
      let context = ForgeContext(
        hypervisors: cluster.hypervisors(of: wanted.spec), shell: cluster.shell,
        clock: cluster.clock, buildSeed: SimulatedCluster.buildSeed, sink: { _ in })
      return await Status(wanted.spec, keys: wanted.keys, context: context).read()
    }.value
  }

  func checkStatus() throws {
    let world = cluster.state
    let waiting = world.marathon.residents.values.filter { app in
      let holders = world.machines.values.filter { $0.residentVolumes.contains(app.volume) }
      let isReplaced = world.node(app.agent) != nil || wanted.spec.node(app.agent) == nil
      return isReplaced && !holders.isEmpty && !holders.contains(where: \.exists)
    }
    guard !waiting.isEmpty, !open.contains(where: \.incident.kind.hidesDisks)
    else { return }
    let text = StatusText(wanted.spec, try status()).closingLines.dropLast().joined(separator: "\n")
    for app in waiting.sorted(by: { $0.name < $1.name }) {
      guard text.contains("kept") || text.contains("wipe") else {
        let disks = world.pools.values.flatMap(\.volumes.keys).filter {
          $0.hasPrefix("\(app.agent)-")
        }
        throw Violation("status hides a kept disk", "/\(app.name) among \(disks.sorted())\n\(text)")
      }
      if namedVolumes.contains(app.volume), !text.contains("/\(app.name)") {
        throw Violation("status does not name the app on a kept disk", "/\(app.name)\n\(text)")
      }
    }
  }

  func checkDrainsAreReported() throws {
    let ensemble = cluster.state.ensemble
    let drained = wanted.spec.nodes.filter {
      (ensemble.drained.contains($0.address) || cluster.state.isInMaintenance($0.address))
        && ensemble.registered.contains($0.address)
    }
    guard !drained.isEmpty, case let health = try status(), health.isHealthy else { return }
    let wipes = health.unfinishedWipes.filter { !$0.observed.hasPrefix("it is reinstalled") }
    let told = (wipes + health.notes.filter { $0.observed.contains("drained") }).map(\.subject)
    if let agent = drained.first(where: { !told.contains("\($0.name)") }) {
      throw Violation("status hides a drained agent", "\(agent.name)")
    }
  }
}
