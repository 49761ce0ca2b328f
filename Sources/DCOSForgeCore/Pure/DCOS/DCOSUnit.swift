package import ForgeModel

/// A systemd unit of DC/OS, and what it needs. A node's `dcos.target.wants` decides which units it
/// has. The table comes from the unit files under `packages/` in each release, and from the
/// commands that they run before they start.
package struct DCOSUnit: Hashable, Sendable {
  /// When a unit is expected to run.
  package enum Duty: Hashable, Sendable {
    case always
    /// A unit that is reached only through the socket of the same name, which starts it.
    case onConnection
    /// A unit that runs once, or when its timer fires.
    case onSchedule
  }

  package enum Need: Hashable, Sendable {
    /// A unit of the same node.
    case unit(String)
    /// The clock or Docker of the same node.
    case host(HealthComponent)
    /// A service that the masters provide together.
    case masters(HealthComponent)
    /// A unit that must work on at least one master.
    case anyMaster(String)
  }

  /// The name with its suffix, such as `.service`.
  package var name: String
  package var duty: Duty
  /// What the unit needs in order to start. Without it, the unit fails and systemd tries again.
  package var needs: [Need] = []
  /// What the running unit needs in order to pass its health check.
  package var uses: [Need] = []
  /// Whether the unit checks a need with the shell's `test`, so that a failed start logs no reason.
  package var waitsSilently = false

  package init(_ name: String, _ duty: Duty = .always) {
    self.name = name
    self.duty = duty
  }

  package static func list(for role: NodeRole, _ version: DCOSVersion) -> [DCOSUnit] {
    Table(role: role, version: version).units.sorted { $0.name < $1.name }
  }

  /// Returns the name of the service that a timer or socket starts, or `unit` for any other unit.
  package static func service(of unit: String) -> String {
    for ending in [".timer", ".socket"] where unit.hasSuffix(ending) {
      return unit.dropLast(ending.count) + ".service"
    }
    return unit
  }
}

private struct Table {
  typealias Need = DCOSUnit.Need

  let role: NodeRole
  let version: DCOSVersion

  var units: [DCOSUnit] {
    switch role {
    case .bootstrap: []
    case .master: everyNode + master + identity
    case .agent, .publicAgent: everyNode + agent
    }
  }

  // MARK: commands that run before a start

  /// The needs of a unit that runs DC/OS's `check-time` before it starts.
  private let clock = [Need.host(.clock)]
  /// The needs of a unit that first pings `ready.spartan`, a name that only dcos-net resolves.
  private let names = [Need.unit("dcos-net.service")]
  private let quorum = [Need.masters(.exhibitor)]
  private let leader = [Need.masters(.mesosMaster)]
  /// The needs of a unit that first pings `leader.mesos`.
  private var leaderName: [Need] { names + leader + [.masters(.mesosDNS)] }
  /// The needs of DC/OS's `bootstrap` program: ZooKeeper on a master, and nothing on an agent.
  private var bootstrap: [Need] {
    role == .master ? [.unit("dcos-exhibitor.service")] + quorum : []
  }
  /// The needs of the `bootstrap` program when it reads the cluster's ID from ZooKeeper. An agent
  /// finds ZooKeeper through DNS.
  private var clusterID: [Need] { role == .master ? bootstrap : names + quorum }

  /// The needs of Calico's units: etcd, which they find under a name that dcos-net resolves.
  private var calicoStore: [Need] { names + [.anyMaster("dcos-etcd.service")] }

  // MARK: kinds of unit

  private func service(
    _ name: String, _ duty: DCOSUnit.Duty = .always, needs: [Need] = [], uses: [Need] = [],
    silently: Bool = false
  ) -> DCOSUnit {
    var unit = DCOSUnit("dcos-\(name).service", duty)
    unit.needs = needs
    unit.uses = uses
    unit.waitsSilently = silently
    return unit
  }

  private func socket(_ name: String) -> DCOSUnit { DCOSUnit("dcos-\(name).socket") }

  private func listening(_ name: String, needs: [Need] = []) -> [DCOSUnit] {
    [service(name, .onConnection, needs: needs), socket(name)]
  }

  private func timed(_ name: String, needs: [Need] = []) -> [DCOSUnit] {
    [service(name, .onSchedule, needs: needs), DCOSUnit("dcos-\(name).timer")]
  }

  // MARK: units

