import Testing

@testable import ForgeEngine
@testable import ForgeLibvirtXML
@testable import ForgeModel
@testable import ForgePlanning
@testable import ForgeTestBasics
@testable import ForgeTestSamples
@testable import ForgeTestSimulated
@testable import ForgeWorld

/// Tests that a stored lifecycle that makes no sense stops every run, and that the way out loses no
/// disk.
@Suite(.limited(.cpu)) struct FlawedMetadataTests {
  private func flawed(_ xml: String) -> String {
    xml.replacing(/pending="[^"]*"/, with: "").replacing("<node ", with: "<node pending='wiping' ")
  }

  @Test func vmIsLeftAloneUntilItsMetadataIsCorrected() throws {
    let bench = try Bench.installed()
    let sound = try bench.metadata("lxb001")
    let disk = try bench.node("lxb001").disk
    bench.changeDomain("lxb001") {
      $0.metadata = DomainXML.metadata(in: flawed(DomainXML.metadataXML(sound)))
    }
    let changes = bench.cluster.state.changes
    let error = try #require(throws: ForgeError.self) { try bench.up(yes: true) }
    #expect(error.subject == "lxb001" && error.observed.contains("wiping without replacement"))
    #expect(error.advice.contains(/--edit --config && virsh .* --edit --live/))
    #expect(bench.cluster.state.changes == changes)
    bench.changeDomain("lxb001") { $0.metadata = sound }
    #expect(try !bench.plan().hasChanges && bench.node("lxb001").disk == disk)
  }

  @Test func retiredAgentReturnsToItsDiskOnceTheFlawedCopyIsDeleted() throws {
    var bench = try Bench.installed()
    let disk = try bench.node("lxb003").disk
    let agent = bench.spec.nodes.removeLast()
    try bench.up(yes: true).check()
    bench.spec.nodes.append(agent)
    let copy = ClusterIdentity(bench.spec).volumes(of: agent.name, generation: 1).metadataVolume
    let pool = try #require(bench.cluster.state.pools.first { $1.volumes[copy] != nil })
    let text = String(decoding: pool.value.volumes[copy]?.content ?? [], as: UTF8.self)
    bench.cluster.change { $0.pools[pool.key]?.volumes[copy]?.content = Array(flawed(text).utf8) }
    let error = try #require(throws: ForgeError.self) { try bench.up(yes: true) }
    #expect(error.advice.contains("vol-delete --pool \(pool.value.definition.name) \(copy)"))
    bench.cluster.change { $0.pools[pool.key]?.volumes[copy] = nil }
    try bench.up(yes: true).check()
    #expect(try bench.node("lxb003").disk == disk)
  }
}
