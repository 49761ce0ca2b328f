import ForgeDCOS
import ForgeModel
import ForgePorts
import ForgeSupport

/// How far DC/OS's start-up has come on a node.
struct SimulatedStartup: Sendable {
  /// A link of the chain that leads from ZooKeeper to Admin Router. It is tried at a fixed period,
  /// and succeeds at the first attempt after what it needs is there.
  enum Link: CaseIterable, Sendable {
    case net, resolvConf, mesos, mesosDNS, marathon, metronome, marathonName, router

    /// The unit's `RestartSec`, the timer's period, or Mesos-DNS's `refreshSeconds`.
    func period(on role: NodeRole) -> Duration {
      switch self {
      case .net, .mesosDNS, .router: .seconds(5)
      case .mesos: .seconds(role == .master ? 15 : 5)
      case .marathon, .metronome: .seconds(15)
      case .marathonName: .seconds(30)
      case .resolvConf: .seconds(60)
      }
    }

    /// Returns the unit that sleeps until the link succeeds, if any does.
    func unit(on role: NodeRole) -> String? {
      let component: HealthComponent? =
        switch self {
        case .net: .dnsForwarder
        case .mesos: role == .master ? .mesosMaster : .mesosAgent
        case .mesosDNS: .mesosDNS
        case .marathon: .marathon
        case .metronome: .jobs
        case .router: role == .master ? .adminRouter : .agentRouter
        case .resolvConf, .marathonName: nil
        }
      return component?.units(for: role).first
    }
  }

  var pending: Set<Link> = []
  /// The pending links whose next attempt is scheduled.
  var scheduled: Set<Link> = []
  /// Whether the node becomes healthy as soon as no link is pending.
  var isOtherwiseSettled = false
  /// The boot in which `/etc/resolv.conf` came to name dcos-net.
  var resolvConfBoot: Int?
}

/// The sleeps and timers of DC/OS's start-up, from the unit files under `packages/` in dcos/dcos.
extension SimulatedWorld {
  typealias Link = SimulatedStartup.Link

  func hasPassed(_ link: Link, _ node: SimulatedNode) -> Bool {
    node.isUp && node.dcosStarted != nil && !node.startup.pending.contains(link)
  }

  func anyMasterHasPassed(_ link: Link) -> Bool {
    ensemble.members.compactMap(disk).contains { machines[$0].map { hasPassed(link, $0) } == true }
  }

  mutating func beginStartup(_ disk: String) {
    guard let node = machines[disk], node.dcosStarted == now else { return }
    var links = Set(node.installedRole == .master ? Link.allCases : [.net, .mesos, .router])
    links.insert(.resolvConf)
    if node.startup.resolvConfBoot == node.boots { links.remove(.resolvConf) }
    machines[disk]?.startup = .init(pending: links, resolvConfBoot: node.startup.resolvConfBoot)
    startingDisks.insert(disk)
  }

  /// Whether an attempt at the link would succeed now.
  func isReady(_ link: Link, _ node: SimulatedNode) -> Bool {
    let hasNames = hasPassed(.net, node) && hasPassed(.resolvConf, node)
    let hasLeaderName = hasNames && ensemble.mesosLeader != nil && anyMasterHasPassed(.mesosDNS)
    return switch link {
    case .net where node.installedRole == .master: passesBootstrap(node)
    case .net: !readsClusterID(node) || anyMasterHasPassed(.net)
    case .resolvConf: hasPassed(.net, node)
    case .mesos, .mesosDNS: hasNames
    case .marathon, .metronome: hasLeaderName
    case .marathonName: hasPassed(.mesosDNS, node) && anyMasterHasPassed(.marathon)
    case .router where node.installedRole == .master:
      hasLeaderName && anyMasterHasPassed(.marathonName)
    case .router: hasLeaderName
    }
  }

  private func version(of node: SimulatedNode) -> DCOSVersion {
    DCOSVersion(release(of: node)) ?? .default
  }

  private func readsClusterID(_ agent: SimulatedNode) -> Bool {
    version(of: agent) >= DCOSVersion(1, 12, 2)
      || (DCOSVersion(1, 11, 9)..<DCOSVersion(1, 12, 0)).contains(version(of: agent))
  }

  /// Whether the master's ZooKeeper serves and, before DC/OS 2.1.1, its Exhibitor has noticed.
  private func passesBootstrap(_ master: SimulatedNode) -> Bool {
    master.address.map(ensemble.serving.contains) == true
      && (version(of: master).masterStart == .localServer
        || master.exhibitorView.contains { $0.address == master.address && $0.code == 3 })
  }

  /// Schedules the links that have become ready on every node, after a change among the masters.
  mutating func advanceStartups() {
    for disk in startingDisks.sorted() { advanceStartup(disk) }
  }

  mutating func advanceStartup(_ disk: String) {
    guard let node = machines[disk], let started = node.dcosStarted, let role = node.installedRole,
      !node.startup.pending.isEmpty
    else {
      startingDisks.remove(disk)
      return
    }
    let waiting = node.startup.pending.subtracting(node.startup.scheduled)
    for link in Link.allCases where waiting.contains(link) && isReady(link, node) {
      machines[disk]?.startup.scheduled.insert(link)
      let period = link.period(on: role).wholeMilliseconds
      let delay = period - now.since(started).wholeMilliseconds % period
      schedule(.attempts(link, started), after: .milliseconds(delay), disk: disk)
    }
    sendDuePrompts(on: disk)
  }

  mutating func attempt(_ link: Link, on disk: String, dcosStarted started: Moment) {
    guard let node = machines[disk], node.dcosStarted == started,
      node.startup.pending.contains(link)
    else { return }
    machines[disk]?.startup.scheduled.remove(link)
    guard isReady(link, node) else { return }
    machines[disk]?.startup.pending.remove(link)
    switch link {
    case .resolvConf: machines[disk]?.startup.resolvConfBoot = node.boots
    case .mesos where node.installedRole == .master: scheduleMesosElection()
    case .mesos: schedule(.registers, within: timings.registration, disk: disk)
    // Mesos-DNS reads the frameworks at its start.
    case .mesosDNS where anyMasterHasPassed(.marathon):
      machines[disk]?.startup.pending.remove(.marathonName)
    default: break
    }
    if node.startup.isOtherwiseSettled { settle(disk) }
    if node.installedRole == .master { advanceStartups() } else { advanceStartup(disk) }
  }
}
