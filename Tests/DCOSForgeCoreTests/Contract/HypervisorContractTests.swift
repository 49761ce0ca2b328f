import Foundation
import Testing

@testable import ForgeLibvirtXML
@testable import ForgeModel
@testable import ForgePlanning
@testable import ForgePorts
@testable import ForgeSupport
@testable import ForgeTestBasics
@testable import ForgeTestHosts
@testable import ForgeTestHypervisors
@testable import ForgeTestSamples

/// Tests of the behavior that every back end of ``Hypervisor`` must implement.
@Suite(.limited(.io)) struct HypervisorContractTests {
  // MARK: Host

  @Test(arguments: HypervisorBackEnd.all)
  func hostReportsNameVersionAndProcessorCount(_ backEnd: HypervisorBackEnd) async throws {
    try await backEnd.inWorld { world in
      let host = try await world.hypervisor.host()
      #expect(!host.name.isEmpty)
      #expect(!host.version.isEmpty)
      #expect(host.processors > 0)
    }
  }

  @Test(arguments: HypervisorBackEnd.all)
  func lookingUpAMissingBridgeReturnsNil(_ backEnd: HypervisorBackEnd) async throws {
    try await backEnd.inWorld { world in
      let found = try await world.hypervisor.bridge("dcfnone0")
      #expect(found == nil)
    }
  }

  // MARK: Networks

  @Test(arguments: HypervisorBackEnd.all)
  func ensureNetworkAndRemoveNetworkAreIdempotent(_ backEnd: HypervisorBackEnd) async throws {
    try await backEnd.inWorld { world in
      let wanted = world.network()
      for _ in 1...2 { try await world.hypervisor.ensureNetwork(wanted) }
      var record = try await world.hypervisor.networks().first { $0.uuid == wanted.uuid }
      record?.localBridge = nil
      #expect(
        record
          == NetworkRecord(
            name: wanted.name, uuid: wanted.uuid, isActive: true, cidr: wanted.cidr,
            hosts: wanted.hosts))
      for _ in 1...2 { try await world.hypervisor.removeNetwork(uuid: wanted.uuid) }
      #expect(try await !world.hypervisor.networks().contains { $0.uuid == wanted.uuid })
    }
  }

  @Test(arguments: HypervisorBackEnd.all)
  func ensureNetworkUpdatesDHCPHostsOfARunningNetwork(_ backEnd: HypervisorBackEnd) async throws {
    try await backEnd.inWorld { world in
      for hosts in [[10, 11], [11, 12, 13], [13]] {
        try await world.hypervisor.ensureNetwork(world.network(hosts: hosts))
        let record = try await world.hypervisor.networks().first {
          $0.uuid == world.network().uuid
        }
        #expect(record?.hosts.map(\.address).sorted() == hosts.map { world.host($0).address })
      }
    }
  }

  @Test(arguments: HypervisorBackEnd.all)
  func ensureNetworkRefusesToChangeCIDROrGatewayOfARunningNetwork(_ backEnd: HypervisorBackEnd)
    async throws
  {
    try await backEnd.inWorld { world in
      try await world.hypervisor.ensureNetwork(world.network())
      var other = world.network()
      other.cidr = Samples.must(IPv4Network("10.213.0.0/16"))
      await expectRefusal { try await world.hypervisor.ensureNetwork(other) }
      var moved = world.network()
      moved.gateway = Samples.must(moved.gateway.advanced(by: 1))
      await expectRefusal { try await world.hypervisor.ensureNetwork(moved) }
      let record = try await world.hypervisor.networks().first { $0.uuid == other.uuid }
      #expect(record?.cidr == world.network().cidr)
    }
  }

  // MARK: Domains

  @Test(arguments: HypervisorBackEnd.all)
  func defineStartDestroyAndUndefineDomainAreIdempotent(_ backEnd: HypervisorBackEnd) async throws {
    try await backEnd.inWorld { world in
      try await world.createDomainPrerequisites()
      let wanted = world.domain()
      for _ in 1...2 { try await world.hypervisor.defineDomain(wanted) }
      let record = try #require(try await world.record(wanted.uuid))
      #expect(record.name == wanted.name && record.state == .shutoff)
      #expect(record.metadata == wanted.metadata && record.diskName == wanted.diskVolume)
      for _ in 1...2 { try await world.hypervisor.startDomain(uuid: wanted.uuid) }
      #expect(try await world.record(wanted.uuid)?.state == .running)
      await expectRefusal { try await world.hypervisor.undefineDomain(uuid: wanted.uuid) }
      for _ in 1...2 { try await world.hypervisor.destroyDomain(uuid: wanted.uuid) }
      #expect(try await world.record(wanted.uuid)?.state == .shutoff)
      #expect(try await world.hypervisor.addresses(uuid: wanted.uuid).isEmpty)
      for _ in 1...2 { try await world.hypervisor.undefineDomain(uuid: wanted.uuid) }
      #expect(try await world.record(wanted.uuid) == nil)
    }
  }

  @Test(arguments: HypervisorBackEnd.all)
  func missingDomainCanBeDestroyedAndUndefinedButNotStarted(_ backEnd: HypervisorBackEnd)
    async throws
  {
    try await backEnd.inWorld { world in
      let uuid = world.uuid("nobody")
      try await world.hypervisor.destroyDomain(uuid: uuid)
      try await world.hypervisor.undefineDomain(uuid: uuid)
      #expect(await world.hypervisor.consoleTail(uuid: uuid, lines: 5).isEmpty)
      #expect(try await world.hypervisor.addresses(uuid: uuid).isEmpty)
      await expectRefusal(.final) { _ = try await world.hypervisor.domainXML(uuid: uuid) }
      await expectRefusal { try await world.hypervisor.startDomain(uuid: uuid) }
    }
  }

  @Test(arguments: HypervisorBackEnd.all)
  func setMetadataUpdatesBothRunningAndStoppedDomains(_ backEnd: HypervisorBackEnd) async throws {
    try await backEnd.inWorld { world in
      try await world.createDomainPrerequisites()
      let wanted = world.domain()
      try await world.hypervisor.defineDomain(wanted)
      var metadata = wanted.metadata
      metadata.parts[.memory] = "2 GiB"
      try await world.hypervisor.setMetadata(metadata, uuid: wanted.uuid)
      #expect(try await world.record(wanted.uuid)?.metadata == metadata)
      try await world.hypervisor.startDomain(uuid: wanted.uuid)
      metadata.reset(to: .buildingLayer, marks: [.quorum])
      for _ in 1...2 { try await world.hypervisor.setMetadata(metadata, uuid: wanted.uuid) }
      #expect(try await world.record(wanted.uuid)?.metadata == metadata)
      try await world.hypervisor.destroyDomain(uuid: wanted.uuid)
      #expect(try await world.record(wanted.uuid)?.metadata == metadata)
      await expectRefusal {
        try await world.hypervisor.setMetadata(metadata, uuid: world.uuid("nobody"))
      }
    }
  }

  @Test(arguments: HypervisorBackEnd.all)
  func domainXMLContainsTheDefinedNameUUIDDevicesAndMetadata(_ backEnd: HypervisorBackEnd)
    async throws
  {
    try await backEnd.inWorld { world in
      try await world.createDomainPrerequisites()
      let wanted = world.domain()
      try await world.hypervisor.defineDomain(wanted)
      for _ in 1...2 {
        let xml = try await world.hypervisor.domainXML(uuid: wanted.uuid)
        let tree = try #require(XMLTree(xml, root: "domain"))
        #expect(tree.first("name")?.text == wanted.name)
        #expect(tree.first("uuid")?.text == wanted.uuid)
        let mac = tree.first("devices")?.first("interface")?.first("mac")?["address"]
        #expect(mac == wanted.mac.description)
        #expect(xml.contains("generation=\"1\"") || xml.contains("generation='1'"))
        #expect(xml.contains(wanted.diskVolume) && xml.contains(DomainXML.namespace))
        try await world.hypervisor.startDomain(uuid: wanted.uuid)
      }
      try await world.addForeign()
      let foreign = try await world.hypervisor.domains().first { $0.metadata == nil }
      let uuid = try #require(foreign?.uuid)
      #expect(try await world.hypervisor.domainXML(uuid: uuid).contains(uuid))
    }
  }

  @Test(
    arguments: HypervisorBackEnd.all,
    ["plain", "under_score", "<&>\"'", "ünïcödé", " two  spaces "])
  func domainMetadataWithSpecialCharactersRoundTrips(
    _ backEnd: HypervisorBackEnd, _ cluster: String
  ) async throws {
    try await backEnd.inWorld { world in
      try await world.createDomainPrerequisites()
      for generation in [1, 2, 7000] {
        let wanted = world.domain(metadata: world.metadata(cluster, generation: generation))
        try await world.hypervisor.defineDomain(wanted)
        #expect(try await world.record(wanted.uuid)?.metadata == wanted.metadata)
      }
    }
  }

  @Test(arguments: HypervisorBackEnd.all)
  func domainWithMissingDiskCanBeDefinedButNotStarted(_ backEnd: HypervisorBackEnd) async throws {
    try await backEnd.inWorld { world in
      try await world.createDomainPrerequisites()
      try await world.hypervisor.deleteVolume("disk.qcow2", in: world.pool().name)
      try await world.hypervisor.defineDomain(world.domain())
      #expect(try await world.record(world.domain().uuid)?.diskName == "disk.qcow2")
      // A back end without consoles runs no guest, so it never opens the disk.
      guard !backEnd.lacks.contains(.consoles) else { return }
      await expectRefusal { try await world.hypervisor.startDomain(uuid: world.domain().uuid) }
    }
  }

  @Test(arguments: HypervisorBackEnd.all)
  func resizeDomainUpdatesMetadataAndAttachesNewDataDisk(_ backEnd: HypervisorBackEnd) async throws
  {
    try await backEnd.inWorld { world in
      try await world.createDomainPrerequisites()
      var wanted = world.domain()
      try await world.hypervisor.defineDomain(wanted)
      let devices = try await world.record(wanted.uuid)?.extraDevices
      let disk = DataDisk(mount: "/dcos/volume0", size: .mebibytes(8))
      wanted.dataVolumes = [.init(disk, named: "disk.data-0.qcow2", defaultPool: wanted.pool)]
      let data = wanted.dataVolumes[0].volume
      #expect(try await !world.hypervisor.growVolume(data, in: wanted.pool))
      try await world.hypervisor.createVolume(data, in: wanted.pool)
      #expect(try await world.hypervisor.growVolume(data, in: wanted.pool))
      let found = try await world.hypervisor.volumes([data.name, "none"], in: wanted.pool)
      #expect(found.map(\.capacity) == [data.capacity])

      wanted.size.memory = .mebibytes(128)
      wanted.metadata.parts[.memory] = "128MiB"
      wanted.metadata.parts[.dataDisks] = DataDisk.text([disk])
      for _ in 1...2 { try await world.hypervisor.resizeDomain(to: wanted, parts: [.memory]) }
      let record = try #require(try await world.record(wanted.uuid))
      #expect(record.metadata == wanted.metadata && record.extraDevices == devices)
      let names = Set(record.disks.map(\.path.fileName))
      #expect(names.isSuperset(of: [data.name, wanted.diskVolume]))
    }
  }

  // MARK: Unmanaged objects, consoles and concurrency

  @Test(arguments: HypervisorBackEnd.all)
  func creatingObjectWithNameOfAnUnmanagedOneFailsWithoutRetry(_ backEnd: HypervisorBackEnd)
    async throws
  {
    try await backEnd.inWorld { world in
      try await world.createDomainPrerequisites()
      try await world.addForeign()
      let before = try await world.foreign()
      #expect(before.count == 3)
      await expectRefusal(.final) {
        try await world.hypervisor.ensureNetwork(world.network("foreign"))
      }
      await expectRefusal(.final) {
        try await world.hypervisor.ensurePool(world.pool("foreign"))
      }
      await expectRefusal(.final) {
        try await world.hypervisor.defineDomain(world.domain("foreign"))
      }
      #expect(try await world.foreign() == before)
    }
  }

  @Test(arguments: HypervisorBackEnd.all)
  func consoleAllowsOneClientAndEndsWhenTheDomainStops(_ backEnd: HypervisorBackEnd) async throws {
    try await backEnd.inWorld { world in
      try await world.createDomainPrerequisites()
      let uuid = world.domain().uuid
      await expectRefusal { _ = try await world.hypervisor.openConsole(uuid: uuid) }
      try await world.hypervisor.defineDomain(world.domain())
      await expectRefusal { _ = try await world.hypervisor.openConsole(uuid: uuid) }
      try await world.hypervisor.startDomain(uuid: uuid)
      guard !backEnd.lacks.contains(.consoles) else {
        await expectRefusal { _ = try await world.hypervisor.openConsole(uuid: uuid) }
        return
      }
      for _ in 1...2 {
        let console = try await world.hypervisor.openConsole(uuid: uuid)
        await expectRefusal { _ = try await world.hypervisor.openConsole(uuid: uuid) }
        try await console.send([0x0D])
        await console.close()
      }
      let console = try await world.hypervisor.openConsole(uuid: uuid)
      try await world.hypervisor.destroyDomain(uuid: uuid)
      while try await !console.receive().isEmpty {}
      await console.close()
    }
  }

  @Test(arguments: HypervisorBackEnd.all)
  func unmanagedObjectsSurviveCreationAndRemovalOfManagedOnes(_ backEnd: HypervisorBackEnd)
    async throws
  {
    try await backEnd.inWorld { world in
      try await world.addForeign()
      let before = try await world.foreign()
      try await world.createDomainPrerequisites()
      let wanted = world.domain()
      try await world.hypervisor.defineDomain(wanted)
      try await world.hypervisor.startDomain(uuid: wanted.uuid)
      #expect(try await world.foreign() == before)
      try await world.hypervisor.destroyDomain(uuid: wanted.uuid)
      try await world.hypervisor.undefineDomain(uuid: wanted.uuid)
      try await world.hypervisor.removePool(uuid: world.pool().uuid) { _ in true }
      try await world.hypervisor.removeNetwork(uuid: world.network().uuid)
      #expect(try await world.foreign() == before)
    }
  }

  @Test(arguments: HypervisorBackEnd.all)
  func domainsPoolsAndVolumesAreListedSortedByName(_ backEnd: HypervisorBackEnd) async throws {
    try await backEnd.inWorld { world in
      try await world.createDomainPrerequisites()
      for name in ["zeta", "alpha", "mid"] {
        try await world.hypervisor.defineDomain(world.domain(name))
        try await world.hypervisor.ensurePool(world.pool(name))
        try await world.hypervisor.createVolume(
          VolumeDefinition(name: name, capacity: .mebibytes(1), format: .raw),
          in: world.pool().name)
      }
      let domains = try await world.hypervisor.domains().map(\.name)
      #expect(domains == domains.sorted() && domains.count >= 3)
      let pools = try await world.hypervisor.pools().map(\.name)
      #expect(pools == pools.sorted() && pools.count >= 4)
      #expect(try await world.volumes() == ["alpha", "disk.qcow2", "mid", "seed.iso", "zeta"])
    }
  }

  @Test(arguments: HypervisorBackEnd.all)
  func fiftyConcurrentHypervisorCallsAllSucceed(_ backEnd: HypervisorBackEnd) async throws {
    try await backEnd.inWorld { world in
      try await world.createDomainPrerequisites()
      try await withThrowingTaskGroup(of: Void.self) { group in
        for number in 0..<50 {
          group.addTask {
            switch number % 5 {
            case 0: try await world.hypervisor.defineDomain(world.domain("vm\(number)"))
            case 1: _ = try await world.hypervisor.domains()
            case 2: _ = try await world.volumes()
            case 3: try await world.hypervisor.ensureNetwork(world.network())
            default:
              try await world.hypervisor.createVolume(
                VolumeDefinition(name: "v\(number)", capacity: .mebibytes(1), format: .qcow2),
                in: world.pool().name)
            }
          }
        }
        try await group.waitForAll()
      }
      #expect(
        try await world.hypervisor.domains().filter { $0.name.hasPrefix(world.tag) }.count == 10)
      #expect(try await world.volumes().count == 12)
    }
  }
}
