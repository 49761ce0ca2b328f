package import ForgeModel

/// A systemd unit that DC/OS puts on a node.
///
/// Which units must run is up to the node's `dcos.target.wants`; this table says what they are for.
/// Source: the `build` and unit files under `packages/` of each release.
package struct DCOSUnit: Hashable, Sendable {
  /// When the unit counts as well.
  package enum Duty: Hashable, Sendable {
    /// It runs all the time: a service with `Restart=always`, a timer, a socket.
    case always
    /// It runs all the time, unless a setting switches it off.
    case conditional
    /// It runs when its timer says so, or once; a failed run is a warning.
    case onDemand
  }

  /// The name with its suffix.
  package var name: String
  /// When it counts as well.
  package var duty: Duty

  package init(_ name: String, _ duty: Duty = .always) {
    self.name = name
    self.duty = duty
  }

  /// The units of a node of the role under `dcos.target`, by name; none for the bootstrap node.
  package static func list(for role: NodeRole, _ version: DCOSVersion) -> [DCOSUnit] {
    let units =
      switch role {
      case .bootstrap: [DCOSUnit]()
      case .master: everyNode(version) + master(version)
      case .agent, .publicAgent: everyNode(version) + agent(role, version)
      }
    return units.sorted { $0.name < $1.name }
  }

  /// The duties of each role's units in all supported releases, by name.
  private static let duties = Dictionary(
    uniqueKeysWithValues: NodeRole.allCases.map { role in
      let units = DCOSVersion.newest.flatMap { list(for: role, $0) }
      return (role, Dictionary(units.map { ($0.name, $0.duty) }) { first, _ in first })
    })

  /// The unit of that name on a node of the role; one that the table lacks need not be running.
  package static func named(_ name: String, on role: NodeRole) -> DCOSUnit {
    DCOSUnit(name, duties[role]?[name] ?? .onDemand)
  }

  /// A service that runs all the time.
  private static func daemon(_ name: String) -> [DCOSUnit] { [DCOSUnit("\(name).service")] }
  /// A service that runs all the time, and the socket of the same name.
  private static func listening(_ name: String) -> [DCOSUnit] {
    daemon(name) + [DCOSUnit("\(name).socket")]
  }
  /// A service that the timer of the same name starts.
  private static func timed(_ name: String) -> [DCOSUnit] {
    [DCOSUnit("\(name).service", .onDemand), DCOSUnit("\(name).timer")]
  }
  /// A service that a setting can switch off.
  private static func optional(_ name: String) -> [DCOSUnit] {
    [DCOSUnit("\(name).service", .conditional)]
  }

  private static func everyNode(_ version: DCOSVersion) -> [DCOSUnit] {
    var units =
      daemon("dcos-net") + daemon("dcos-net-watchdog") + daemon("dcos-pkgpanda-api")
      + timed("dcos-gen-resolvconf")
      + timed("dcos-checks-poststart")
      + listening("dcos-diagnostics")
    if version.hasTelegraf {
      units += listening("dcos-checks-api") + listening("dcos-telegraf")
    }
    if version.hasFluentBit { units += daemon("dcos-fluent-bit") }
    if version.hasCalico {
      for part in ["bird", "confd", "felix"] { units += optional("dcos-calico-\(part)") }
    }
    return units
  }

  private static func master(_ version: DCOSVersion) -> [DCOSUnit] {
    var units =
      ["exhibitor", "mesos-master", "mesos-dns", "marathon", "metronome", "cosmos", "adminrouter"]
      .flatMap { daemon("dcos-\($0)") }
    units +=
      listening("dcos-log-master") + timed("dcos-logrotate-master")
    if version.hasSignal { units += timed("dcos-signal") }
    if version.savesMesosState { units += timed("dcos-diagnostics-mesos-state") }
    if !version.hasTelegraf { units += listening("dcos-metrics-master") }
    if version.hasBouncer {
      units +=
        daemon("dcos-bouncer") + daemon("dcos-cockroach")
        + [DCOSUnit("dcos-bouncer-migrate-users.service", .onDemand)]
        + timed("dcos-cockroachdb-config-change")
        + listening("dcos-ui-update-service")
    } else {
      units += daemon("dcos-oauth")
    }
    if version.hasHistory { units += daemon("dcos-history") }
    if version.hasCalico { units += daemon("dcos-etcd") }
    return units
  }

  private static func agent(_ role: NodeRole, _ version: DCOSVersion) -> [DCOSUnit] {
    let mesos = role == .publicAgent ? "dcos-mesos-slave-public" : "dcos-mesos-slave"
    var units =
      daemon(mesos) + daemon("dcos-adminrouter-agent") + daemon("dcos-rexray")
      + timed("dcos-docker-gc") + listening("dcos-log-agent")
      + timed("dcos-logrotate-agent")
    if !version.hasTelegraf { units += listening("dcos-metrics-agent") }
    if version.hasCalico {
      units += optional("dcos-calico-libnetwork-plugin") + [DCOSUnit("\(mesos).socket")]
    }
    return units
  }
}
