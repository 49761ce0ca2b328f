@testable import ForgeEngine
@testable import ForgeModel
@testable import ForgePlanning
@testable import ForgeRehearsal
@testable import ForgeSupport
@testable import ForgeTestSimulated
@testable import ForgeWorld

extension SimulatedWorld {
  /// Deploys a web app or pod, and mostly a workload of another kind beside it.
  mutating func deployWorkloads(drawnBy seed: UInt64) {
    var web = SimulatedApp(instances: 2, startup: .seconds(100), isPod: seed % 8 > 4)
    web.check = SimulatedApp.Check.allCases[Int(seed / 2 % (web.isPod ? 3 : 4))]
    web.isOnePerAgent = seed % 4 == 1
    deploy(web, as: "web")

    var draw = SeededGenerator(seed: seed, stream: "workloads")
    var other = SimulatedApp(instances: offeringAgents.count, isResident: true, isOnePerAgent: true)
    let kind = draw.index(below: 7)
    switch kind {
    case 0: return
    case 1: break
    case 2: other.owner = .framework(scheduler: nil)
    case 3:
      deploy(SimulatedApp(instances: 1, startup: .seconds(10)), as: "scheduler")
      (other.owner, other.check) = (.framework(scheduler: "scheduler"), .readiness)
    case 4: other = SimulatedApp(instances: 1, agents: Set(offeringAgents.prefix(1)))
    default: other = SimulatedApp(instances: 1)
    }
    deploy(other, as: "other")
    if kind == 5 { breakUpdate(of: "other") }
    if kind == 6 {
      marathon.replicated["other"]?.owner = .metronome(.seconds(400 + draw.index(below: 2000)))
    }
  }
}

extension Judge {
  func checkWorkloads() throws(Violation) {
    // No plan can name the workloads without Marathon.
    guard command.name != "destroy", before.elected?.isRecovered == true, before.faults.isEmpty
    else { return }
    for (name, old) in before.marathon.replicated.sorted(by: { $0.key < $1.key }) {
      guard let app = after.marathon.replicated[name] else { continue }
      let id =
        switch app.owner {
        case .marathon: "/" + name
        case .metronome: "job " + name
        case .framework: "service " + name
        }
      let mayGiveUp = command.has("--allow-downtime")
      let isAnnounced = listed.contains(Loss.Key(.interrupt, .app(id), of: nil)) || mayGiveUp
      if case .metronome = app.owner {
        guard app.wasCutShort, !old.wasCutShort, !isAnnounced else { continue }
        throw Violation("ends a job without saying so", name)
      }
      let serving = before.servingCount(of: old)
      if app.fewestServing < min(app.instances - 1, serving), !isAnnounced {
        throw Violation("takes a workload below its minimum without saying so", name)
      }
      let majority = min(app.instances - 1, app.instances / 2 + 1, serving)
      if app.isResident, ["restart", "drain"].contains(command.name), !mayGiveUp,
        !command.has("--force"), app.fewestServing < majority
      {
        throw Violation("takes a majority without --allow-downtime", name)
      }
      guard run.succeeded, after.servingCount(of: app) < serving else { continue }
      let outlook = run.report?.plan.outlooks.first { $0.id == id }
      // A snapshot command has several plans, and returns none.
      let isExcused = isAnnounced && (!looksAtEnd || command.name == "snapshot")
      guard outlook?.staysDown ?? 0 > 0 || mayGiveUp || isExcused else {
        throw Violation("exits with 0 although a workload is not back", name)
      }
      if looksAtEnd, run.report?.shortages.contains(where: { $0.subject == id }) == false {
        throw Violation("ends without naming a workload that it leaves short", name)
      }
    }
  }

  /// Whether the command waits for nodes that could run the workloads again.
  private var looksAtEnd: Bool {
    !(command.isWipe && !command.has("--rejoin") && !command.has("--keep-data-disks"))
      && !command.isUndo && !command.has("--until")
  }
}
