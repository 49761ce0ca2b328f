import Testing

@testable import ForgeClusterAccess
@testable import ForgeEngine
@testable import ForgeModel
@testable import ForgeNodeProtocol
@testable import ForgePlanning
@testable import ForgeSteps
@testable import ForgeTestBasics
@testable import ForgeTestPlans
@testable import ForgeTestSamples
@testable import ForgeTestSimulated
@testable import ForgeWorld

@Suite(.limited(.cpu)) struct StepRunnerTests {
  private static func runner(on cluster: SimulatedCluster) -> StepRunner {
    let wanted = Samples.wanted()
    let context = cluster.context()
    return StepRunner(
      Plan(steps: []), blueprint: Blueprint(wanted), context: context,
      connections: NodeConnections(wanted.spec, keys: wanted.keys, shell: context.shell),
      hosts: [:], servedFiles: nil)
  }

  /// The step must fail, rather than pass as one that had nothing to do.
  @Test(arguments: [
    StepAction.plain(StepID(.adopt, Samples.name("lxb001"))),
    .plain(StepID(.pool, on: "nowhere")), .plain(StepID(.join, Samples.name("lxb009"))),
  ])
  func stepForUnknownNodeOrHypervisorThrowsInternalError(_ action: StepAction) throws {
    let step = PlannedStep(action, reason: "", limit: .seconds(9))
    let runner = Self.runner(on: SimulatedCluster(seed: 1))
    let error = try #require(throws: ForgeError.self) { try runner.step(for: step) }
    #expect(error.subject == step.id.description && error.category == .internalFault)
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
    // Only a layer that stages packages reads its input, so the planner adds that dependency.
    for row in StepCatalog.rows where ![.layerBuilder, .preparedLayer].contains(row.kind) {
      for input in row.inputs {
        let producer = try #require(StepCatalog.rows.first { $0.output == input })
        #expect(requirements(of: row.kind).contains(producer.kind), "\(row.kind.rawValue)")
      }
    }
  }

  @Test func readingStepInputBeforeEarlierStepProducesItThrowsInternalError() throws {
    let output = StepOutput<Int>(.checksums)
    let input = output.input
    #expect(try #require(throws: ForgeError.self) { try input.get() }.category == .internalFault)
    output.set(7)
    #expect(try input.get() == 7)
  }
}
