import Testing

@testable import ForgeConfiguration
@testable import ForgeModel
@testable import ForgeTestBasics
@testable import ForgeTestSamples

@Suite(.limited(.cpu)) struct DataDiskTests {
  @Test func nodeDataDisksOverrideThoseOfItsRole() throws {
    let spec = try #require(
      readClusterFile(
        """
        version: 1
        sizes: {agent: {data_disks: [{mount: /var/lib/mesos, size: 9G}]}}
        nodes:
          - {names: b, role: bootstrap, address: 10.1.1.2}
          - {names: m, role: master, address: 10.1.1.3}
          - {names: a1, role: agent, address: 10.1.1.4}
          - names: a2
            role: agent
            address: 10.1.1.5
            data_disks: [{mount: /dcos/volume0, size: 1TiB, filesystem: xfs, pool: ssd}]
          - {names: a3, role: agent, address: 10.1.1.6, data_disks: []}
        """
      ).cluster)
    let texts = spec.nodes.map { DataDisk.text($0.size.dataDisks) }
    #expect(texts == [nil, nil, "/var/lib/mesos 9GiB ext4", "/dcos/volume0 1TiB xfs ssd", nil])
    #expect(texts.map { DataDisk.list(in: $0 ?? "") } == spec.nodes.map(\.size.dataDisks))
  }

  @Test func descriptionOfADataDiskChangeListsOnlyTheDisksThatDiffer() {
    let change = MachineChange(
      .dataDisks, made: "/a 1GiB xfs, /b 1GiB xfs, /c 1GiB xfs",
      wanted: "/a 1GiB xfs, /b 2GiB xfs, /d 1GiB ext4 ssd", role: .agent)
    #expect(
      change.description == "data-disks: /b 1GiB xfs → 2GiB xfs, remove /c, add /d 1GiB ext4 ssd")
  }

  @Test(arguments: [
    "/", "/etc/x", "/var", "/var/lib", "data", "/ok/", "/a/../etc", "//var", "/a b", "/a,b", "/ok",
    "/dcos/volumes0", "/dcos/volume",
  ])
  func invalidOrDuplicateMountPointIsAnErrorAtItsLine(mount: String) {
    let reading = readClusterFile(
      """
      version: 1
      sizes:
        agent:
          data_disks:
            - {mount: /ok, size: 1G}
            - {mount: "\(mount)", size: 1G}
      """)
    #expect(reading.findings.filter { $0.severity == .error }.map(\.position?.line) == [6])
  }
}
