/// The properties of the machine running dcosforge that could make a run fail.
package struct Workstation: Hashable, Sendable {
  package struct Route: Hashable, Sendable {
    package var interface: String
    package var network: IPv4Network

    package init(interface: String, network: IPv4Network) {
      self.interface = interface
      self.network = network
    }
  }

  package struct Interface: Hashable, Sendable {
    /// This is true if the interface is administratively up, which a bridge without VMs can be
    /// although it has no carrier.
    package var isUp: Bool
    package var addresses: [IPv4Address]

    package init(isUp: Bool, addresses: [IPv4Address] = []) {
      self.isUp = isUp
      self.addresses = addresses
    }
  }

  /// A problem on the workstation that can keep its local libvirt daemon from working.
  package enum HostDefect: Sendable {
    case noQEMUImg, noDnsmasq, noIptables, noNft, noTun, noVirtlogd
    /// Another program listens on the DNS port over TCP on all IPv4 addresses.
    case dnsPortTaken
    /// Another socket is bound to the port on all addresses. Its socket options cannot be read, and
    /// may still allow dnsmasq to bind.
    case dnsPortBound, dhcpPortBound
    case ufwEnabled
    /// libvirt's network.conf selects this firewall backend.
    case usesIptables, usesNftables
  }

  package enum Program: String, CaseIterable, Sendable {
    case curl, ssh, tar, xorriso

    /// Returns what this cluster needs the workstation program for, or nil if it does not need the
    /// program.
    package func purpose(in spec: ClusterSpec) -> String? {
      switch self {
      case .curl:
        let sources = [spec.image.source, spec.dcos.installer, spec.dcos.nginxArchive]
        return sources.contains { $0?.isRemote == true || $0?.fallbackURL != nil }
          ? "downloads the image or installer" : nil
      case .ssh:
        if spec.imported != nil { return "connects to the nodes" }
        return spec.hypervisors.contains { $0.host != nil }
          ? "connects to the hypervisor host" : nil
      case .tar: return "archives the evidence of a failed run"
      case .xorriso:
        return spec.nodes.contains { $0.existing == nil } ? "creates the nodes' seed images" : nil
      }
    }
  }

  package var missingPrograms: Set<Program>
  package var routes: [Route]
  /// This tells whether the kernel's clock is synchronized, and is nil if the kernel does not
  /// report it.
  package var isClockSynchronised: Bool?
  /// This explains why the workstation's clock synchronization status could not be read.
  package var clockError = ""
  /// This is the expected path of the KVM device, or nil if the device should not be checked.
  package var kvmDevice: String?
  /// The interfaces are keyed by name, and the dictionary is empty if they were not read.
  package var interfaces: [String: Interface] = [:]
  package var hostDefects: Set<HostDefect> = []
  /// The rules of iptables and nftables, or nil if neither could be queried.
  package var firewall: Firewall?
  /// This error is set if the temporary directory is unusable, so that no seed image can be built.
  package var temporaryDirectoryFault: ForgeError?
  /// This maps a hypervisor's name to the reason why a new pool could not be created in its
  /// intended directory.
  package var poolObstacles: [String: String] = [:]

  package init(
    missingPrograms: Set<Program> = [], routes: [Route] = [], isClockSynchronised: Bool? = nil
  ) {
    self.missingPrograms = missingPrograms
    self.routes = routes
    self.isClockSynchronised = isClockSynchronised
  }

  /// Parses `/proc/net/route`. Its columns are interface, destination, gateway, flags, three
  /// counters and mask. Addresses are hexadecimal dumps of values in network byte order.
  package static func routes(in table: String) -> [Route] {
    table.split(separator: "\n").dropFirst().compactMap { line in
      let words = line.split(whereSeparator: \.isWhitespace)
      guard words.count > 7, let destination = UInt32(words[1], radix: 16),
        let mask = UInt32(words[7], radix: 16),
        let network = IPv4Network(
          address: IPv4Address(rawValue: UInt32(bigEndian: destination)),
          prefixLength: mask.nonzeroBitCount)
      else { return nil }
      return Route(interface: String(words[0]), network: network)
    }
  }
}
