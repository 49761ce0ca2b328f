package import ForgeModel

/// Describes a systemd unit that DC/OS installs on a node.
///
/// The node's `dcos.target.wants` decides which units must run, and the table in this type only
/// classifies them. The sources are the `build` and unit files under `packages/` in each DC/OS
/// release.
package struct DCOSUnit: Hashable, Sendable {
  /// Specifies when a unit is expected to be running.
  package enum Duty: Hashable, Sendable {
    /// The unit must always be active, like a service with `Restart=always`, a timer or a socket.
    case always
    /// The unit must always be active, unless a DC/OS setting disables it.
    case conditional
    /// The unit runs once or when its timer fires.
    ///
    /// A failed run is only a warning.
    case onDemand
  }

  /// The name includes the suffix, such as `.service`.
  package var name: String
  package var duty: Duty

  package init(_ name: String, _ duty: Duty = .always) {
    self.name = name
    self.duty = duty
  }

  /// Returns the units under `dcos.target` for a role, sorted by name.
  ///
  /// The bootstrap node has none.
  package static func list(for role: NodeRole, _ version: DCOSVersion) -> [DCOSUnit] {
    let units =
      switch role {
      case .bootstrap: [DCOSUnit]()
      case .master: everyNode(version) + master(version)
      case .agent, .publicAgent: everyNode(version) + agent(role, version)
      }
    return units.sorted { $0.name < $1.name }
  }

  /// Maps each role and unit name to the unit's ``Duty``, across all supported DC/OS versions.
  private static let duties = Dictionary(
    uniqueKeysWithValues: NodeRole.allCases.map { role in
      let units = DCOSVersion.newest.flatMap { list(for: role, $0) }
      return (role, Dictionary(units.map { ($0.name, $0.duty) }) { first, _ in first })
    })

  /// Returns the unit with this name for a role.
  ///
  /// An unknown unit is classified as on demand, so it need not be running.
  package static func named(_ name: String, on role: NodeRole) -> DCOSUnit {
    DCOSUnit(name, duties[role]?[name] ?? .onDemand)
  }

  private static func daemon(_ name: String) -> [DCOSUnit] { [DCOSUnit("\(name).service")] }
  /// Returns an always-running service and the socket of the same name.
  private static func listening(_ name: String) -> [DCOSUnit] {
    daemon(name) + [DCOSUnit("\(name).socket")]
  }
  /// Returns an on-demand service and the timer that starts it.
  private static func timed(_ name: String) -> [DCOSUnit] {
    [DCOSUnit("\(name).service", .onDemand), DCOSUnit("\(name).timer")]
  }
  /// Returns a service that a DC/OS setting can disable.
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
