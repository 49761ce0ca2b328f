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

extension HypervisorContractTests {
  @Test(arguments: HypervisorBackEnd.all)
  func ensurePoolAndRemovePoolAreIdempotent(_ backEnd: HypervisorBackEnd) async throws {
    try await backEnd.inWorld { world in
      let wanted = world.pool()
      for _ in 1...2 {
        for _ in 1...2 { try await world.hypervisor.ensurePool(wanted) }
        try await world.hypervisor.createVolume(HypervisorWorld.seed, in: wanted.name)
        try await world.hypervisor.ensurePool(wanted)
        try await world.hypervisor.startPool(uuid: wanted.uuid)
        let record = try #require(
          try await world.hypervisor.pools().first { $0.uuid == wanted.uuid })
        #expect(record.name == wanted.name && record.isActive)
        let contents = try #require(try await world.hypervisor.poolContents(uuid: wanted.uuid))
        #expect(contents.available.bytes > 0)
        #expect(contents.volumes == ["seed.iso"])
        #expect(try await world.hypervisor.knownVolumes(uuid: wanted.uuid) == ["seed.iso"])
        try await world.hypervisor.createVolume(HypervisorWorld.disk, in: wanted.name)
        await expectRefusal {
          try await world.hypervisor.removePool(uuid: wanted.uuid) { $0 == "disk.qcow2" }
        }
        #expect(try await world.volumes() == ["seed.iso"])
        for _ in 1...2 {
          try await world.hypervisor.removePool(uuid: wanted.uuid) { $0 == "seed.iso" }
        }
        try await world.hypervisor.startPool(uuid: wanted.uuid)
        #expect(try await !world.hypervisor.pools().contains { $0.uuid == wanted.uuid })
        #expect(try await world.hypervisor.poolContents(uuid: wanted.uuid) == nil)
        #expect(try await world.hypervisor.knownVolumes(uuid: wanted.uuid) == [])
      }
    }
  }

  @Test(arguments: HypervisorBackEnd.all)
  func createVolumeRejectsDuplicatesAndDeleteVolumeIsIdempotent(_ backEnd: HypervisorBackEnd)
    async throws
  {
    try await backEnd.inWorld { world in
      let pool = world.pool().name
      await expectRefusal {
        try await world.hypervisor.createVolume(HypervisorWorld.seed, in: pool)
      }
      try await world.hypervisor.deleteVolume("seed.iso", in: pool)
      try await world.hypervisor.ensurePool(world.pool())
      try await world.hypervisor.createVolume(HypervisorWorld.seed, in: pool)
      await expectRefusal(.final) {
        try await world.hypervisor.createVolume(HypervisorWorld.seed, in: pool)
      }
      #expect(try await world.volumes() == ["seed.iso"])
      for _ in 1...2 { try await world.hypervisor.deleteVolume("seed.iso", in: pool) }
      #expect(try await world.volumes().isEmpty)
    }
  }

  @Test(arguments: HypervisorBackEnd.all)
  func qcow2OverlayRequiresAnExistingBackingVolumeNoLargerThanItself(_ backEnd: HypervisorBackEnd)
    async throws
  {
    try await backEnd.inWorld { world in
      let pool = world.pool().name
      var overlay = VolumeDefinition(
        name: "overlay.qcow2", capacity: .mebibytes(16), format: .qcow2, backing: "disk.qcow2")
      try await world.hypervisor.ensurePool(world.pool())
      await expectRefusal { try await world.hypervisor.createVolume(overlay, in: pool) }
      try await world.hypervisor.createVolume(HypervisorWorld.disk, in: pool)
      try await world.hypervisor.createVolume(overlay, in: pool)
      overlay.name = "small.qcow2"
      overlay.capacity = .mebibytes(4)
      await expectRefusal { try await world.hypervisor.createVolume(overlay, in: pool) }
      #expect(try await world.volumes() == ["disk.qcow2", "overlay.qcow2"])
    }
  }

  /// A prepared layer's seal is an empty volume that marks the layer as complete.
  @Test(arguments: HypervisorBackEnd.all)
  func qcow2OverlayCanBeBackedByAPreparedLayerThatIsItselfAnOverlay(_ backEnd: HypervisorBackEnd)
    async throws
  {
    try await backEnd.inWorld { world in
      let pool = world.pool().name
      try await world.hypervisor.ensurePool(world.pool())
      try await world.hypervisor.createVolume(HypervisorWorld.disk, in: pool)
      let layer = PreparedLayer(
        key: "0123456789abcdef", capacity: .mebibytes(16), over: HypervisorWorld.disk)
      try await world.hypervisor.createVolume(layer.disk, in: pool)
      try await world.hypervisor.createVolume(layer.seal, in: pool)
      #expect(layer.isSealed(among: try await world.volumes()))
      var disk = VolumeDefinition(
        name: "n.qcow2", capacity: .mebibytes(16), format: .qcow2, backing: layer.disk.name)
      try await world.hypervisor.createVolume(disk, in: pool)
      disk.name = "small.qcow2"
      disk.capacity = .mebibytes(8)
      await expectRefusal { try await world.hypervisor.createVolume(disk, in: pool) }
      #expect(
        try await world.volumes()
          == ["disk.qcow2", "n.qcow2", layer.disk.name, layer.seal.name])
    }
  }

  @Test(arguments: HypervisorBackEnd.all)
  func volumeUploadCreatesACompleteVolumeOrNone(_ backEnd: HypervisorBackEnd) async throws {
    try await backEnd.inWorld { world in
      let pool = world.pool().name
      let content = ByteSource.bytes([UInt8](repeating: 7, count: 3_000_000))
      let volume = VolumeDefinition(
        name: "big.raw", capacity: ByteCount(bytes: content.count), format: .raw)
      try await world.hypervisor.ensurePool(world.pool())
      guard !backEnd.lacks.contains(.uploads) else {
        await expectRefusal {
          try await world.hypervisor.uploadVolume(volume, in: pool, from: content) { _ in }
        }
        #expect(try await world.volumes().isEmpty)
        return
      }
      // An upload that is canceled before it starts must leave no volume that would block the next
      // upload.
      await withThrowingTaskGroup(of: Void.self) { group in
        group.addTask {
          try await world.hypervisor.uploadVolume(volume, in: pool, from: content) { _ in }
        }
        group.cancelAll()
        let error = await #expect(throws: ForgeError.self) { try await group.waitForAll() }
        #expect(error?.category == .interrupted)
      }
      #expect(try await world.volumes().isEmpty)
      let sent = Progress()
      try await world.hypervisor.uploadVolume(volume, in: pool, from: content) {
        sent.last.withLock { [bytes = $0] last in last = bytes }
      }
      #expect(sent.last.withLock(\.self) == content.count)
      #expect(try await world.volumes() == ["big.raw"])
      await expectRefusal(.final) {
        try await world.hypervisor.uploadVolume(volume, in: pool, from: content) { _ in }
      }
      #expect(try await world.volumes() == ["big.raw"])
    }
  }

  @Test(arguments: HypervisorBackEnd.all.filter { !$0.lacks.contains(.uploads) })
  func uploadOfFileWithWrongChecksumLeavesNoVolume(_ backEnd: HypervisorBackEnd) async throws {
    try await backEnd.inWorld { world in
      let scratch = try Scratch()
      let path = scratch.file("image")
      let size = 3_000_000
      try Data(repeating: 7, count: size).write(to: URL(filePath: path))
      let pool = world.pool().name
      let volume = VolumeDefinition(
        name: "big.raw", capacity: ByteCount(bytes: Int64(size)), format: .raw)
      try await world.hypervisor.ensurePool(world.pool())
      await expectRefusal(.afterFix) {
        try await world.hypervisor.uploadVolume(
          volume, in: pool, from: .file(path: path, size: Int64(size), sum: Samples.sum)
        ) { _ in }
      }
      #expect(try await world.volumes().isEmpty)
      // The failed upload must not block the next one.
      try await world.hypervisor.uploadVolume(
        volume, in: pool, from: .file(path: path, size: Int64(size))
      ) { _ in }
      #expect(try await world.volumes() == ["big.raw"])
    }
  }
}
