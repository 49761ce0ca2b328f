import Foundation
import Subprocess
import Testing

@testable import ForgeLibvirt
@testable import ForgeLibvirtXML
@testable import ForgeModel
@testable import ForgePorts
@testable import ForgeSupport
@testable import ForgeTestHosts
@testable import ForgeTestHypervisors
@testable import ForgeTestSamples

private let environment = ProcessInfo.processInfo.environment

/// Tests of behavior that only a real libvirtd and QEMU show. Each creates objects under its own
/// names and removes them. `DCOSFORGE_TEST_LIBVIRT_KERNEL` names a kernel on the hypervisor.
@Suite(.serialized, .enabled(if: environment["DCOSFORGE_TEST_LIBVIRT_URI"] != nil))
struct RealLibvirtTests {
  private let backEnd = HypervisorBackEnd.real(environment["DCOSFORGE_TEST_LIBVIRT_URI"] ?? "")

  /// Creates a sparse 200 MB file that starts with "begin" and ends with "end".
  private static func bigFile() throws -> (path: String, size: Int64) {
    let path = FileManager.default.temporaryDirectory.path + "/dcosforge-big-\(UUID())"
    let size: Int64 = 200_000_000
    guard FileManager.default.createFile(atPath: path, contents: Data("begin".utf8)) else {
      throw CocoaError(.fileWriteUnknown)
    }
    let file = try #require(FileHandle(forWritingAtPath: path))
    try file.seek(toOffset: UInt64(size) - 3)
    try file.write(contentsOf: Data("end".utf8))
    try file.close()
    return (path, size)
  }

  private static func volume(_ size: Int64) -> VolumeDefinition {
    VolumeDefinition(name: "big.raw", capacity: ByteCount(bytes: size), format: .raw)
  }

  @Test(.timeLimit(.minutes(5)))
  func largeUploadCompletesWithoutBlockingVolumeListing() async throws {
    let (path, size) = try Self.bigFile()
    defer { try? FileManager.default.removeItem(atPath: path) }
    try await backEnd.inWorld { world in
      try await world.hypervisor.ensurePool(world.pool())
      let words = try await LocalProgram.run(["/usr/bin/sha256sum", path])
      let sum = try #require(SHA256Sum(words.standardOutput.prefix(64)))
      let sent = Progress()
      try await withThrowingTaskGroup(of: Void.self) { group in
        group.addTask {
          try await world.hypervisor.uploadVolume(
            Self.volume(size), in: world.pool().name,
            from: .file(path: path, size: size, sum: sum)
          ) { bytes in sent.last.withLock { $0 = bytes } }
        }
        // During the upload, listing the volumes must work and must omit the unfinished volume.
        var during = 0
        while sent.last.withLock(\.self) < size {
          let volumes = try await world.volumes()
          guard sent.last.withLock(\.self) < size else { break }
          during += 1
          #expect(volumes.isEmpty)
        }
        #expect(during > 0)
        try await group.waitForAll()
      }
      #expect(try await world.volumes() == ["big.raw"])
      let tail = try await Self.read(world, offset: size - 3)
      #expect(tail == Array("end".utf8))
    }
  }

  private static func read(_ world: HypervisorWorld, offset: Int64) async throws -> [UInt8] {
    let libvirt = try #require(world.hypervisor as? LibvirtHypervisor)
    let pool = world.pool().name
    return try await libvirt.perform("read", on: "big.raw") { connection in
      guard let volume = try connection.pool(name: pool)?.volume("big.raw") else { return [] }
      var stream = try connection.stream()
      try stream.download(from: volume, offset: offset)
      let bytes = try stream.receive()
      try stream.finish()
      return bytes
    }
  }

  @Test(.timeLimit(.minutes(5)))
  func canceledUploadLeavesNoVolume() async throws {
    let (path, size) = try Self.bigFile()
    defer { try? FileManager.default.removeItem(atPath: path) }
    try await backEnd.inWorld { world in
      let pool = world.pool().name
      try await world.hypervisor.ensurePool(world.pool())
      let sent = Progress()
      await withThrowingTaskGroup(of: Void.self) { group in
        group.addTask {
          try await world.hypervisor.uploadVolume(
            Self.volume(size), in: pool, from: .file(path: path, size: size)
          ) { bytes in sent.last.withLock { $0 = bytes } }
        }
        while sent.last.withLock(\.self) == 0 { await Task.yield() }
        group.cancelAll()
        let error = await #expect(throws: ForgeError.self) { try await group.waitForAll() }
        #expect(error?.category == .interrupted)
      }
      #expect(sent.last.withLock(\.self) < size)
      let libvirt = try #require(world.hypervisor as? LibvirtHypervisor)
      let left = try await libvirt.perform("list", on: pool) { connection in
        try connection.pool(name: pool)?.volumeNames() ?? []
      }
      #expect(left.isEmpty)
    }
  }

