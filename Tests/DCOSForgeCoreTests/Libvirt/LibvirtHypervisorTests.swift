import Foundation
import Testing

@testable import ForgeEngine
@testable import ForgeLibvirt
@testable import ForgeModel
@testable import ForgePlanning
@testable import ForgePorts
@testable import ForgeSupport
@testable import ForgeTestBasics
@testable import ForgeTestHosts
@testable import ForgeTestHypervisors
@testable import ForgeTestPlans
@testable import ForgeTestSamples
@testable import ForgeTestSimulated
@testable import ForgeWorkflows
@testable import ForgeWorld

/// Tests of the libvirt back end beyond ``HypervisorContractTests``.
@Suite(.limited(.io)) struct LibvirtHypervisorTests {
  private func definition(_ world: HypervisorWorld) async throws -> DomainDefinition {
    try await world.createDomainPrerequisites()
    try await world.hypervisor.defineDomain(world.domain())
    return world.domain()
  }

  @Test func missingLibvirtSocketIsAnErrorThatTheOperatorMustFix() async throws {
    let hypervisor = LibvirtHypervisor(uri: "qemu+unix:///system?socket=/nonexistent/libvirt-sock")
    let error = await #expect(throws: ForgeError.self) { try await hypervisor.domains() }
    #expect(error?.category == .hypervisor && error?.disposition == .afterFix)
    #expect(error?.observed.contains("/nonexistent/libvirt-sock") == true)
  }

  @Test(arguments: ["", "nonsense://", "qemu+tcp://[::bad", "test:///nonexistent.xml", "\u{0}"])
  func invalidURIThrowsHypervisorError(_ uri: String) async throws {
    let hypervisor = LibvirtHypervisor(uri: uri)
    let error = await #expect(throws: ForgeError.self) { try await hypervisor.networks() }
    #expect(error?.category == .hypervisor)
  }

  /// Without dcosforge's timeout, `virConnectOpen` would wait forever.
  @Test func connectingToUnresponsiveLibvirtTimesOut() throws {
    let silent = try Listener()
    defer { silent.close() }
    do throws(LibvirtError) {
      _ = try ConnectHandle(uri: "qemu+tcp://127.0.0.1:\(silent.port)/system", limit: 1)
      Issue.record("it connected")
    } catch {
      #expect(error.message.contains("no response for 1 s"))
    }
  }

  @Test func hypervisorCallWaitsWhileLeaseRenewalIsLate() async throws {
    let hypervisor = try TestWorld.hypervisor()
    let clock = SystemClock()
    let opening = clock.now.advanced(by: .seconds(1))
    let fence = LeaseFence(on: clock) {
      clock.now < opening ? Moment(sinceStart: .zero) : opening.advanced(by: .seconds(3600))
    }
    _ = try await LeaseFence.$all.withValue([fence]) { try await hypervisor.domains() }
    #expect(clock.now >= opening)
  }

  @Test func startDomainResumesAPausedDomain() async throws {
    let hypervisor = try TestWorld.hypervisor()
    let world = HypervisorWorld(hypervisor: hypervisor, tag: "t", octet: 1) {}
    let domain = try await definition(world)
    try await hypervisor.startDomain(uuid: domain.uuid)
    try await hypervisor.call("virDomainSuspend", on: domain.uuid)
    #expect(try await world.record(domain.uuid)?.state == .paused)
    try await hypervisor.startDomain(uuid: domain.uuid)
    #expect(try await world.record(domain.uuid)?.state == .running)
  }

  @Test func volumeFromAKilledUploadIsNotListedAndCanBeCreatedAgain() async throws {
    let hypervisor = try TestWorld.hypervisor()
    let world = HypervisorWorld(hypervisor: hypervisor, tag: "t", octet: 1) {}
    let pool = world.pool().name
    try await hypervisor.ensurePool(world.pool())
    try await hypervisor.createVolume(HypervisorWorld.seed, in: pool)
    // A process that is killed during an upload leaves this empty `.partial` volume behind, which
    // flags the upload as incomplete.
    try await hypervisor.perform("plant", on: "a companion") { connection in
      _ = try connection.pool(name: pool)?.createVolume(
        """
        <volume><name>seed.iso.partial</name><capacity>0</capacity></volume>
        """)
    }
    let contents = try await hypervisor.poolContents(uuid: world.pool().uuid)
    #expect(contents?.volumes == [] && contents?.partialVolumes == ["seed.iso"])
    try await hypervisor.createVolume(HypervisorWorld.seed, in: pool)
    #expect(try await world.volumes() == ["seed.iso"])
    // A process that is killed before it creates the volume leaves only the empty `.partial` volume
    // that flags it as incomplete.
    try await hypervisor.deleteVolume("seed.iso", in: pool)
    try await hypervisor.perform("plant", on: "a companion") { connection in
      _ = try connection.pool(name: pool)?.createVolume(
        """
        <volume><name>seed.iso.partial</name><capacity>0</capacity></volume>
        """)
    }
    try await hypervisor.createVolume(HypervisorWorld.seed, in: pool)
    #expect(try await world.volumes() == ["seed.iso"])
  }

  /// An empty `NAME.partial` volume flags a disk as incomplete. dcosforge 0.3.0 and earlier left
  /// that flag behind when they failed to create a disk.
  @Test func failingToCreateAnExistingDiskClearsItsLeftoverIncompleteFlag() async throws {
    let hypervisor = try TestWorld.hypervisor()
    let world = HypervisorWorld(hypervisor: hypervisor, tag: "t", octet: 1) {}
    let pool = world.pool().name
    try await hypervisor.ensurePool(world.pool())
    let disk = VolumeDefinition(name: "a1-1.qcow2", capacity: .gibibytes(1), format: .qcow2)
    try await hypervisor.createVolume(disk, in: pool)
    let companion = VolumeDefinition(
      name: "a1-1.qcow2.partial", capacity: ByteCount(bytes: 0), format: .raw)
    try await hypervisor.createVolume(companion, in: pool)
    await expectError(.hypervisor, "the volume already exists") {
      try await hypervisor.createVolume(disk, in: pool)
    }
    let contents = try await hypervisor.poolContents(uuid: world.pool().uuid)
    #expect(contents?.volumes == [disk.name])
    #expect(contents?.partialVolumes == [])
  }

  @Test func destroyCleansInactivePoolAtAnOldPathAndKeepsUnmanagedVolumes() async throws {
    let hypervisor = try TestWorld.hypervisor()
    let spec = Samples.wanted().spec
    var pool = ClusterIdentity(spec).pool(on: HypervisorSpec())
    pool.path += "-of-before"
    try await hypervisor.ensurePool(pool)
    let name = pool.name
    // The pool gets one unmanaged file and the leftovers of a killed upload.
    let partialVolumes = ClusterIdentity(spec).volumes(of: Samples.name("lxb001"), generation: 1)
      .seed
    let planted = ["report.partial", partialVolumes, "\(partialVolumes).partial"]
    try await hypervisor.perform("plant", on: "volumes") { connection in
      guard let pool = try connection.pool(name: name) else {
        Issue.record("the pool \(name) is missing")
        return
      }
      for volume in planted {
        _ = try pool.createVolume(
          "<volume><name>\(volume)</name><capacity>0</capacity></volume>")
      }
      try pool.stop()
    }
    var context = SimulatedCluster(seed: 1).context()
    context.hypervisors = Hypervisors(hypervisor)
    let destroyAll = Destroy(spec, context: context)
    let error = await #expect(throws: ForgeError.self) { try await destroyAll.run() }
    #expect(error?.category == .refused && error?.observed == "report")
    let destroy = Destroy(spec, context: context, keepingImage: true)
    #expect(try await destroy.inventory() == ["1 volume of pool \(name)"])
    try await destroy.run()
    let left = try await hypervisor.perform("list", on: name) { connection in
      try connection.pool(name: name)?.volumeNames()
    }
    #expect(left == ["report.partial"])
  }

  /// Schema validation catches unknown elements, which libvirt's parser ignores.
  @Test func defineDomainRejectsXMLThatViolatesTheSchema() async throws {
    let hypervisor = try TestWorld.hypervisor()
    let error = await #expect(throws: ForgeError.self) {
      try await hypervisor.perform("define the domain", on: "domain x") { connection in
        _ = try connection.defineDomain(
          """
          <domain type='test'><name>x</name><memory>65536</memory><os><type>hvm</type></os>
          <on_crush>destroy</on_crush></domain>
          """)
      }
    }
    #expect(error?.disposition == .final)
    #expect(error?.observed.contains("on_crush") == true)
  }

  @Test(arguments: [true, false])
  func everyVariantOfDomainXMLPassesSchemaValidation(_ usesKVM: Bool) async throws {
    let hypervisor = try TestWorld.hypervisor()
    let world = HypervisorWorld(hypervisor: hypervisor, tag: "t", octet: 1) {}
    try await world.createDomainPrerequisites()
    var domain = world.domain()
    domain.usesKVM = usesKVM
    for attachment in [domain.attachment, .bridge("br0")] {
      for boot in [nil, DomainDefinition.DirectBoot(kernel: "/k", initrd: nil, arguments: "")] {
        for console in [nil, "console.log"] {
          domain.attachment = attachment
          domain.directBoot = boot
          domain.consoleVolume = console
          try await hypervisor.defineDomain(domain)
        }
      }
    }
    #expect(try await hypervisor.domains().contains { $0.uuid == domain.uuid })
  }

  @Test func slowLibvirtCallsRunConcurrently() async throws {
    let hypervisor = LibvirtHypervisor(uri: "test:///default", connections: 4)
    let active = ConcurrencyCounter()
    try await withThrowingTaskGroup(of: Void.self) { group in
      for _ in 1...4 {
        group.addTask {
          try await hypervisor.perform("sleep", on: "it") { _ in
            active.begin()
            // The call blocks until a second call runs at the same time, for at most 60 seconds.
            for _ in 0..<1200 where active.most < 2 { Thread.sleep(forTimeInterval: 0.05) }
            active.end()
          }
        }
      }
      try await group.waitForAll()
    }
    #expect(active.most > 1)
  }

  /// Returns the domains listed while another call hangs, or nil if listing fails.
  private func domainsDuringHungCall(callLimit seconds: Int) async -> [DomainRecord]? {
    let hypervisor = LibvirtHypervisor(uri: "test:///default", callLimit: .seconds(seconds))
    let end = DispatchSemaphore(value: 0)
    defer { end.signal() }
    let error = await #expect(throws: ForgeError.self) {
      try await hypervisor.perform("hang", on: "pool") { _ in end.wait() }
    }
    #expect(error?.observed == "test:///default did not respond within \(seconds)s")
    return try? await hypervisor.domains()
  }

  @Test(.timeLimit(.minutes(5))) func hungCallTimesOutWithoutBlockingLaterCalls() async throws {
    let domains = try await withGrowingTimeout(from: 2) { (seconds: Int) async -> [DomainRecord]? in
      await domainsDuringHungCall(callLimit: seconds)
    } until: {
      $0 != nil
    }
    let domain = domains?.first { $0.name == "test" }
    #expect(domain?.state == .running && domain?.unmanagedDomainMemory == .gibibytes(8))
  }
}

private final class ConcurrencyCounter: Sendable {
  private let counts = Locked((now: 0, most: 0))

  func begin() { counts.withLock { $0 = ($0.now + 1, max($0.most, $0.now + 1)) } }
  func end() { counts.withLock { $0.now -= 1 } }
  var most: Int { counts.withLock(\.most) }
}
