/// The machine on which dcosforge runs, as far as it can stand in the way of a run.
package struct Workstation: Hashable, Sendable {
  /// A way into an IPv4 network.
  package struct Route: Hashable, Sendable {
    /// The network interface that it leads through.
    package var interface: String
    package var network: IPv4Network

    package init(interface: String, network: IPv4Network) {
      self.interface = interface
      self.network = network
    }
  }

  /// A network interface.
  package struct Interface: Hashable, Sendable {
    /// Whether it is enabled; a bridge without VMs may be up and have no carrier.
    package var isUp: Bool
    package var addresses: [IPv4Address]

    package init(isUp: Bool, addresses: [IPv4Address] = []) {
      self.isUp = isUp
      self.addresses = addresses
    }
  }

  /// What may stop a libvirt daemon on this machine.
  package enum HostDefect: Sendable {
    case noQEMUImg, noDnsmasq, noIptables, noNft, noTun, noVirtlogd
    /// A TCP listener on all IPv4 addresses.
    case dnsPortTaken
    /// A socket on all addresses whose options, which cannot be seen, may leave room for dnsmasq.
    case dnsPortBound, dhcpPortBound
  }

  /// A program that dcosforge calls.
  package enum Program: String, CaseIterable, Sendable {
    case curl, ssh, tar, xorriso

    /// The Debian package that has it.
    package var debianPackage: String { self == .ssh ? "openssh-client" : rawValue }

    /// What a run on the cluster calls it for; nil when none does.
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

  /// The programs that are not there.
  package var missingPrograms: Set<Program>
  /// The kernel's IPv4 routes.
  package var routes: [Route]
  /// Whether something keeps the kernel's clock in time; nil when the kernel does not say.
  package var isClockSynchronised: Bool?
  /// Why that is not known.
  package var clockError = ""
  /// Whether dcosforge runs as root.
  package var isRoot = true
  /// Where the KVM device would be; nil if it is not to be looked at.
  package var kvmDevice: String?
  /// By name; empty if they were not read.
  package var interfaces: [String: Interface] = [:]
  package var hostDefects: Set<HostDefect> = []
  /// What iptables and nftables list; nil if neither could be asked.
  package var natRules: String?
  /// Why no seed image could be built.
  package var temporaryDirectoryFault: ForgeError?
  /// By hypervisor: why a new pool could not be created in the directory that it would get.
  package var poolObstacles: [String: String] = [:]

  package init(
    missingPrograms: Set<Program> = [], routes: [Route] = [], isClockSynchronised: Bool? = nil
  ) {
    self.missingPrograms = missingPrograms
    self.routes = routes
    self.isClockSynchronised = isClockSynchronised
  }

  /// The routes of `/proc/net/route`: interface, destination, gateway, flags, three counts and the
  /// mask, the numbers hexadecimal and as they lie in memory.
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