  private var everyNode: [DCOSUnit] {
    let side = role == .master ? "master" : "agent"
    let resolvConf = ["service", "timer"].map { Need.unit("dcos-gen-resolvconf.\($0)") }
    // An agent's dcos-net reaches ZooKeeper by the addresses in `master_list`.
    let zooKeeper = role == .master ? bootstrap : version.netReadsClusterID ? quorum : []
    var units = [
      service("net", needs: clock + zooKeeper, uses: resolvConf),
      service("net-watchdog"), service("pkgpanda-api"),
    ]
    units += timed("gen-resolvconf") + timed("checks-poststart") + timed("logrotate-\(side)")
    // A master's dcos-diagnostics must always run, as a request to its TCP port starts nothing.
    let diagnostics = service(
      "diagnostics", role == .master ? .always : .onConnection, needs: bootstrap)
    units += [diagnostics, socket("diagnostics")] + listening("log-\(side)")
    if version.hasTelegraf {
      let pings = version >= DCOSVersion(1, 12, 4) ? names : []
      units += listening("checks-api", needs: pings + (version.hasBouncer ? bootstrap : []))
      let needs = (version.telegrafAwaitsLeader ? leaderName : []) + clusterID
      units += [service("telegraf", needs: needs), socket("telegraf")]
    } else {
      units += [service("metrics-\(side)", needs: clusterID), socket("metrics-\(side)")]
    }
    if version.hasFluentBit { units.append(service("fluent-bit", needs: bootstrap)) }
    if version.hasCalico {
      units += [
        service("calico-bird"), service("calico-confd", needs: calicoStore),
        service("calico-felix", needs: clusterID + calicoStore),
      ]
    }
    return units
  }

  private var master: [DCOSUnit] {
    let login = Need.unit(version.hasBouncer ? "dcos-bouncer.service" : "dcos-oauth.service")
    let scheduling = names + quorum + leader
    var units = [
      service("exhibitor", needs: version.exhibitorChecksTime ? clock : []),
      service("mesos-master", needs: bootstrap + names, uses: quorum + names),
      // Mesos-DNS starts without a leader, but exits after 30 s.
      service("mesos-dns", needs: bootstrap + names + leader, uses: scheduling),
      service("marathon", needs: bootstrap + leaderName, uses: scheduling),
      service("metronome", needs: clock + bootstrap + leaderName, uses: scheduling),
      service("cosmos", needs: bootstrap + leaderName, uses: quorum),
      service(
        "adminrouter",
        needs: (version.hasBouncer ? bootstrap : []) + leaderName + [.masters(.marathon), login],
        silently: !version.hasBouncer),
    ]
    if version.hasSignal { units += timed("signal", needs: bootstrap + leaderName) }
    if version.savesMesosState { units += timed("diagnostics-mesos-state") }
    if version.hasHistory { units.append(service("history", needs: bootstrap + leaderName)) }
    if version.hasCalico { units.append(service("etcd", needs: bootstrap, uses: quorum)) }
    return units
  }

  /// The units that manage logins and, since DC/OS 1.13, their database and the UI update service.
  private var identity: [DCOSUnit] {
    guard version.hasBouncer else { return [service("oauth", needs: bootstrap)] }
    let database = bootstrap + [.unit("dcos-cockroach.service")]
    return [
      service("cockroach", needs: bootstrap), service("bouncer", needs: database),
      service("bouncer-migrate-users", .onSchedule, needs: [.unit("dcos-bouncer.service")] + names),
    ] + timed("cockroachdb-config-change", needs: database)
      + listening("ui-update-service", needs: bootstrap)
  }

  private var agent: [DCOSUnit] {
    let mesos = role == .publicAgent ? "mesos-slave-public" : "mesos-slave"
    let telegraf = version.agentAwaitsTelegraf ? [Need.unit("dcos-telegraf.service")] : []
    var units = [
      service(
        mesos, needs: names + telegraf + [.host(.docker)],
        uses: names + quorum + leader + [.host(.docker)],
        silently: version.agentAwaitsTelegraf),
      service("adminrouter-agent", needs: leaderName), service("rexray"),
    ]
    units += timed("docker-gc", needs: [.host(.docker)])
    if version.hasCalico {
      units += [
        service(
          "calico-libnetwork-plugin", needs: clusterID + calicoStore + leaderName + [.host(.docker)]
        ), socket(mesos),
      ]
    }
    return units
  }
}

extension DCOSVersion {
  fileprivate var exhibitorChecksTime: Bool { self >= DCOSVersion(1, 12, 0) }
  fileprivate var netReadsClusterID: Bool {
    self >= DCOSVersion(1, 12, 2) || (major, minor) == (1, 11) && patch >= 9
  }
  fileprivate var agentAwaitsTelegraf: Bool {
    self >= DCOSVersion(2, 1, 2) || (major, minor) == (1, 13) && patch >= 10
  }
  fileprivate var telegrafAwaitsLeader: Bool {
    switch (major, minor, patch) {
    case (1, 13, 10...), (2, 0, 6...): true
    default: self >= DCOSVersion(2, 1, 1)
    }
  }
}
