import Testing

@testable import ForgeModel
@testable import ForgePorts
@testable import ForgeTestHypervisors
@testable import ForgeTestSamples

extension HypervisorContractTests {
  @Test(arguments: HypervisorBackEnd.all)
  func snapshotsCanBeListedAndDeletedAndRevertRestoresMetadata(_ backEnd: HypervisorBackEnd)
    async throws
  {
    try await backEnd.inWorld { world in
      let hypervisor = world.hypervisor
      try await world.createDomainPrerequisites()
      let domain = world.domain()
      try await hypervisor.defineDomain(domain)
      let names = { @Sendable in
        try await hypervisor.snapshots().filter { $0.domain == domain.uuid }.map(\.name)
      }
      try await hypervisor.createSnapshot("b-one", uuid: domain.uuid)
      try await hypervisor.createSnapshot("a.two", uuid: domain.uuid)
      #expect(try await names() == ["a.two", "b-one"])
      #expect(try await hypervisor.snapshots().allSatisfy { $0.made > 1_700_000_000 })
      await expectRefusal {
        try await hypervisor.createSnapshot("b-one", uuid: domain.uuid)
      }
      var metadata = domain.metadata
      metadata.generation = 7
      metadata.record(.restoreBegun(snapshot: "b-one"))
      metadata.agentID = "a-S1"
      metadata.replacedDisk = "a1-1-0123abcd.qcow2"
      metadata.record(.volumesListed(owners: ["/prod/db", "/web"]))
      try await hypervisor.setMetadata(metadata, uuid: domain.uuid)
      #expect(try await world.record(domain.uuid)?.metadata == metadata)
      try await hypervisor.revertDomain(uuid: domain.uuid, to: "b-one")
      #expect(try await hypervisor.snapshots().allSatisfy { $0.metadata == domain.metadata })
      #expect(try await world.record(domain.uuid)?.metadata == domain.metadata)
      #expect(try await world.record(domain.uuid)?.state == .shutoff)
      await expectRefusal {
        try await hypervisor.revertDomain(uuid: domain.uuid, to: "missing")
      }
      for _ in 1...2 { try await hypervisor.deleteSnapshot("b-one", uuid: domain.uuid) }
      #expect(try await names() == ["a.two"])
      try await hypervisor.undefineDomain(uuid: domain.uuid)
      #expect(try await names().isEmpty)
    }
  }

  @Test(arguments: HypervisorBackEnd.all)
  func autostartSurvivesRedefinitionAndSnapshotRevert(_ backEnd: HypervisorBackEnd) async throws {
    try await backEnd.inWorld { world in
      let hypervisor = world.hypervisor
      try await world.createDomainPrerequisites()
      var domain = world.domain()
      domain.metadata.reset(to: .installing, disks: .setUp)
      try await hypervisor.defineDomain(domain)
      try await hypervisor.createSnapshot("before", uuid: domain.uuid)
      #expect(try await world.record(domain.uuid)?.autostarts == false)
      try await hypervisor.setAutostart(true, uuid: domain.uuid)
      try await hypervisor.defineDomain(domain)
      try await hypervisor.revertDomain(uuid: domain.uuid, to: "before")
      try await hypervisor.setLinkUp(uuid: domain.uuid)
      let record = try #require(await world.record(domain.uuid))
      #expect(record.autostarts && !record.isLinkDown && record.metadata == domain.metadata)
    }
  }

  @Test(arguments: HypervisorBackEnd.all)
  func runningDomainCannotBeSnapshottedOrReverted(_ backEnd: HypervisorBackEnd) async throws {
    try await backEnd.inWorld { world in
      let hypervisor = world.hypervisor
      try await world.createDomainPrerequisites()
      let domain = world.domain()
      try await hypervisor.defineDomain(domain)
      try await hypervisor.shutDownDomain(uuid: domain.uuid, at: 0)
      try await hypervisor.createSnapshot("off", uuid: domain.uuid)
      try await hypervisor.startDomain(uuid: domain.uuid)
      await expectRefusal { try await hypervisor.createSnapshot("on", uuid: domain.uuid) }
      await expectRefusal { try await hypervisor.revertDomain(uuid: domain.uuid, to: "off") }
      try await hypervisor.deleteSnapshot("off", uuid: domain.uuid)
      #expect(try await world.record(domain.uuid)?.state == .running)
    }
  }
}
