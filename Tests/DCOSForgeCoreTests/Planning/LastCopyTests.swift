import Testing

@testable import ForgeModel
@testable import ForgePlanning
@testable import ForgeTestPlans
@testable import ForgeTestSamples

/// Tests that a VM is not powered off without `--force` while a file in its backing chain cannot be
/// found. The running VM may have the last copy of that file.
@Suite struct LastCopyTests {
  private static let stop = Request.Action.power(.stop, [Samples.name("lxb001")])

  /// Returns a cluster in which lxb001's disk has this backing file.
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

  @Test func stopRefusesAndAdvisesBlockPullWhenThePreparedLayerIsDeleted() throws {
    #expect(Samples.plan(Self.stop, on: try observed(backing: base)).refusals == [])
    let deleted = try observed(backing: "prepared-0123456789abcdef.qcow2")
    let refusal = try #require(Samples.plan(Self.stop, on: deleted).refusals.first)
    #expect(refusal.summary.contains("backing file prepared-0123456789abcdef.qcow2"))
    #expect(refusal.next.contains { $0.line.contains("blockpull") })
    let forced = Planner(Samples.wanted(), observed: deleted, Request(Self.stop, force: true))
      .plan()
    #expect(forced.losses.contains { $0.detail.contains("last copy of its backing file") })
  }

  @Test func stopRefusesWhenTheStoragePoolOfTheVMsDiskIsUndefined() throws {
    var observed = try observed(backing: base)
    observed.only.pools = []
    observed.only.poolContents = nil
    let refusal = try #require(Samples.plan(Self.stop, on: observed).refusals.first)
    #expect(refusal.summary.hasPrefix("is not defined"))
  }
}
