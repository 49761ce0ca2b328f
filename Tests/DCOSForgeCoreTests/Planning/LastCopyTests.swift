import Testing

@testable import ForgeModel
@testable import ForgePlanning
@testable import ForgeTestPlans
@testable import ForgeTestSamples

/// No VM is powered off unawares while a file of its backing chain cannot be seen.
@Suite struct LastCopyTests {
  private static let stop = Request.Action.power(.stop, [Samples.name("lxb001")])

  /// lxb001 runs over a backing file of this name.
  private func observed(backing: String) throws -> ObservedCluster {
    var observed = Samples.complete()
    let directory = try #require(observed.only.poolContents?.path)
    observed.only.pools[0].path = directory
    var disk = DomainRecord.Disk("\(directory)/\(Samples.volumes("lxb001")[0])", target: "vda")
    disk.backing = ["\(directory)/\(backing)"]
    observed.only.domains[4].disks = [disk]
    return observed
  }

  private var base: String { Blueprint(Samples.wanted()).baseVolume.name }

  @Test func aDeletedLayerRefusesThePowerOffAndAdvisesABlockPull() throws {
    #expect(Samples.plan(Self.stop, on: try observed(backing: base)).refusals == [])
    let deleted = try observed(backing: "prepared-0123456789abcdef.qcow2")
    let refusal = try #require(Samples.plan(Self.stop, on: deleted).refusals.first)
    #expect(refusal.summary.contains("backing file prepared-0123456789abcdef.qcow2"))
    #expect(refusal.next.contains { $0.command.contains("blockpull") })
    let forced = Planner(Samples.wanted(), observed: deleted, Request(Self.stop, force: true))
      .plan()
    #expect(forced.losses.contains { $0.detail.contains("last copy of its backing file") })
  }

  @Test func anUndefinedPoolRefusesThePowerOff() throws {
    var observed = try observed(backing: base)
    observed.only.pools = []
    observed.only.poolContents = nil
    let refusal = try #require(Samples.plan(Self.stop, on: observed).refusals.first)
    #expect(refusal.summary.hasPrefix("is not defined"))
  }
}
