import FoundationEssentials

/// A remote hypervisor host that is reached over SSH, as given by a libvirt URI.
package struct HypervisorHost: Hashable, Sendable {
  /// A host name, an address, or an ssh_config alias.
  package var name: String
  /// The user, or nil to let `ssh` choose.
  package var user: String?
  /// The port, or nil to let `ssh` choose.
  package var port: Int?
  /// The URI's `keyfile` parameter, or nil for the default keys of `ssh`.
  package var keyPath: String?
  /// The URI's `known_hosts` parameter, or nil for the default files of `ssh`.
  package var knownHostsPath: String?
  /// The path of libvirt's socket on the host, which the URI's `socket` parameter overrides.
  package var socket = "/run/libvirt/libvirt-sock"

  /// Parses an SSH URI such as `qemu+ssh://root@hv1:2222/system?keyfile=/root/.ssh/hv`.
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

  /// Returns why a URI's transport is unsafe or unsupported. `trustsNetwork` waives encryption.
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

  /// Removes the brackets that a URI puts around an IPv6 address, because `ssh` expects none.
  private static func withoutBrackets(_ host: String) -> String {
    String(host.drop { $0 == "[" }.prefix { $0 != "]" })
  }

  private static let parameters: Set<String> = ["keyfile", "known_hosts", "no_tty", "socket"]

  package var destination: String { (user.map { $0 + "@" } ?? "") + name }

  package var login: [String] {
    options + (destination.hasPrefix("-") ? ["--"] : []) + [destination]
  }

  package var options: [String] {
    (port.map { ["-p", "\($0)"] } ?? [])
      + (keyPath.map { ["-i", $0, "-o", "IdentitiesOnly=yes"] } ?? [])
      + (knownHostsPath.map { ["-o", "UserKnownHostsFile=\"\($0)\""] } ?? [])
  }
}

extension HypervisorSpec {
  package var host: HypervisorHost? { HypervisorHost(uri: uri) }

  package var isLocal: Bool {
    uri.hasPrefix("qemu:///") || uri.hasPrefix("qemu+unix:///")
  }

  /// Whether libvirt runs unprivileged, as the current user.
  package var isSession: Bool { uri == "qemu:///session" }
}

extension ClusterSpec {
  package func uri(of hypervisor: String?) -> String {
    hypervisors.first { $0.name == hypervisor }?.uri ?? ""
  }
  /// The host through which SSH reaches the nodes, or nil if it reaches them directly. A network
  /// that libvirt creates is reachable only from its own hypervisor.
  package var jumpHost: HypervisorHost? {
    network.mode == .bridge ? nil : hypervisors.first?.host
  }
}
