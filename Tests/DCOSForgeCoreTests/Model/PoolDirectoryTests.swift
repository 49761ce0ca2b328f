import Testing

@testable import ForgeModel

@Suite struct PoolDirectoryTests {
  @Test(arguments: [
    ("/var/lib/libvirt/dcosforge/lab", true), ("/var/lib/libvirt/images/dcosforge-lab", true),
    ("/var/lib/libvirt/images", false), ("/var/lib/libvirt/dcosforge", false),
  ])
  func destroyRemovesAPoolsDirectoryOnlyIfDcosforgeChoseItsPath(directory: String, isRemoved: Bool)
  {
    #expect(PoolDefinition.isManaged(directory: directory, of: "dcosforge-lab") == isRemoved)
  }
}
