package import ForgeModel

/// A request that ends one of DC/OS's start-up waits early, and what must be true first.
///
/// DC/OS's programs poll or sleep for up to a minute at each link of the chain from ZooKeeper to
/// Admin Router. Every prompt does only what one of them would do by itself when its time is up.
package struct StartupPrompt: Hashable, Sendable {
  package enum Action: String, Hashable, Sendable {
    /// A request to Exhibitor's `cluster/start`, which starts ZooKeeper as its first poll would
    /// after 30 s (`start_exhibitor.py`). Unlike that poll, it kills nothing first.
    case startZooKeeper = "start_zookeeper"
    /// A start of a unit that has failed and sleeps for its `RestartSec`.
    case wake
    /// A run of `dcos-gen-resolvconf`, which its timer starts once a minute.
    case rewriteResolvConf = "rewrite_resolv_conf"
    /// A restart of Mesos-DNS, which reads the frameworks every 30 s and cannot be told to reload.
    case restartMesosDNS = "restart_mesos_dns"
  }

  /// A fact that the node verifies just before it sends the prompt.
  package enum Condition: Hashable, Sendable {
    case runs(String)
    case listens(port: Int)
    /// A port that accepts connections on at least one master.
    case masterListens(ClusterPort)
    case socketExists(String)
    case clockIsSynchronized
    case zooKeeperIsDown
    case zooKeeperServes
    /// A fixed list of several masters. With a shared backend, Exhibitor restarts ZooKeeper as the
    /// list grows, and with one master it polls every 2 s.
    case ensembleIsStatic
    /// An Exhibitor that may start ZooKeeper, and whose first poll is still some seconds away. That
    /// poll would kill a server that does not listen yet.
    case exhibitorIsLatent
    /// ZooKeeper data on this master, or a ZooKeeper that serves on each of the others. A master
    /// without data must not hurry to form a majority with one whose data may be outdated.
    case hasDataOrPeersServe
    /// Exhibitor's report of this many serving masters, with one leader.
    case exhibitorReports(serving: Int)
    /// An answer for `ready.spartan` from each of dcos-net's three addresses.
    case forwarderAnswers
    case resolvConfBypassesForwarder
    case resolves(String)
    /// A Marathon that the Mesos leader lists, but this master's Mesos-DNS does not.
    case marathonLacksName
    /// A Mesos leader that lists no running task.
    case noTaskRuns
  }

  package var action: Action
  package var unit: String
  /// The conditions, with the cheapest first.
  package var conditions: [Condition]

  /// The most times that the prompt is sent for one start of a node. With two wakes, a unit stays
  /// below systemd's default limit of five starts in ten seconds.
  package var limit: Int { action == .wake || action == .rewriteResolvConf ? 2 : 1 }

  package var summary: String {
    switch action {
    case .startZooKeeper: "asked Exhibitor to start ZooKeeper"
    case .wake: "woke \(unit)"
    case .rewriteResolvConf: "ran \(unit)"
    case .restartMesosDNS: "restarted \(unit) to publish marathon.mesos"
    }
  }
}

extension StartupPrompt {
  /// What a run knows about the cluster that a node cannot verify.
  package struct Situation: Hashable, Sendable {
    package var masters: Int
    /// Whether the run installs every master, so that none has data.
    package var isNewEnsemble: Bool
    /// Whether the run installs or boots every agent, so that no app has been running.
    package var startsAllAgents: Bool

    package init(masters: Int, isNewEnsemble: Bool, startsAllAgents: Bool) {
      self.masters = masters
      self.isNewEnsemble = isNewEnsemble
      self.startsAllAgents = startsAllAgents
    }
  }

  /// Units that are never woken. A start of etcd or CockroachDB may register a member, Exhibitor
  /// may have a shared backend, and the other two are jobs whose work must not be hurried.
  private static let neverWoken = Set(
    ["exhibitor", "etcd", "cockroach", "cockroachdb-config-change", "docker-gc"].map {
      "dcos-\($0).service"
    })

  /// Returns the prompts for a node, roughly in the order in which they become due.
  package static func list(for role: NodeRole, _ version: DCOSVersion, in situation: Situation)
    -> [StartupPrompt]
  {
    guard role != .bootstrap else { return [] }
    let zooKeeper = StartupPrompt(
      action: .startZooKeeper, unit: "dcos-exhibitor.service",
      conditions: [.ensembleIsStatic, .zooKeeperIsDown, .exhibitorIsLatent]
        + (situation.isNewEnsemble ? [] : [.hasDataOrPeersServe]))
    let resolvConf = StartupPrompt(
      action: .rewriteResolvConf, unit: "dcos-gen-resolvconf.service",
      conditions: [
        .resolvConfBypassesForwarder, .runs("dcos-gen-resolvconf.timer"), .runs("dcos-net.service"),
        .forwarderAnswers,
      ])
    let mesosDNS = StartupPrompt(
      action: .restartMesosDNS, unit: "dcos-mesos-dns.service",
      conditions: [
        .runs("dcos-mesos-dns.service"), .runs("dcos-marathon.service"), .marathonLacksName,
        .noTaskRuns,
      ])
    let wakes = DCOSUnit.list(for: role, version)
      .filter { !$0.needs.isEmpty && !neverWoken.contains($0.name) }
      .map { unit in
        var seen = Set<Condition>()
        let conditions = unit.needs.compactMap { proof(of: $0, on: role, version, situation) }
        return StartupPrompt(
          action: .wake, unit: unit.name, conditions: conditions.filter { seen.insert($0).inserted }
        )
      }
      .sorted { ($0.conditions.count, $0.unit) < ($1.conditions.count, $1.unit) }
    guard role == .master else { return [resolvConf] + wakes }
    return [zooKeeper, resolvConf] + wakes + (situation.startsAllAgents ? [mesosDNS] : [])
  }

  /// Returns the condition under which a unit's start gets past one of its needs, or nil if the
  /// conditions of its other needs imply that.
  private static func proof(
    of need: DCOSUnit.Need, on role: NodeRole, _ version: DCOSVersion, _ situation: Situation
  ) -> Condition? {
    switch need {
    case .host(.clock): .clockIsSynchronized
    case .host: .runs("docker.service")
    case .unit("dcos-exhibitor.service"): .zooKeeperServes
    case .unit("dcos-net.service"): .resolves("ready.spartan")
    case .unit("dcos-oauth.service"), .unit("dcos-bouncer.service"): .listens(port: 8101)
    case .unit("dcos-telegraf.service"): .socketExists("/run/dcos/telegraf/dcos_statsd.sock")
    case .unit(let name): .runs(name)
    case .anyMaster: .masterListens(.etcdClient)
    // An agent reads `/cluster-id`, which a master writes before its dcos-net starts.
    case .masters(.exhibitor) where role != .master: .masterListens(.dcosNet)
    case .masters(.exhibitor):
      switch version.masterStart {
      case .allMasters: .exhibitorReports(serving: situation.masters)
      case .majority: .exhibitorReports(serving: situation.masters / 2 + 1)
      case .localServer: nil
      }
    case .masters(.mesosDNS): .resolves("leader.mesos")
    case .masters(.marathon): .resolves("marathon.mesos")
    // Mesos-DNS waits 30 s for a leader by itself.
    case .masters: nil
    }
  }
}
