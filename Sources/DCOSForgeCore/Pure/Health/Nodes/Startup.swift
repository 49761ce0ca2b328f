package import ForgeDCOS
package import ForgeModel
import ForgeNodeProtocol

/// Explains why a failing check may only need more time.
package enum Startup: Sendable {
  /// The component counts as starting because its own systemd unit has just started.
  ///
  /// A unit in a crash loop looks the same.
  case own
  /// The component counts as starting because the node has just booted, or because a service that
  /// it depends on has just started.
  case dependency

  /// A service counts as starting for this long.
  ///
  /// Exhibitor alone takes a minute, and Mesos, Mesos-DNS and Marathon then start one after
  /// another.
  static let seconds: Int64 = 240

  /// These faults appear temporarily during any normal startup.
  package static let faults: Set<FaultCode> = [
    .nodeSilent, .sshdStopped, .clockUnsynchronised, .clockInaccurate, .dockerFails, .dockerStuck,
    .exhibitorStarting, .exhibitorDown, .zooKeeperHangs, .noZooKeeperLeader, .mesosMasterDown,
    .replicatedLog, .registryNotRecovered, .noMesosLeader, .mesosDNSDown, .mesosDNSNoLeader,
    .dnsForwarderDown, .marathonNoLeader, .jobsDown, .routerDown, .agentDown, .agentNotRegistered,
    .frameworkNotSubscribed,
  ]
}

extension Remedy {
  package static let awaitStartup = Remedy.run("wait --timeout 5m", to: "let it start")
}

extension HealthReport {
  /// Returns the seconds since the component's most recently started unit started, or nil if none
  /// of its units has a process.
  func age(of component: HealthComponent, on role: NodeRole) -> Int64? {
    component.units(for: role).compactMap { ages[$0] }.min()
  }
}

extension NodeHealth {
  /// Returns true if one of the component's units is inactive or failed, so that systemd will not
  /// start it by itself.
  func isStopped(_ component: HealthComponent) -> Bool {
    self[component]?.units.contains { ["inactive", "failed"].contains(inactiveUnits[$0]?.active) }
      == true
  }

  /// Returns true if a unit of one of the selected components started within the given number of
  /// seconds.
  fileprivate func hasStarted(within seconds: Int64, _ isChosen: (HealthComponent) -> Bool) -> Bool
  {
    components.contains { check in
      check.state != .ignored && isChosen(check.component)
        && check.component.units(for: role).contains { (ages[$0] ?? .max) < seconds }
    }
  }
}

extension ClusterHealth {
  /// Returns the reason why a failing check may still be starting up, or nil if nothing suggests
  /// that.
  package func startup(of component: HealthComponent, on name: NodeName) -> Startup? {
    guard let node = nodes.first(where: { $0.node == name }), let check = node[component],
      component > .ssh, check.codes.allSatisfy(Startup.faults.contains), !node.isStopped(component)
    else { return nil }
    let isElection = check.codes.contains(.noMesosLeader)
    let awaited = HealthComponent.quorum + (component == .frameworks ? [.marathon, .jobs] : [])
    let isWaiting =
      node.hasStarted(within: Startup.seconds) { $0 < component }
      || nodes.contains { master in
        master.role == .master
          && master.hasStarted(within: Startup.seconds) {
            awaited.contains($0) && (isElection || $0 < component)
          }
      }
    let isQueued = check.units.contains { node.inactiveUnits[$0]?.sub == "queued" }
    if isWaiting || check.isStarting { return .dependency }
    return isQueued || node.hasStarted(within: UnitJournal.loopSeconds) { $0 == component }
      ? .own : nil
  }
}
