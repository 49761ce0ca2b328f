package import ForgeModel
internal import FoundationEssentials
internal import Glibc

/// Facts about the local host that libvirt does not report.
extension Workstation {
  static func currentInterfaces() -> [String: Interface] {
    var list: UnsafeMutablePointer<ifaddrs>?
    guard unsafe getifaddrs(&list) == 0 else { return [:] }
    defer { unsafe freeifaddrs(list) }
    var interfaces: [String: Interface] = [:]
    var next = unsafe list
    while let entry = unsafe next?.pointee {
      unsafe next = entry.ifa_next
      // An address may have a label, such as `br0:1`.
      let label = unsafe String(cString: entry.ifa_name)
      let name = String(label.prefix { $0 != ":" })
      let flags = unsafe entry.ifa_flags
      var interface = interfaces[name] ?? Interface(isUp: flags & UInt32(IFF_UP) != 0)
      if let address = unsafe entry.ifa_addr, unsafe address.pointee.sa_family == AF_INET {
        let number = unsafe UnsafeRawPointer(address).load(as: sockaddr_in.self).sin_addr.s_addr
        interface.addresses.append(IPv4Address(rawValue: UInt32(bigEndian: number)))
      }
      interfaces[name] = interface
    }
    return interfaces
  }

  package static func packageManager(below root: String = "") -> PackageManager {
    func exists(_ path: String) -> Bool { FileManager.default.fileExists(atPath: root + path) }
    let release = (try? String(contentsOfFile: root + "/etc/os-release", encoding: .utf8)) ?? ""
    let names = release.split(separator: "\n").filter {
      $0.hasPrefix("ID=") || $0.hasPrefix("ID_LIKE=")
    }
    .flatMap { $0.split { !$0.isLetter } }
    if names.contains("suse") { return .zypper }
    if names.contains("arch") { return .pacman }
    guard names.contains("fedora") || names.contains("rhel") else { return .apt }
    return exists("/usr/bin/yum") && !exists("/usr/bin/dnf") ? .yum : .dnf
  }

  /// Returns the defects that would break a local libvirt daemon.
  static func hostDefects(below root: String = "") -> Set<HostDefect> {
    func text(_ path: String) -> String? {
      try? String(contentsOfFile: root + path, encoding: .utf8)
    }
    func status(_ path: String) -> stat {
      var facts = stat()
      _ = unsafe stat(root + path, &facts)
      return facts
    }
    // Search systemd's PATH, which the daemon uses. A Debian user's PATH lacks the sbin
    // directories.
    let search =
      "/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin:"
      + (ProcessInfo.processInfo.environment["PATH"] ?? "")
    func lacks(_ program: String) -> Bool {
      !search.split(separator: ":").map { status("\($0)/\(program)").st_mode }.contains {
        $0 & S_IFMT == S_IFREG && $0 & 0o111 != 0
      }
    }
    func listens(_ table: String, _ port: Int) -> Bool {
      wildcardPorts(in: text("/proc/net/\(table)") ?? "").contains(port)
    }
    // This is usually nil for users other than root, who cannot read qemu.conf.
    let logsToFiles = text("/etc/libvirt/qemu.conf")?.contains(/(?m)^\s*stdio_handler\s*=\s*.file/)
    let network = text("/etc/libvirt/network.conf") ?? ""
    let backend = network.firstMatch(of: /(?m)^\s*firewall_backend\s*=\s*.(\w+)/)?.1
    // The default differs by distribution. libvirt takes the first installed backend of a list that
    // its build also writes into a comment (network.conf.in, virNetworkLoadDriverConfig).
    let fallback = network.firstMatch(of: /(?m)^#\s+\[([a-z, ]+)\]/)?.1.split { !$0.isLetter }
      .first { !lacks($0 == "nftables" ? "nft" : String($0)) }
    let found: [HostDefect: Bool] = [
      .noQEMUImg: lacks("qemu-img"), .noDnsmasq: lacks("dnsmasq"),
      .noIptables: lacks("iptables"), .noNft: lacks("nft"),
      .noTun: status("/dev/net/tun").st_rdev != tunDevice,
      .noVirtlogd: logsToFiles == false && status("/run/libvirt/virtlogd-sock").st_mode == 0,
      .ufwEnabled: text("/etc/ufw/ufw.conf")?.contains(/(?m)^ENABLED=yes/) == true,
      .usesIptables: backend == "iptables", .usesNftables: backend == "nftables",
      .defaultsToIptables: fallback == "iptables", .dnsPortTaken: listens("tcp", 53),
      .dnsPortBound: ["udp", "tcp6", "udp6"].contains { listens($0, 53) },
      .dhcpPortBound: listens("udp", 67),
    ]
    return Set(found.filter(\.value).keys)
  }

  /// The device number of `/dev/net/tun`: major 10, minor 200.
  private static let tunDevice: dev_t = 0x0AC8

  /// Returns the ports that are bound to the wildcard address in a table such as `/proc/net/tcp`.
  private static func wildcardPorts(in table: String) -> [Int] {
    table.split(separator: "\n").compactMap { line in
      let local = line.split(separator: " ", maxSplits: 2).dropFirst().first?.split(separator: ":")
      guard let local, local.count == 2, local[0].allSatisfy({ $0 == "0" }) else { return nil }
      return Int(local[1], radix: 16)
    }
  }
}
