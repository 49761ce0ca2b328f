import Testing

@testable import ForgeClusterAccess
@testable import ForgeEngine
@testable import ForgeModel
@testable import ForgeNodeProtocol
@testable import ForgePlanning
@testable import ForgeSimulation
@testable import ForgeSteps
@testable import ForgeTestBasics
@testable import ForgeTestPlans
@testable import ForgeTestSamples
@testable import ForgeTestSimulated

@Suite(.limited(.cpu)) struct StepRunnerTests {
  private static func runner(on cluster: SimulatedCluster) -> StepRunner {
    let wanted = Samples.wanted()
    let context = cluster.context()
    return StepRunner(
      Plan(steps: []), blueprint: Blueprint(wanted), context: context,
      connections: NodeConnections(wanted.spec, keys: wanted.keys, shell: context.shell),
      hosts: [:], servedInstaller: nil)
  }

  private func step(_ id: StepID) -> PlannedStep {
    var step = PlannedStep(id, reason: "", limit: .seconds(9))
    step.arguments =
      switch id.kind {
      case .createSnapshot, .revertSnapshot, .deleteSnapshot: .snapshot(.create, name: "a")
      case .reimage: .reimage(savesCheckpoint: true, isForced: false)
      case .recoverAgent: .recoverAgent(volumes: [])
      case .layerBuilder, .preparedLayer: .layer(isStaged: true)
      case .saveSurvivor: .saveSurvivor(among: [])
      case .trial: .trial(agents: [], excluded: [])
      case .destroy: .destroy(keepsImage: false)
      case .deleteDisks: .deleteDisks(keptAgents: [])
      case .markGone: .markGone([])
      case .eraseDisks: .eraseDisks(guarding: [])
      case .upgradeGate: .upgradeGate(leaving: [], excused: [])
      case .generate: .generate(referenceNodes: [], upgradesFrom: [])
      case .upgradeMasters: .upgradeMasters(from: [])
      case .health: .health(excluded: [])
      default: Planner(Samples.wanted(), observed: Samples.empty).step.arguments(of: id.kind)
      }
    return step
  }

  /// A step for an unknown node or hypervisor must fail rather than pass as a step that had nothing
  /// to do.
  @Test func stepForUnknownNodeOrHypervisorThrowsInternalError() throws {
    var ids = [StepID(.adopt, Samples.name("lxb001"))]
    for row in StepCatalog.rows where row.extent != .once {
      ids.append(row.extent == .eachHypervisor ? StepID(row.kind, on: "nowhere") : StepID(row.kind))
      if row.kind != .retire, row.extent != .eachHypervisor {
        ids.append(StepID(row.kind, Samples.name("lxb009")))
      }
    }
    #expect(ids.count > 30)
    let runner = Self.runner(on: SimulatedCluster(seed: 1))
    for id in ids {
      let error = try #require(throws: ForgeError.self) { try runner.step(for: step(id)) }
      #expect(error.subject == id.description)
      #expect(error.category == .internalFault && error.disposition == .final)
    }
  }

  @Test(arguments: StepKind.allCases.filter { $0 != .adopt })
  func stepCatalogNamesTheInputAndOutputThatEachStepActuallyHas(_ kind: StepKind) throws {
    let step = try Self.runner(on: SimulatedCluster(seed: 1))
      .step(for: step(StepID(kind, Samples.name("lxb001"))))
    let fields = Mirror(reflecting: step).children.map(\.value)
    let inputs = fields.compactMap {
      ($0 as? StepInput<SHA256Sum>)?.name ?? ($0 as? NodeUpgrade)?.scripts.name
    }
    let outputs = fields.compactMap {
      ($0 as? StepOutput<SHA256Sum>)?.name ?? ($0 as? StepOutput<[UpgradeScript]>)?.name
    }
    #expect(inputs.first == kind.row.input)
    #expect(outputs.first == kind.row.output)
  }

  @Test func everyStepDependsOnStepThatProducesItsInput() throws {
    func requirements(of kind: StepKind) -> Set<StepKind> {
      // Step kinds can depend on each other in a cycle, through steps on different nodes.
      var found = Set<StepKind>()
      var waits = kind.row.requires
      while let wait = waits.popLast() {
        switch wait {
        case .step(let other), .all(let other, of: _):
          if found.insert(other).inserted { waits += other.row.requires }
        case .some, .everything, .rejoinGates: break
        }
      }
      return found
    }
    for row in StepCatalog.rows where row.input != nil {
      let producer = try #require(StepCatalog.rows.first { $0.output == row.input })
      #expect(requirements(of: row.kind).contains(producer.kind), "\(row.kind.rawValue)")
    }
  }

  @Test func readingStepInputBeforeEarlierStepProducesItThrowsInternalError() throws {
    let output = StepOutput<Int>(.installerChecksum)
    let input = output.input
    #expect(try #require(throws: ForgeError.self) { try input.get() }.category == .internalFault)
    output.set(7)
    #expect(try input.get() == 7)
  }
}
