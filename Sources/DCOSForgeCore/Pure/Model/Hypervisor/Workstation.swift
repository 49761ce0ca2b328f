/// The properties of the machine running dcosforge that could make a run fail.
package struct Workstation: Hashable, Sendable {
  package struct Route: Hashable, Sendable {
    package var interface: String
    package var network: IPv4Network
  }

  package struct Interface: Hashable, Sendable {
    /// Whether the interface is administratively up, as a bridge without VMs or carrier can be.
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
    /// Another program that listens on the DNS port over TCP on all IPv4 addresses.
    case dnsPortTaken
    /// Another socket that is bound to the DNS or DHCP port on all addresses. Its socket options
    /// cannot be read, and may still allow dnsmasq to bind.
    case dnsPortBound, dhcpPortBound
    case ufwEnabled
    /// The firewall backend that libvirt's network.conf selects.
    case usesIptables, usesNftables
    /// Without a setting, libvirt would choose iptables if it started now.
    case defaultsToIptables
  }

  package enum Program: String, CaseIterable, Sendable {
    case curl, ssh, tar, xorriso

    /// Returns what the cluster needs the program for, or nil if it does not need it.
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
  /// The routes of the main table.
  package var routes: [Route]
  package var policyRoutes: [PolicyRoute] = []
  /// Whether the kernel's clock is synchronized, if the kernel reports it.
  package var isClockSynchronised: Bool?
  package var clockError = ""
  /// The expected path of the KVM device, or nil to skip its check.
  package var kvmDevice: String?
  /// The interfaces by name, or none if they were not read.
  package var interfaces: [String: Interface] = [:]
  package var hostDefects: Set<HostDefect> = []
  /// The rules of iptables and nftables, or nil if neither could be queried.
  package var firewall: Firewall?
  /// The error of an unusable temporary directory, without which no seed image can be built.
  package var temporaryDirectoryFault: ForgeError?
  /// The reason why a new pool could not be created in its directory, by hypervisor name.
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
