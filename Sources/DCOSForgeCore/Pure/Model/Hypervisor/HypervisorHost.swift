import FoundationEssentials

/// The machine that a hypervisor runs on, when its URI reaches it over SSH.
package struct HypervisorHost: Hashable, Sendable {
  /// What `ssh` calls it: a name, an address, or an alias of the operator's ssh_config.
  package var name: String
  /// The account; nil for the one that `ssh` chooses.
  package var user: String?
  /// The port; nil for the one that `ssh` chooses.
  package var port: Int?
  /// The operator's private key, `keyfile` in the URI; nil for those that `ssh` tries.
  package var keyPath: String?
  /// The file with the machine's host key, `known_hosts` in the URI; nil for those of `ssh`.
  package var knownHostsPath: String?
  /// libvirt's socket there, `socket` in the URI.
  package var socket = "/run/libvirt/libvirt-sock"

  /// Reads a libvirt URI such as `qemu+ssh://root@hv1:2222/system?keyfile=/root/.ssh/hv`; nil when
  /// it names no machine to reach over SSH.
  package init?(uri: String) {
    guard let parts = URLComponents(string: uri), parts.scheme?.hasSuffix("+ssh") == true,
      let name = parts.host.map(Self.withoutBrackets), !name.isEmpty
    else { return nil }
    self.name = name
    user = parts.user
    port = parts.port
    for item in parts.queryItems ?? [] {
      switch item.name {
      case "keyfile": keyPath = item.value
      case "known_hosts": knownHostsPath = item.value
      case "socket": socket = item.value ?? socket
      default: break
      }
    }
  }

  /// What is wrong with how a libvirt URI reaches another machine; nil when nothing is.
  ///
  /// `trustsNetwork` allows a transport without encryption.
  package static func fault(inURI uri: String, trustsNetwork: Bool = false) -> (
    summary: String, hint: String
  )? {
    let scheme = uri.prefix { $0 != ":" }
    let parts = URLComponents(string: uri)
    let host = withoutBrackets(parts?.host ?? "")
    if parts?.queryItems?.contains(where: { $0.name.lowercased() == "no_verify" }) == true {
      return ("no_verify lets any machine impersonate the host", "remove it")
    }
    switch scheme.split(separator: "+").dropFirst().first {
    case "libssh", "libssh2":
      return (
        "\(scheme) can hang, and accepts unknown host keys automatically",
        "use qemu+ssh://HOST/system"
      )
    case "tcp" where !trustsNetwork && !["localhost", "127.0.0.1", "::1"].contains(host):
      return (
        "\(scheme) is unencrypted: anyone on the network path can read and modify the traffic",
        "use qemu+ssh://HOST/system or qemu+tls://HOST/system, or set trusted_network"
      )
    case "ssh":
      let unknown = (parts?.queryItems ?? []).map(\.name).first { !parameters.contains($0) }
      if host.isEmpty {
        return ("\(scheme) requires a host", "for example qemu+ssh://root@hv1/system")
      }
      if parts?.path != "/system" {
        return (
          "only the system libvirt instance is supported over SSH", "end the URI with /system"
        )
      }
      return unknown.map {
        (
          "\(scheme) does not support the parameter \($0)",
          "keyfile, known_hosts and socket are supported; for anything else use your ssh_config"
        )
      }
    default: return nil
    }
  }

  /// A URI has an IPv6 address in brackets, ssh has not.
  private static func withoutBrackets(_ host: String) -> String {
    String(host.drop { $0 == "[" }.prefix { $0 != "]" })
  }

  private static let parameters: Set<String> = ["keyfile", "known_hosts", "no_tty", "socket"]

  /// The machine as `ssh` takes it, without its port: `root@hv1`.
  package var destination: String { (user.map { $0 + "@" } ?? "") + name }

  /// The options of `ssh` that follow from the URI.
  package var options: [String] {
    (port.map { ["-p", "\($0)"] } ?? [])
      + (keyPath.map { ["-i", $0, "-o", "IdentitiesOnly=yes"] } ?? [])
      + (knownHostsPath.map { ["-o", "UserKnownHostsFile=\"\($0)\""] } ?? [])
  }
}

extension HypervisorSpec {
  /// The machine that the hypervisor runs on; nil for this one, and for transports without SSH.
  package var host: HypervisorHost? { HypervisorHost(uri: uri) }

  /// Whether it is the libvirt of this machine: the URI names no host.
  package var isLocal: Bool {
    uri.hasPrefix("qemu:///") || uri.hasPrefix("qemu+unix:///")
  }

  /// Whether libvirt runs as this user, without privileges.
  package var isSession: Bool { uri == "qemu:///session" }
}

extension ClusterSpec {
  /// The machine that the nodes are reached through; nil when this one reaches them.
  ///
  /// A network that libvirt makes is known on its own host only.
  package var jumpHost: HypervisorHost? {
    network.mode == .bridge ? nil : hypervisors.first?.host
  }
}
