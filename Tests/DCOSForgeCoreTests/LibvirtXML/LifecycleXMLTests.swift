import Testing

@testable import ForgeLibvirtXML
@testable import ForgeModel
@testable import ForgeTestSamples

@Suite struct LifecycleXMLTests {
  private func read(_ attributes: String) throws -> VMMetadata {
    let identity = "cluster='c' node='n' role='agent' address='10.1.1.13' generation='1'"
    return try #require(DomainXML.metadata(in: "<node \(identity) \(attributes)/>"))
  }

  @Test func everyLifecycleIsReadAsItWasWritten() throws {
    var metadata = try read("")
    #expect(metadata.hasNoPendingWork && Samples.lifecycles.count > 1000)
    let wrong = Samples.lifecycles.first { state in
      metadata.lifecycle = state
      return DomainXML.metadata(in: DomainXML.metadataXML(metadata)) != metadata
    }
    #expect(wrong == nil)
  }

  @Test func recordsOfADrainAndAPatchKeepTheirStoredForm() throws {
    let metadata = try read(
      "drained-since='2024-01-01T09:30:00Z' drain-reason='&lt;a&gt; &amp; \"b\"' patched='ab12 7'")
    #expect(metadata.drain == DrainRecord(since: "2024-01-01T09:30:00Z", reason: "<a> & \"b\""))
    #expect(metadata.lifecycle.patch == PatchRecord(digest: "ab12", time: 7, isDone: true))
    #expect(DomainXML.metadata(in: DomainXML.metadataXML(metadata)) == metadata)
  }

  @Test func formsOfEarlierReleasesAreConverted() throws {
    #expect(
      try read("pending='wipe uninstalled'") == read("pending='replacement uninstalled wiping'"))
    #expect(try read("pending='uninstalled'") == read(""))
    // Formats 1 and 2 have no attribute `pending`.
    #expect(try read("answered='no'").awaitsInstallation)
    #expect(try read("answered='yes' prepares-layer='yes'").lifecycle.setup == .buildingLayer)
  }

  @Test(arguments: [
    ("pending='installation frozen'", "has the unknown word frozen"),
    ("pending='wiping'", "has wiping without replacement"),
    ("pending='masters-stay'", "has masters-stay without replacement"),
    ("pending='missing-disk'", "has missing-disk without replacement"),
    ("pending='new-disks'", "has new-disks without disks"),
    ("pending='replacement superseded'", "cannot go with superseded"),
    ("pending='recovery' prepares-layer='yes'", "cannot go with prepares-layer"),
    ("answered='No'", "answered=\"No\" is not yes or no"),
    ("proved=''", "proved=\"\" is not yes or no"),
  ])
  func lifecycleThatMakesNoSenseIsNamedAndMakesNoDiskDisposable(
    _ attributes: String, _ cause: String
  ) throws {
    let metadata = try read(attributes)
    #expect(metadata.flaw?.contains(cause) == true)
    #expect(metadata.hasNoPendingWork)
  }
}
