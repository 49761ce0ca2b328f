package import ForgeDCOS
package import ForgeModel
import ForgeNodeProtocol

/// The rules for taking masters down without costing any replicated store its quorum.
package struct QuorumGuard: Sendable {
  /// A master's status in the ZooKeeper ensemble.
  package enum Standing: Hashable, Sendable {
    /// A master on which DC/OS setup never finished, so that it has no data to lose.
    case neverInstalled
    /// A present or former member that is not verified to be serving, with the reason.
    case unproved(String)
    /// A follower in an ensemble with exactly one leader.
    case follows
    case leads

    package var isServing: Bool { self == .follows || self == .leads }
  }

  /// The masters, in the order of the cluster file.
  package let masters: [(name: NodeName, standing: Standing)]
  /// Whether the masters form an ensemble, or may have formed one in the past.
  private let isEnsemble: Bool
  /// The state of each master's replicas. A master without an entry is judged only by ZooKeeper.
  private let replicas: [NodeName: Replicas]
  /// The masters that count as not serving only because of Mesos, while their ZooKeeper serves.
  private var lackingOnlyMesos: Set<NodeName> = []

  package init(
    _ masters: [NodeSpec], _ standings: [NodeName: Standing], isEnsemble: Bool = true,
    replicas: [NodeName: Replicas] = [:]
  ) {
    self.masters = masters.map { ($0.name, standings[$0.name] ?? .unproved("was not queried")) }
    self.isEnsemble = isEnsemble
    self.replicas = replicas
  }

  /// Creates a guard for a rolling change. A master serves only if `components` are healthy.
  package init(
    _ masters: [NodeSpec], health: ClusterHealth,
    requiring components: [HealthComponent] = HealthComponent.quorum
  ) {
    var standings: [NodeName: Standing] = [:]
    for node in health.nodes {
      standings[node.node] =
        node.problem(in: components).map(Standing.unproved)
        ?? (node.leadsZooKeeper ? .leads : .follows)
    }
    self.init(masters, standings, replicas: health.replicas)
    lackingOnlyMesos = Set(
      health.nodes.filter {
        $0.problem(in: [.mesosMaster]) != nil && $0.problem(in: [.exhibitor]) == nil
          && $0.replicas?.problems[.zooKeeper] == nil
      }.map(\.node))
  }

  /// Returns whether any master sees a serving ZooKeeper, or a failed probe leaves that unknown.
  package static func mayBeServing(_ round: QuorumRound) -> Bool {
    if round.scriptFailure != nil { return true }
    return round.readings.values.contains { reading in
      guard case .success(let report) = reading else { return false }
      return report.servers.values.contains { $0.mode != nil }
    }
  }

  /// Determines each master's standing from one polling round. A master is serving if every
  /// reporting master sees it serve, and they all see a single leader. The reports of masters that
  /// are to be wiped do not count, unless that is all of them, so that a broken master cannot block
  /// its own replacement.
  package static func standings(
    _ masters: [NodeSpec], wiping going: [NodeName], _ round: QuorumRound
  ) -> [NodeName: Standing] {
    var readings: [QuorumReport] = []
    var standings: [NodeName: Standing] = [:]
    let ignoredObservers = masters.allSatisfy { going.contains($0.name) } ? [] : Set(going)
    for master in masters {
      switch round.readings[master.name] {
      case .success(let reading):
        if !ignoredObservers.contains(master.name) { readings.append(reading) }
      case .failure(let error): standings[master.name] = .unproved(error.summaryWithCause)
      case nil: standings[master.name] = .unproved("was not queried")
      }
    }
    func modes(of master: NodeSpec) -> [ZooKeeperResponse.Mode?] {
      readings.map { $0.servers[master.address]?.mode }
    }
    let leaders = masters.filter { master in
      modes(of: master).contains { $0 == .leader || $0 == .standalone }
    }
    for master in masters where standings[master.name] == nil {
      let seen = modes(of: master)
      if seen.isEmpty {
        standings[master.name] = .unproved("no other master could be queried")
      } else if seen.contains(nil) {
        standings[master.name] = .unproved("is not serving")
      } else if leaders.count != 1 {
        standings[master.name] = .unproved("no single leader")
      } else {
        standings[master.name] = master.name == leaders[0].name ? .leads : .follows
      }
    }
    return standings
  }

  /// Returns a refusal unless every replicated store survives the wipe, or no ensemble exists.
  package func refusal(wiping nodes: [NodeName], of spec: ClusterSpec) -> ForgeError? {
    let nodes = Set(nodes)
    // A master whose setup never finished contributes nothing to a quorum, so it is not counted.
    let going = masters.filter {
      nodes.contains($0.name) && $0.standing != .neverInstalled
    }
    let isWhole = spec.nodes.allSatisfy { nodes.contains($0.name) }
    guard !going.isEmpty, !isWhole, isEnsemble else { return nil }
    if masters.allSatisfy({ nodes.contains($0.name) }) {
      return refused(
        "this would destroy the ZooKeeper ensemble while other nodes still depend on it", spec,
        seen: masters.count == 1
          ? "\(going[0].name) is the only master: all cluster state would be lost"
          : "all \(masters.count) masters are selected, but not all other nodes",
        next: [
          .run("repair --auto", to: "keep the data"),
          .run("wipe --all", to: "start over", erasing: "the entire cluster"),
        ])
    }
    if going.count > 1 {
      return refused(
        "this would take down \(going.count) masters at once", spec,
        seen: "each master must rejoin and be verified before the next is wiped",
        next: [
          .external(
            .changeArguments, "wipe them in this order", command: Self.order(going),
            erasing: "all of their disks")
        ])
    }
    let master = going[0].name
    let stores = ReplicatedStore.allCases.filter { $0 != .mesosLog || !awaitsLogCopy(master) }
    let selected = masters.map(\.name).filter(nodes.contains)
    return majorityRefusal(without: selected, in: stores, spec)
      ?? secondMasterRefusal(master, spec) ?? rejoinRefusal(master, spec)
      ?? replicationRefusal(master, spec)
  }

  /// Returns the refusal to stop the masters, or nil if a majority keeps serving without them.
  package func refusal(stopping nodes: [NodeName], of spec: ClusterSpec) -> ForgeError? {
    // Skip a replicated store in which none of the masters to be stopped is voting, because
    // stopping them cannot affect its quorum.
    let stores = ReplicatedStore.allCases.filter { store in
      store == .zooKeeper || nodes.contains { replicas[$0]?.problems[store] == nil }
    }
    return majorityRefusal(without: nodes, in: stores, spec)
  }

  package func refusal(restarting master: NodeName, of spec: ClusterSpec) -> ForgeError? {
    majorityRefusal(without: [master], in: ReplicatedStore.allCases, spec)
      ?? secondMasterRefusal(master, spec) ?? rejoinRefusal(master, spec)
  }

  package func singlePointOfFailure(of spec: ClusterSpec) -> String? {
    guard masters.count > 1 else { return "there is only one master" }
    let refusals = masters.compactMap { name, _ in
      majorityRefusal(without: [name], in: ReplicatedStore.allCases, spec).map { (name, $0) }
    }
    guard let (name, refusal) = refusals.first else {
      // While CockroachDB is under-replicated, losing a master can destroy the database even though
      // a majority remains.
      return masters.lazy.compactMap { replicas[$0.name]?.underReplication }.first.map {
        "CockroachDB is not verified as fully replicated (\($0))"
      }
    }
    let others = refusals.dropFirst().map(\.0)
    let reasons = refusal.observed.split(separator: "\n").dropFirst().prefix(2)
    return
      "losing \(name)\(refusal.summary.trimmingPrefix("this")) (\(reasons.joined(separator: "; ")))"
      + (others.isEmpty ? "" : "; likewise for \(others.nodeSet)")
  }

  /// Returns the problem that blocks upgrading the master. All others must be serving, even if this
  /// one is not. CockroachDB and etcd count only if the initializer's `requiring` covers them,
  /// because the upgrade may be introducing them.
  package func blocker(upgrading master: NodeName) -> String? {
    problems(in: [.zooKeeper, .mesosLog]) { $0 != master }.first ?? blockedPaths.first
  }

  /// One line for each pair of masters in which one cannot reach the other's replicated stores.
  package var blockedPaths: [String] {
    blockedPaths(among: masters.map(\.name), in: ReplicatedStore.allCases)
  }

  private func problems(
    in stores: [ReplicatedStore] = ReplicatedStore.allCases, on isChosen: (NodeName) -> Bool
  ) -> [String] {
    masters.filter { isChosen($0.name) }.compactMap { name, standing in
      let problem: String? =
        switch standing {
        case .unproved(let why): why
        case .neverInstalled: "DC/OS is not installed"
        case .follows, .leads: stores.compactMap { replicas[name]?.problems[$0] }.first
        }
      return problem.map { "\(name): \($0)" }
    }
  }

  private func majorityRefusal(
    without going: [NodeName], in stores: [ReplicatedStore], _ spec: ClusterSpec
  ) -> ForgeError? {
    let majority = masters.count / 2 + 1
    for store in stores {
      let unverifiedMasters = problems(in: [store]) { !going.contains($0) }
      let serving = masters.count - going.count - unverifiedMasters.count
      guard serving < majority else {
        if let refusal = partitionRefusal(without: going, in: store, spec) { return refusal }
        continue
      }
      let names = going.map(\.description).joined(separator: ", ")
      let count = "\(serving) of \(masters.count) masters are verified as serving without \(names)"
      let keepsZooKeeper = serving + lackingOnlyMesos.subtracting(going).count >= majority
      let atRisk = store == .zooKeeper && keepsZooKeeper ? .mesosLog : store
      return refused(
        "this would leave \(atRisk.rawValue) without a majority", spec,
        seen: (["\(count); \(majority) are required"] + unverifiedMasters + blockedPaths).joined(
          separator: "\n"),
        next: unverifiedMasters.isEmpty
          ? [.retry("select fewer masters"), .run("stop", to: "stop the entire cluster")]
          : recovery)
    }
    return nil
  }

  private func blockedPaths(among names: [NodeName], in stores: [ReplicatedStore]) -> [String] {
    names.flatMap { source in
      names.compactMap { target -> String? in
        guard let blocked = replicas[source]?.blocked[target] else { return nil }
        let ports = stores.flatMap(\.ports).filter(blocked.contains).map { String($0.rawValue) }
        return ports.isEmpty
          ? nil : "\(source) cannot reach \(target) on TCP \(ports.joined(separator: ", "))"
      }
    }
  }

  /// Returns a refusal if the remaining masters include no majority whose members all reach each
  /// other. An election needs such a majority, but a quorum that is already running can hide its
  /// absence.
  private func partitionRefusal(
    without going: [NodeName], in store: ReplicatedStore, _ spec: ClusterSpec
  ) -> ForgeError? {
    let survivors = masters.map(\.name).filter { name in
      !going.contains(name) && problems(in: [store]) { $0 == name }.isEmpty
    }
    let paths = blockedPaths(among: survivors, in: [store])
    guard !paths.isEmpty else { return nil }
    let cliques = survivors.reduce([[NodeName]()]) { cliques, name in
      cliques + cliques.map { $0 + [name] }.filter { blockedPaths(among: $0, in: [store]).isEmpty }
    }
    guard cliques.allSatisfy({ $0.count <= masters.count / 2 }) else { return nil }
    return refused(
      "this would leave \(store.rawValue) without a majority", spec,
      seen: (["too few of the remaining masters reach each other"] + paths).joined(separator: "\n"),
      next: Self.openPorts)
  }

  /// Returns a refusal if blocked ports could keep a healthy master from rejoining. A running
  /// master keeps its established connections, but needs new ones after a restart.
  private func rejoinRefusal(_ master: NodeName, _ spec: ClusterSpec) -> ForgeError? {
    let paths = masters.flatMap {
      blockedPaths(among: [master, $0.name], in: ReplicatedStore.allCases)
    }
    guard isHealthy(master), !paths.isEmpty else { return nil }
    return refused(
      "this would take down a master that may be unable to rejoin", spec,
      seen: paths.joined(separator: "\n"), next: Self.openPorts)
  }

  private static let openPorts = [
    Remedy.fix(FaultCode.portsSilent.rawValue, "open these ports between the masters")
  ]

  /// Returns a refusal to take down a healthy master while another one is not serving. In many
  /// DC/OS versions, the services of a restarted master wait for all other masters.
  private func secondMasterRefusal(_ master: NodeName, _ spec: ClusterSpec) -> ForgeError? {
    let unverifiedMasters = problems { $0 != master }
    guard isHealthy(master), !unverifiedMasters.isEmpty else { return nil }
    return refused(
      "this would take down a master while another has not rejoined", spec,
      seen: unverifiedMasters.joined(separator: "\n"), next: recovery)
  }

  /// Returns a refusal to wipe a healthy master while CockroachDB is under-replicated, which could
  /// lose a range (`test-e2e/test_master_node_replacement.py` of dcos/dcos). A broken master is
  /// exempt, because its ranges stay under-replicated until it is replaced.
  private func replicationRefusal(_ master: NodeName, _ spec: ClusterSpec) -> ForgeError? {
    let failures = masters.filter { $0.name != master }.compactMap { name, _ in
      replicas[name]?.underReplication.map { "\(name): \($0)" }
    }
    guard isHealthy(master), !failures.isEmpty else { return nil }
    return refused(
      "this would erase a master before CockroachDB is verified as fully replicated", spec,
      seen: failures.joined(separator: "\n"),
      next: [.retry("retry in a few minutes"), .run("diagnose")])
  }

  private func isHealthy(_ master: NodeName) -> Bool { problems { $0 == master }.isEmpty }

  /// Returns whether this master and another have lost the Mesos log, while a third still has it.
  private func awaitsLogCopy(_ master: NodeName) -> Bool {
    let others = replicas.filter { $0.key != master }.map(\.value.isLogEmpty)
    return replicas[master]?.isLogEmpty == true && others.contains(true) && others.contains(false)
  }

  private var recovery: [Remedy] {
    // Unlike `repair`, `up` also installs a master while other changes are pending.
    let uninstalled = masters.count { $0.standing == .neverInstalled }
    let remedy: Remedy =
      uninstalled > 0 && uninstalled == problems(on: { _ in true }).count
      ? .run("up", to: "install the others first")
      : .run("repair --auto", to: "recover the others first")
    return (blockedPaths.isEmpty ? [] : Self.openPorts) + [remedy]
  }

  /// Returns the order for taking the masters down one by one. If they return, Mesos's leader goes
  /// last, because Mesos elects its oldest candidate (`src/zookeeper/detector.cpp`), which would be
  /// one that has yet to restart. Otherwise ZooKeeper's does, which has every transaction.
  package func order(mesosLeader: NodeName?, isRolling: Bool) -> [NodeName] {
    masters.enumerated().map { index, master in
      let leadsMesos = master.name == mesosLeader && master.standing.isServing ? 1 : 0
      let rank = (isRolling ? leadsMesos : 0, master.standing.rank, leadsMesos, index)
      return (rank: rank, name: master.name)
    }.sorted { $0.rank < $1.rank }.map(\.name)
  }

  /// Returns a command that wipes the masters one at a time, with the leader last.
  private static func order(_ going: [(name: NodeName, standing: Standing)]) -> AdvisedCommand {
    var command = AdvisedCommand.dcosforge()
    command.steps = going.enumerated().sorted {
      ($0.element.standing.rank, $0.offset) < ($1.element.standing.rank, $1.offset)
    }.map { ["wipe", "\($0.element.name)", "--rejoin"] }
    return command
  }

  private func refused(
    _ summary: String, _ spec: ClusterSpec, seen: String, next: [Remedy]
  ) -> ForgeError {
    ForgeError(
      .refused, summary, on: spec.name, observed: seen, next: next,
      note: "--force skips this check",
      disposition: .final)
  }
}

extension QuorumGuard.Standing {
  /// The position in a rolling restart, in which the lowest rank goes down first.
  fileprivate var rank: Int {
    switch self {
    case .neverInstalled, .unproved: 0
    case .follows: 1
    case .leads: 2
    }
  }
}

extension ClusterHealth {
  package func singlePointOfFailure(of spec: ClusterSpec) -> String? {
    QuorumGuard(spec.nodes(.master), health: self).singlePointOfFailure(of: spec)
  }
}
