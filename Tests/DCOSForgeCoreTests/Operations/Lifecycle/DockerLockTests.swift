import Testing

@testable import ForgeEngine
@testable import ForgeModel
@testable import ForgePlanning
@testable import ForgeTestBasics
@testable import ForgeTestSimulated
@testable import ForgeWorld

@Suite(.limited(.cpu)) struct DockerLockTests {
  private func bench(lacking items: Set<String>) throws -> Bench {
    let bench = try Bench.installed()
    bench.cluster.change { world in
      for disk in world.machines.keys { world.machines[disk]?.satisfied.subtract(items) }
    }
    return bench
  }

  @Test func upLocksDockerOnAnInstalledClusterWithoutALoss() throws {
    let bench = try bench(lacking: ["docker:lock"])
    let plan = try bench.plan()
    #expect(Set(plan.steps.map(\.id.kind)) == [.prerequisites, .health])
    #expect(plan.losses.isEmpty)
    #expect(try bench.up().status == .success)
    #expect(try !bench.plan().hasChanges)
  }

  @Test func lockDoesNotHideTheLossOfAnotherPrerequisite() throws {
    #expect(try !bench(lacking: ["docker:lock", "docker:settings"]).plan().losses.isEmpty)
  }
}
