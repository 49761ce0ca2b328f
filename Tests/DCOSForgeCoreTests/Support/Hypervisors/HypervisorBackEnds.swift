import Foundation
import Testing

@testable import ForgeLibvirt
@testable import ForgeModel
@testable import ForgePorts
@testable import ForgeSupport
@testable import ForgeWorld

/// The last value passed to a progress callback.
final class Progress: Sendable {
  let last = Locked<Int64>(0)
}

extension HypervisorBackEnd {
  /// A back end that gives each test its own instance of libvirt's test driver.
  static let testDriver = HypervisorBackEnd(
    testDescription: "test driver", lacks: [.uploads, .consoles]
  ) { body in
    let hypervisor = try TestWorld.hypervisor()
    let world = HypervisorWorld(hypervisor: hypervisor, tag: "t", octet: 1) {
      try await hypervisor.defineForeign(tag: "t", octet: 2)
    }
    try await body(world)
    try await world.removeAll()
    #expect(try await hypervisor.domains().isEmpty)
  }

  static let simulated = HypervisorBackEnd(testDescription: "simulation") { body in
    _ = try Simulation.run(seed: 1) { cluster in
      try await body(
        HypervisorWorld(hypervisor: cluster.hypervisor, tag: "s", octet: 1) {
          cluster.addForeign(tag: "s")
        })
    }
  }

  /// Returns a back end for a real libvirtd. A test touches only names that start with its tag.
  static func real(_ uri: String) -> HypervisorBackEnd {
    HypervisorBackEnd(testDescription: uri) { body in
      let number = next.withLock { number in
        number += 1
        return number
      }
      let hypervisor = LibvirtHypervisor(uri: uri)
      let tag = "dcftest\(getpid())-\(number)x"  // No tag is a prefix of another.
      let world = HypervisorWorld(
        hypervisor: hypervisor, tag: tag, octet: number * 2,
        directory: ProcessInfo.processInfo.environment["DCOSFORGE_TEST_LIBVIRT_FOLDER"]
          ?? "/var/lib/libvirt/images"
      ) { try await hypervisor.defineForeign(tag: tag, octet: number * 2 + 1) }
      do {
        try await body(world)
      } catch {
        try? await world.removeAll()
        throw error
      }
      try await world.removeAll()
    }
  }

  private static let next = Locked(0)
}

extension SimulatedCluster {
  /// Adds a network, a pool and a domain that have no dcosforge metadata.
  func addForeign(tag: String) {
    let world = HypervisorWorld(hypervisor: hypervisor, tag: "other", octet: 2) {}
    change { simulated in
      var network = world.network()
      var pool = world.pool()
      network.name = "\(tag)-foreign"
      pool.name = "\(tag)-foreign"
      simulated.networks[network.uuid] = .init(definition: network, isActive: true)
      simulated.pools[pool.uuid] = .init(definition: pool, isActive: false, volumes: [:])
      let uuid = world.uuid("vm")
      simulated.domains[uuid] = .init(
        record: DomainRecord(name: "\(tag)-foreign", uuid: uuid, state: .shutoff, metadata: nil))
    }
  }
}

extension LibvirtHypervisor {
  /// Defines a network, a pool and a domain as another tool would, without dcosforge metadata.
  func defineForeign(tag: String, octet: Int) async throws {
    try await perform("define", on: "foreign objects") { connection in
      let network = try connection.defineNetwork(
        """
        <network><name>\(tag)-foreign</name><bridge name='dcft\(octet)'/>
        <ip address='10.213.\(octet).1' netmask='255.255.255.0'>
        <dhcp><range start='10.213.\(octet).2' end='10.213.\(octet).9'/>
        <host mac='52:54:00:00:00:01' ip='10.213.\(octet).3'/></dhcp></ip></network>
        """)
      try network.start()
      // The pool's directory does not exist, so a faulty test cannot delete any files.
      _ = try connection.definePool(
        """
        <pool type='dir'><name>\(tag)-foreign</name>
        <target><path>/tmp/\(tag)-foreign</path></target></pool>
        """)
      _ = try connection.defineDomain(
        """
        <domain type='test'><name>\(tag)-foreign</name><memory>65536</memory>
        <metadata><other:thing xmlns:other='urn:other' cluster='contract' node='n10'/></metadata>
        <os><type arch='x86_64'>hvm</type></os></domain>
        """.replacingOccurrences(
          of: "'test'", with: self.uri.hasPrefix("test") ? "'test'" : "'qemu'"))
    }
  }
}
