package import ForgeModel

/// A port that must be free on a node because a DC/OS component listens on it. The ports come from
/// `gen/build_deploy/bash.py` of each release, and from DC/OS's ports page. The installer's
/// preflight detects only ports whose four hexadecimal digits contain no letter (53, 80, 2181,
/// 9000, 9990), so dcosforge checks every port itself.
package struct RequiredPort: Hashable, Sendable {
  /// A protocol, named as `ss` prints it.
  package enum Transport: String, CaseIterable, Sendable {
    case tcp
    case udp
  }

  package var number: Int
  /// The installer's name for the component that needs the port.
  package var component: String
  package var transports: [Transport]
  /// Whether the installer's preflight lists the port.
  package var isListed: Bool

  init(_ number: Int, _ component: String) {
    self.number = number
    self.component = component
    self.transports = Transport.allCases
    self.isListed = true
  }

  init(unlisted number: Int, _ component: String, _ transport: Transport = .tcp) {
    self.number = number
    self.component = component
    self.transports = [transport]
    self.isListed = false
  }

  package static func list(for role: NodeRole, _ version: DCOSVersion) -> [RequiredPort] {
    let ports =
      switch role {
      case .bootstrap: [RequiredPort]()
      case .master: everyNode(version) + master(version)
      case .agent, .publicAgent: everyNode(version) + agent
      }
    return ports.sorted { $0.number < $1.number }
  }

  private static func everyNode(_ version: DCOSVersion) -> [RequiredPort] {
    var ports = [
      RequiredPort(53, "dcos-net"),
      RequiredPort(61091, version.hasTelegraf ? "telegraf" : "dcos-metrics"),
      RequiredPort(62080, "dcos-net"),
      RequiredPort(62501, "dcos-net"),
    ]
    if !version.hasTelegraf { ports.append(RequiredPort(61420, "dcos-net")) }
    if version.hasFluentBit { ports.append(RequiredPort(62020, "fluent-bit")) }
    if version.hasCalico {
      ports += [
        RequiredPort(179, "calico-bird"), RequiredPort(62091, "calico-felix"),
        RequiredPort(64000, "dcos-net"),
      ]
    } else {
      ports.append(RequiredPort(unlisted: 64000, "dcos-net (VXLAN)", .udp))
    }
    return ports
  }

  private static func master(_ version: DCOSVersion) -> [RequiredPort] {
    var ports = [
      RequiredPort(80, "adminrouter"), RequiredPort(443, "adminrouter"),
      RequiredPort(1050, "dcos-diagnostics"), RequiredPort(2181, "zookeeper"),
      RequiredPort(5050, "mesos-master"), RequiredPort(7070, "cosmos"),
      RequiredPort(8080, "marathon"),
      RequiredPort(8101, version.hasCalico ? "dcos-bouncer" : "dcos-oauth"),
      RequiredPort(8123, "mesos-dns"), RequiredPort(8181, "exhibitor"),
      RequiredPort(9000, "metronome"), RequiredPort(9942, "metronome"),
      RequiredPort(9990, "cosmos"), RequiredPort(36771, "marathon"),
      RequiredPort(41281, "zookeeper"), RequiredPort(46839, "metronome"),
      RequiredPort(61053, "mesos-dns"),
      RequiredPort(unlisted: 2888, "zookeeper (followers)"),
      RequiredPort(unlisted: 3888, "zookeeper (election)"),
      RequiredPort(unlisted: 8443, "marathon (TLS)"),
      RequiredPort(unlisted: 15101, "marathon (libprocess)"),
      RequiredPort(unlisted: 15201, "metronome (libprocess)"),
    ]
    if version.hasHistory { ports.append(RequiredPort(15055, "dcos-history")) }
    if version.hasCalico { ports += [RequiredPort(2379, "etcd"), RequiredPort(2380, "etcd")] }
    if version.hasBouncer { ports.append(RequiredPort(unlisted: 26257, "cockroach")) }
    return ports
  }

  private static let agent = [
    RequiredPort(5051, "mesos-agent"), RequiredPort(61001, "agent-adminrouter"),
    RequiredPort(unlisted: 61003, "rexray"),
  ]
}
