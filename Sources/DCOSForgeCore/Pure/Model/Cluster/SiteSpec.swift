/// The site-specific additions to every node: a proxy, CA certificates, and scripts.
package struct SiteSpec: Hashable, Sendable {
  package var proxy: ProxySpec?
  /// The absolute paths of the PEM files with the site's CA certificates.
  package var certificates: [String] = []
  /// The scripts, in the order in which they run.
  package var scripts: [ScriptSpec] = []

  package init() {}
}

/// An HTTP proxy for yum, Docker, DC/OS's services and the operator's scripts.
package struct ProxySpec: Hashable, Sendable {
  /// The URL, which may contain a user name and a password.
  package var url: String
  package var exceptions: [String]

  package init(url: String, exceptions: [String] = []) {
    self.url = url
    self.exceptions = exceptions
  }

  /// The URL without its user name and password.
  package var publicURL: String {
    guard let scheme = url.firstRange(of: "://"), let at = url.lastIndex(of: "@"),
      scheme.upperBound <= at
    else { return url }
    return String(url[..<scheme.upperBound] + url[at...].dropFirst())
  }
}

/// A script that the operator supplies and that nodes run as root.
package struct ScriptSpec: Hashable, Sendable {
  package enum Phase: String, CaseIterable, Sendable {
    case beforePrerequisites = "before_prerequisites"
    case afterInstall = "after_install"
  }

  /// The script's absolute path on the workstation.
  package var file: String
  package var phase: Phase
  /// The roles that run the script. If the list is empty, all do.
  package var roles: [NodeRole]

  package init(file: String, phase: Phase, roles: [NodeRole] = []) {
    self.file = file
    self.phase = phase
    self.roles = roles
  }

  package var name: String { String(file.split(separator: "/").last ?? "") }

  package func runs(_ phase: Phase, on role: NodeRole) -> Bool {
    self.phase == phase && (roles.isEmpty || roles.contains(role))
  }
}

extension ClusterSpec {
  /// The site's proxy, with exceptions for traffic within the cluster. The bootstrap node is listed
  /// separately, because curl before 7.86 does not understand CIDR ranges.
  package var nodeProxy: ProxySpec? {
    guard var proxy = site.proxy else { return nil }
    // curl accepts `*` in `no_proxy` only if it is the sole entry.
    if proxy.exceptions.contains(where: { $0.split(separator: ",").contains("*") }) {
      return ProxySpec(url: proxy.url, exceptions: ["*"])
    }
    proxy.exceptions += [
      "localhost", "127.0.0.1", ".mesos", ".thisdcos.directory", ".\(domain)", "\(network.cidr)",
    ]
    if let bootstrap { proxy.exceptions.append("\(bootstrap.address)") }
    return proxy
  }

  /// The proxy for DC/OS's parameters, or nil if they cannot express it: Cosmos speaks only to an
  /// HTTP proxy, and DC/OS adds entries to `no_proxy`. Agents are not listed by address, because
  /// adding one would then change the configuration of all nodes.
  package var dcosProxy: ProxySpec? {
    guard var proxy = nodeProxy, proxy.url.hasPrefix("http"), proxy.exceptions != ["*"] else {
      return nil
    }
    proxy.exceptions += nodes(.master).map(\.address.description)
    return proxy
  }
}