  /// libvirt stops a pool whose refresh fails, and forgets the pool if it is transient.
  @Test(.timeLimit(.minutes(5)))
  func unrelatedPoolWithMissingDirectoryStaysActive() async throws {
    try await backEnd.inWorld { world in
      let other = world.pool("other")
      try await world.hypervisor.ensurePool(other)
      try FileManager.default.removeItem(atPath: other.path)
      try await world.hypervisor.ensurePool(world.pool())
      #expect(try await world.volumes().isEmpty)
      #expect(
        try await world.hypervisor.pools().first { $0.uuid == other.uuid }?.isActive == true)
    }
  }

  @Test(.timeLimit(.minutes(5)))
  func poolWithMissingDirectoryIsInactiveAndCanBeRecreated() async throws {
    try await backEnd.inWorld { world in
      let pool = world.pool()
      try await world.hypervisor.ensurePool(pool)
      try FileManager.default.removeItem(atPath: pool.path)
      #expect(try await world.hypervisor.poolContents(uuid: pool.uuid) == nil)
      #expect(
        try await world.hypervisor.pools().first { $0.uuid == pool.uuid }?.isActive == false)
      try await world.hypervisor.startPool(uuid: pool.uuid)
      #expect(try await world.hypervisor.poolContents(uuid: pool.uuid)?.volumes == [])
      try FileManager.default.removeItem(atPath: pool.path)
      #expect(try await world.hypervisor.poolContents(uuid: pool.uuid) == nil)
      // A directory that cannot be read must not be treated as empty.
      try FileManager.default.createSymbolicLink(atPath: pool.path, withDestinationPath: pool.path)
      await expectError(.hypervisor, "symbolic links") {
        try await world.hypervisor.removePool(uuid: pool.uuid) { _ in true }
      }
      #expect(try await world.hypervisor.pools().contains { $0.uuid == pool.uuid })
      try FileManager.default.removeItem(atPath: pool.path)
      // A regular file at the pool's path contains no volumes, and dcosforge must not delete it.
      try Data("x".utf8).write(to: URL(filePath: pool.path))
      try await world.hypervisor.removePool(uuid: pool.uuid) { _ in true }
      #expect(try await !world.hypervisor.pools().contains { $0.uuid == pool.uuid })
      #expect(try String(contentsOfFile: pool.path, encoding: .utf8) == "x")
      try FileManager.default.removeItem(atPath: pool.path)
      try await world.hypervisor.ensurePool(pool)
      #expect(try await world.hypervisor.poolContents(uuid: pool.uuid)?.volumes == [])
    }
  }

  /// A killed run left behind the pool that it had opened to inspect an existing directory. The
  /// next run must not take that pool as proof that the directory is the cluster's.
  @Test(.timeLimit(.minutes(5)), arguments: [true, false])
  func existingPoolDirectoryIsNeverDeletedAndIsRefusedIfNotEmpty(isUsed: Bool) async throws {
    try await backEnd.inWorld { world in
      var pool = world.pool()
      pool.path += "-of-others"
      let files = FileManager.default
      try files.createDirectory(
        atPath: pool.path, withIntermediateDirectories: true,
        attributes: [.posixPermissions: 0o700])
      defer { try? files.removeItem(atPath: pool.path) }
      if isUsed { try Data("x".utf8).write(to: URL(filePath: pool.path + "/debian-12.qcow2")) }
      let libvirt = try #require(world.hypervisor as? LibvirtHypervisor)
      let xml = PoolXML.render(pool)
      try await libvirt.perform("look", on: pool.name) { _ = try $0.openPool(xml) }
      #expect(try await world.hypervisor.poolContents(uuid: pool.uuid) == nil)
      #expect(
        try await world.hypervisor.pools().first { $0.uuid == pool.uuid }?.isActive == false)
      if isUsed {
        for _ in 1...2 {
          await expectRefusal { try await world.hypervisor.ensurePool(pool) }
          #expect(try await !world.hypervisor.pools().contains { $0.uuid == pool.uuid })
        }
        let mode = try files.attributesOfItem(atPath: pool.path)[.posixPermissions] as? Int
        #expect(mode == 0o700)
        #expect(try files.contentsOfDirectory(atPath: pool.path) == ["debian-12.qcow2"])
      } else {
        try await world.hypervisor.ensurePool(pool)
        try await world.hypervisor.createVolume(HypervisorWorld.seed, in: pool.name)
        try await world.hypervisor.removePool(uuid: pool.uuid) { _ in true }
        #expect(try files.contentsOfDirectory(atPath: pool.path).isEmpty)
      }
    }
  }

  @Test(
    .enabled(if: environment["DCOSFORGE_TEST_LIBVIRT_KERNEL"] != nil), .timeLimit(.minutes(5)))
  func consoleTailReturnsBootMessagesOfRealGuest() async throws {
    try await backEnd.inWorld { world in
      try await world.createDomainPrerequisites()
      var domain = world.domain()
      domain.size.memory = .mebibytes(256)
      domain.directBoot = .init(
        kernel: environment["DCOSFORGE_TEST_LIBVIRT_KERNEL"] ?? "", initrd: nil,
        arguments: "console=ttyS0 no_timer_check panic=-1")
      try await world.hypervisor.defineDomain(domain)
      try await world.hypervisor.startDomain(uuid: domain.uuid)
      var console = ""
      while !console.contains("Kernel panic") {  // The guest has no root file system.
        console = await world.hypervisor.consoleTail(uuid: domain.uuid, lines: 1000)
        try await Task.sleep(for: .milliseconds(500))
      }
      #expect(console.contains("Linux version"))
      #expect(
        await world.hypervisor.consoleTail(uuid: domain.uuid, lines: 2)
          .split(separator: "\n").count == 2)
      try await world.hypervisor.destroyDomain(uuid: domain.uuid)
      try await world.hypervisor.undefineDomain(uuid: domain.uuid)
      #expect(try await world.volumes() == ["disk.qcow2", "seed.iso"])
    }
  }

  @Test func conflictingNetworkIsReportedAsFailureToStartNotAsFailureToDefine() async throws {
    try await backEnd.inWorld { world in
      try await world.hypervisor.ensureNetwork(world.network())
      var twin = world.network()
      twin.name = twin.name + "-twin"
      twin.uuid = world.uuid("twin")
      let error = await #expect(throws: ForgeError.self) {
        try await world.hypervisor.ensureNetwork(twin)
      }
      try await world.hypervisor.removeNetwork(uuid: twin.uuid)
      #expect(error?.summary == "cannot start the network")
    }
  }

  /// A Python script that forwards connections from one Unix socket to another.
  private static let proxy = """
    import os, socket, sys, threading
    listen, target = sys.argv[1:3]
    server = socket.socket(socket.AF_UNIX)
    server.bind(listen)
    server.listen()
    def pump(a, b):
        while data := a.recv(65536):
            b.sendall(data)
        b.shutdown(socket.SHUT_WR)
    print("ready", flush=True)
    while True:
        client, _ = server.accept()
        remote = socket.socket(socket.AF_UNIX)
        remote.connect(target)
        for pair in ((client, remote), (remote, client)):
            threading.Thread(target=pump, args=pair, daemon=True).start()
    """

  @Test(.timeLimit(.minutes(2)))
  func callReconnectsAfterBrokenConnectionAndFailsIfDaemonStaysDown() async throws {
    let uri = try #require(environment["DCOSFORGE_TEST_LIBVIRT_URI"])
    guard let target = uri.split(separator: "socket=").dropFirst().first else {
      Issue.record("the URI names no socket to put a proxy before")
      return
    }
    let directory = FileManager.default.temporaryDirectory.path + "/dcf-\(UUID())"
    try FileManager.default.createDirectory(atPath: directory, withIntermediateDirectories: true)
    defer { try? FileManager.default.removeItem(atPath: directory) }
    let hypervisor = LibvirtHypervisor(
      uri: "qemu+unix:///system?socket=\(directory)/sock", connections: 1)
    for _ in 1...2 {
      _ = try await Subprocess.run(
        .name("python3"), arguments: ["-c", Self.proxy, "\(directory)/sock", String(target)],
        input: .none, output: .sequence, error: .discarded
      ) { execution in
        for try await _ in execution.standardOutput { break }
        _ = try await hypervisor.domains()
        try execution.send(signal: .kill)
      }
      try FileManager.default.removeItem(atPath: directory + "/sock")
    }
    let error = await #expect(throws: ForgeError.self) { try await hypervisor.domains() }
    #expect(error?.disposition == .retry)
  }

  /// libvirtd must run on the same machine as the tests.
  @Test func hostFactsMatchKernelsCPUAndMemoryFigures() async throws {
    try await backEnd.inWorld { world in
      let host = try await world.hypervisor.host()
      #expect(host.processors == ProcessInfo.processInfo.processorCount)
      let text = try String(contentsOfFile: "/proc/meminfo", encoding: .utf8)
      let line = try #require(text.split(separator: "\n").first { $0.hasPrefix("MemAvailable:") })
      let available = try #require(Int64(line.split(separator: " ")[1])) * 1024
      #expect(abs(host.freeMemory.bytes - available) < available / 4)
      let cpu = try String(contentsOfFile: "/proc/cpuinfo", encoding: .utf8)
      let virtualises = cpu.contains(" vmx") || cpu.contains(" svm")
      #expect(!host.offersKVM || virtualises)
    }
  }
}
