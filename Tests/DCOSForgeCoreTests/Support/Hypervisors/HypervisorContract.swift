import Foundation
import Testing

@testable import ForgeModel
@testable import ForgePlanning
@testable import ForgePorts
@testable import ForgeTestSamples

/// An implementation of ``Hypervisor`` that the contract tests run against.
struct HypervisorBackEnd: Sendable, CustomTestStringConvertible {
  /// A feature that a back end may lack, in which case the contract tests expect an error.
  enum MissingFeature: Sendable {
    case uploads
    /// Reading a volume's size from the image in it.
    case imageSizes
    case consoles
  }

  var testDescription: String
  var lacks: Set<MissingFeature> = []
  /// A closure that sets up a fresh world, runs a body in it and cleans up.
  var inWorld:
    @Sendable (@escaping @Sendable (HypervisorWorld) async throws -> Void) async throws -> Void

  static let all: [HypervisorBackEnd] =
    [.testDriver, .simulated]
    + (ProcessInfo.processInfo.environment["DCOSFORGE_TEST_LIBVIRT_URI"].map { [.real($0)] } ?? [])
}

/// A hypervisor for one test, with names and addresses that no other test uses.
struct HypervisorWorld: Sendable {
  var hypervisor: any Hypervisor
  /// The unique prefix of the names of the test's networks, pools and domains.
  var tag: String
  /// The third octet of the test's network, `10.213.OCTET.0/24`.
  var octet: Int
  /// The directory in which pools are created.
  var directory = "/var/lib/libvirt/images"
  /// A closure that creates a network, pool and domain `TAG-foreign` without dcosforge metadata.
  var addForeign: @Sendable () async throws -> Void

  // MARK: definitions

  /// Returns a deterministic UUID for the libvirt object `name`, which no other test uses.
  func uuid(_ name: String) -> String { ClusterIdentity.uuid("contract", tag, name) }

  var gateway: IPv4Address { Samples.address("10.213.\(octet).1") }

  func host(_ number: Int) -> NetworkDefinition.Host {
    let address = Samples.address("10.213.\(octet).\(number)")
    return NetworkDefinition.Host(
      name: Samples.name("n\(number)"), mac: MACAddress(for: address), address: address)
  }

  func network(_ name: String = "net", hosts: [Int] = [10, 11]) -> NetworkDefinition {
    NetworkDefinition(
      name: "\(tag)-\(name)", uuid: uuid(name), mode: .isolated,
      cidr: Samples.must(IPv4Network("10.213.\(octet).0/24")), gateway: gateway,
      domain: "contract.internal", hosts: hosts.map(host))
  }

  func pool(_ name: String = "pool") -> PoolDefinition {
    PoolDefinition(name: "\(tag)-\(name)", uuid: uuid(name), path: "\(directory)/\(tag)-\(name)")
  }

  func metadata(_ cluster: String = "contract", generation: Int = 1) -> VMMetadata {
    VMMetadata(
      cluster: cluster, node: Samples.name("n10"), role: .agent,
      address: Samples.address("10.1.1.13"), generation: generation, parts: [.memory: "1 GiB"])
  }

  func domain(_ name: String = "vm", metadata: VMMetadata? = nil) -> DomainDefinition {
    DomainDefinition(
      name: "\(tag)-\(name)", uuid: uuid(name), metadata: metadata ?? self.metadata(),
      size: MachineSize(memory: .mebibytes(64), vcpus: 1, disk: .mebibytes(8)), usesKVM: false,
      pool: pool().name, diskVolume: "disk.qcow2", seedVolume: "seed.iso",
      attachment: .network(network().name), mac: host(10).mac, consoleVolume: "\(name).log")
  }

  static let disk = VolumeDefinition(
    name: "disk.qcow2", capacity: .mebibytes(8), format: .qcow2)
  static let seed = VolumeDefinition(name: "seed.iso", capacity: .mebibytes(1), format: .raw)

  // MARK: helpers

  func createDomainPrerequisites() async throws {
    try await hypervisor.ensureNetwork(network())
    try await hypervisor.ensurePool(pool())
    try await hypervisor.createVolume(Self.disk, in: pool().name)
    try await hypervisor.createVolume(Self.seed, in: pool().name)
  }

  func volumes() async throws -> [String] {
    try await hypervisor.poolContents(uuid: pool().uuid)?.volumes ?? []
  }

  func record(_ uuid: String) async throws -> DomainRecord? {
    try await hypervisor.domains().first { $0.uuid == uuid }
  }

  /// Describes the `TAG-foreign` objects, so that a test can detect changes to them. The domain is
  /// listed only if it has no dcosforge metadata.
  func foreign() async throws -> [String] {
    let name = "\(tag)-foreign"
    let domains = try await hypervisor.domains().filter { $0.name == name && $0.metadata == nil }
    var networks = try await hypervisor.networks().filter { $0.name == name }
    // `localBridge` is ignored because the host's routes change with the networks of other tests.
    for index in networks.indices { networks[index].localBridge = nil }
    let pools = try await hypervisor.pools().filter { $0.name == name }
    return domains.map { "\($0)" } + networks.map { "\($0)" }
      + pools.map { "\($0.name) \($0.uuid) \($0.isActive)" }
  }

  /// Removes the test's lease, and every domain, pool and network whose name starts with `tag`.
  func removeAll() async throws {
    if let lease = try await hypervisor.lease(of: tag) {
      try await hypervisor.removeLease(uuid: lease.uuid)
    }
    for domain in try await hypervisor.domains() where domain.name.hasPrefix(tag) {
      try await hypervisor.destroyDomain(uuid: domain.uuid)
      try await hypervisor.undefineDomain(uuid: domain.uuid)
    }
    for pool in try await hypervisor.pools() where pool.name.hasPrefix(tag) {
      try await hypervisor.removePool(uuid: pool.uuid) { _ in true }
    }
    for network in try await hypervisor.networks() where network.name.hasPrefix(tag) {
      try await hypervisor.removeNetwork(uuid: network.uuid)
    }
  }
}

/// Expects `body` to throw a hypervisor error that is not marked as retryable.
func expectRefusal(
  _ disposition: ForgeError.Disposition? = nil,
  sourceLocation: SourceLocation = #_sourceLocation,
  _ body: () async throws -> Void
) async {
  let error = await #expect(throws: ForgeError.self, sourceLocation: sourceLocation) {
    try await body()
  }
  #expect(error?.category == .hypervisor, sourceLocation: sourceLocation)
  #expect(error?.disposition != .retry, sourceLocation: sourceLocation)
  #expect(error?.description.isEmpty == false, sourceLocation: sourceLocation)
  if let disposition {
    #expect(error?.disposition == disposition, sourceLocation: sourceLocation)
  }
}
