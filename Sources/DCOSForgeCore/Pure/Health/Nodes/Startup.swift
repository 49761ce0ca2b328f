package import ForgeDCOS
package import ForgeModel
import ForgeNodeProtocol

/// Why a check that fails may only need time.
package enum Startup: Sendable {
  /// Its own unit has just started, as it also has in a crash loop.
  case own
  /// The node has just booted, or a service that it waits for has just started.
  case dependency

  /// Exhibitor alone takes a minute; Mesos, Mesos-DNS and Marathon follow in turn.
  static let seconds: Int64 = 240

  /// The faults that every start passes through.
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
  /// Seconds since the component's newest unit started; nil if none has a process.
  func age(of component: HealthComponent, on role: NodeRole) -> Int64? {
    component.units(for: role).compactMap { ages[$0] }.min()
  }
}

extension NodeHealth {
  /// Whether a unit of the component is stopped for good: systemd will not start it.
  func isStopped(_ component: HealthComponent) -> Bool {
    self[component]?.units.contains { ["inactive", "failed"].contains(inactiveUnits[$0]?.active) }
      == true
  }

  /// Whether one of these components has started within so many seconds.
  fileprivate func hasStarted(within seconds: Int64, _ isChosen: (HealthComponent) -> Bool) -> Bool
  {
    components.contains { check in
      check.state != .ignored && isChosen(check.component)
        && check.component.units(for: role).contains { ages[$0] ?? .max < seconds }
    }
  }
}

extension ClusterHealth {
  /// Nil if nothing suggests that the check is starting.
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
