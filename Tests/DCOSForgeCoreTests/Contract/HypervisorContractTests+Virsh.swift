import Testing

@testable import ForgeLibvirt
@testable import ForgeModel
@testable import ForgePorts
@testable import ForgeTestHypervisors
@testable import ForgeTestSimulated
@testable import ForgeWorld

/// Tests that every back end reports the same state after a change with `virsh`.
extension HypervisorContractTests {
  private func simulate(_ action: VirshAction, _ uuid: String, in world: HypervisorWorld) {
    (world.hypervisor as? SimulatedHypervisor)?.cluster.change { world in
      if let domain = world.domains[uuid] { world.perform(action, on: domain, clone: "") }
    }
  }

  @Test(arguments: HypervisorBackEnd.all)
  func startResumesASavedDomainAndDestroyDiscardsItsSavedState(_ backEnd: HypervisorBackEnd)
    async throws
  {
    try await backEnd.inWorld { world in
      try await world.createDomainPrerequisites()
      let uuid = world.domain().uuid
      try await world.hypervisor.defineDomain(world.domain())
      for _ in 1...2 {
        try await world.hypervisor.startDomain(uuid: uuid)
        #expect(try await world.record(uuid)?.state == .running)
        simulate(.save, uuid, in: world)
        try await (world.hypervisor as? LibvirtHypervisor)?.call("virDomainManagedSave", on: uuid)
        #expect(try await world.record(uuid)?.state == .saved)
      }
      try await world.hypervisor.destroyDomain(uuid: uuid)
      #expect(try await world.record(uuid)?.state == .shutoff)
    }
  }

  @Test(arguments: HypervisorBackEnd.all)
  func dataDiskKeepsItsSerialAfterAnExternalSnapshot(_ backEnd: HypervisorBackEnd) async throws {
    try await backEnd.inWorld { world in
      try await world.createDomainPrerequisites()
      var wanted = world.domain()
      let disk = DataDisk(mount: "/dcos/volume0", size: .mebibytes(8))
      let uuid = wanted.uuid
      wanted.dataVolumes = [.init(disk, named: "data.qcow2", defaultPool: wanted.pool)]
      try await world.hypervisor.createVolume(wanted.dataVolumes[0].volume, in: wanted.pool)
      try await world.hypervisor.defineDomain(wanted)
      simulate(.snapshot, uuid, in: world)
      if let libvirt = world.hypervisor as? LibvirtHypervisor {
        try await libvirt.createVolume(
          .init(
            name: "data.qcow2.overlay", capacity: disk.size, format: .qcow2, backing: "data.qcow2"),
          in: wanted.pool)
        let xml = try await libvirt.domainXML(uuid: uuid).replacing(
          "data.qcow2", with: "data.qcow2.overlay")
        try await libvirt.perform("define", on: uuid) { _ = try $0.defineDomain(xml) }
      }

      try await world.hypervisor.resizeDomain(to: wanted, parts: [.memory])
      let record = try #require(try await world.record(uuid))
      let path = world.pool().path + "/data.qcow2"
      #expect(record.disks.filter { $0.serial != nil }.map(\.path) == [path + ".overlay"])
      #expect(record.interfaces.map(\.mac) == ["\(wanted.mac)"])
      #expect(record.interfaces.map(\.sources) == [[world.network().name]])
      let files = try await world.hypervisor.files(at: [path + ".overlay", "/no/such/file"])
      #expect(files.mapValues(\.backing) == [path + ".overlay": path, path: nil])
    }
  }

  @Test(arguments: HypervisorBackEnd.all.filter { !$0.lacks.contains(.uploads) })
  func downloadVolumeRejectsMissingOrOversizedVolume(_ backEnd: HypervisorBackEnd) async throws {
    try await backEnd.inWorld { world in
      try await world.createDomainPrerequisites()
      let pool = world.pool().name
      let bytes = Array("<node/>".utf8)
      try await world.hypervisor.uploadVolume(
        .init(name: "a.xml", capacity: ByteCount(bytes: 7), format: .raw), in: pool,
        from: .bytes(bytes)
      ) { _ in }
      #expect(try await world.hypervisor.downloadVolume("a.xml", in: pool, limit: 7) == bytes)
      for name in ["a.xml", "absent"] {
        await expectRefusal {
          _ = try await world.hypervisor.downloadVolume(name, in: pool, limit: 6)
        }
      }
    }
  }

  @Test(arguments: HypervisorBackEnd.all)
  func scanningAMissingPoolDirectoryReturnsNil(_ backEnd: HypervisorBackEnd) async throws {
    try await backEnd.inWorld { world in
      let directory = try await world.hypervisor.scanDirectory(of: world.pool()) { $0 }
      #expect(directory == nil)
    }
  }

  /// libvirt's test driver is excluded because it does not store files.
  @Test(arguments: HypervisorBackEnd.all.filter { !$0.lacks.contains(.uploads) })
  func filesOfAnUndefinedPoolCanBeScannedAndAdopted(_ backEnd: HypervisorBackEnd) async throws {
    try await backEnd.inWorld { world in
      let host = world.hypervisor
      let pool = world.pool()
      let bytes = Array("<node/>".utf8)
      let scan = { try await host.scanDirectory(of: pool) { $0.filter { $0 == "a.xml" } } }
      try await host.ensurePool(pool)
      try await host.createVolume(HypervisorWorld.disk, in: pool.name)
      try await host.createVolume(
        .init(name: "top.qcow2", capacity: .mebibytes(16), format: .qcow2, backing: "disk.qcow2"),
        in: pool.name)
      try await host.uploadVolume(
        .init(name: "a.xml", capacity: ByteCount(bytes: 7), format: .raw), in: pool.name,
        from: .bytes(bytes)
      ) { _ in }
      #expect(try await scan() == nil)
      (host as? SimulatedHypervisor)?.cluster.change { $0.undefinePool(pool.uuid) }
      try await (host as? LibvirtHypervisor)?.perform("undefine", on: pool.name) {
        try $0.pool(uuid: pool.uuid)?.stop()
        try $0.pool(uuid: pool.uuid)?.undefine()
      }

      let directory = try #require(try await scan())
      #expect(directory.contents.volumes == ["a.xml", "disk.qcow2", "top.qcow2"])
      #expect(directory.downloads == ["a.xml": bytes])
      #expect(directory.records["top.qcow2"]?.backing == pool.path + "/disk.qcow2")
      #expect(try await !host.pools().contains { $0.uuid == pool.uuid })
      await expectRefusal { try await host.ensurePool(pool) }
      try await host.ensurePool(pool, adoptingFiles: true)
      #expect(try await world.volumes() == directory.contents.volumes)
    }
  }
}
