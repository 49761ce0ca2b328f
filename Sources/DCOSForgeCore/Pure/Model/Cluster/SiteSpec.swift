/// What a site adds to its nodes: a proxy, CA certificates, and scripts.
package struct SiteSpec: Hashable, Sendable {
  package var proxy: ProxySpec?
  /// Absolute paths of PEM files.
  package var certificates: [String] = []
  /// In the order in which they run.
  package var scripts: [ScriptSpec] = []

  package init() {}
}

/// An HTTP proxy for yum, Docker and the operator's scripts.
package struct ProxySpec: Hashable, Sendable {
  /// It may hold a user and a password.
  package var url: String
  /// Hosts and domains that are reached directly.
  package var exceptions: [String]

  package init(url: String, exceptions: [String] = []) {
    self.url = url
    self.exceptions = exceptions
  }
}

/// A script of the operator that nodes run as root.
package struct ScriptSpec: Hashable, Sendable {
  /// When it runs.
  package enum Phase: String, CaseIterable, Sendable {
    case beforePrerequisites = "before_prerequisites"
    case afterInstall = "after_install"
  }

  /// An absolute path on this machine.
  package var file: String
  package var phase: Phase
  /// The roles of the nodes that run it; empty for all.
  package var roles: [NodeRole]

  package init(file: String, phase: Phase, roles: [NodeRole] = []) {
    self.file = file
    self.phase = phase
    self.roles = roles
  }

  /// The last part of its path.
  package var name: String { String(file.split(separator: "/").last ?? "") }

  /// Whether nodes of a role run it in a phase.
  package func runs(_ phase: Phase, on role: NodeRole) -> Bool {
    self.phase == phase && (roles.isEmpty || roles.contains(role))
  }
}

extension ClusterSpec {
  /// The proxy as nodes use it: never for the cluster itself.
  ///
  /// curl before 7.86 knows no ranges, so the bootstrap node's address is listed too.
  package var nodeProxy: ProxySpec? {
    guard var proxy = site.proxy else { return nil }
    // curl takes the wildcard only by itself.
    if proxy.exceptions.contains(where: { $0.split(separator: ",").contains("*") }) {
      return ProxySpec(url: proxy.url, exceptions: ["*"])
    }
    proxy.exceptions += [
      "localhost", "127.0.0.1", ".mesos", ".thisdcos.directory", ".\(domain)", "\(network.cidr)",
    ]
    if let bootstrap { proxy.exceptions.append("\(bootstrap.address)") }
    return proxy
  }
}
