package import ForgeDCOS
package import ForgeModel
import ForgeNodeProtocol

/// A reason why a failing check may only need more time.
package enum Startup: Sendable {
  /// A recent start of the component's own unit. A crash loop looks the same.
  case own
  /// A recent boot of the node, or start of a service on which the component depends.
  case dependency

  /// The time for which a service counts as starting. Exhibitor alone takes a minute, and Mesos,
  /// Mesos-DNS and Marathon then start one after another.
  static let seconds: Int64 = 240
  /// The time within which a unit in a crash loop fails. A Mesos master aborts after 60 s.
  static let loopSeconds: Int64 = 120

  /// The faults that appear temporarily during a normal startup.
  package static let faults: Set<FaultCode> = [
    .nodeSilent, .sshdStopped, .clockUnsynchronised, .clockInaccurate, .dockerFails, .dockerStuck,
    .exhibitorStarting, .exhibitorDown, .zooKeeperHangs, .noZooKeeperLeader, .mesosMasterDown,
    .replicatedLog, .registryNotRecovered, .noMesosLeader, .mesosDNSDown, .mesosDNSNoLeader,
    .dnsForwarderDown, .marathonNoLeader, .jobsDown, .routerDown, .agentDown, .agentNotRegistered,
    .frameworkNotSubscribed, .unitDown,
  ]
}

extension Remedy {
  package static let awaitStartup = Remedy.run("wait --timeout 5m", to: "let it start")
}

extension HealthReport {
  /// Returns the seconds since the last of the component's units started, if any has a process.
  func age(of component: HealthComponent, on role: NodeRole) -> Int64? {
    component.units(for: role).compactMap { ages[$0] }.min()
  }
}

extension NodeHealth {
  func isStopped(_ component: HealthComponent) -> Bool {
    self[component]?.units.contains { [.stopped, .failed].contains(units.conditions[$0]) } == true
  }

  private func hasJustStarted(_ isChosen: (HealthComponent) -> Bool) -> Bool {
    components.contains { check in
      check.state != .ignored && isChosen(check.component)
        && check.component.units(for: role).contains(where: isYoung)
    }
  }

  private func isYoung(_ unit: String) -> Bool { (units.ages[unit] ?? .max) < Startup.seconds }

  func startup(of component: HealthComponent, masters: [NodeHealth]) -> Startup? {
    guard let check = self[component], component > .ssh,
      check.codes.allSatisfy(Startup.faults.contains), !isStopped(component)
    else { return nil }
    let own = check.unit.map { [$0] } ?? component.units(for: role)
    let needs = own.flatMap { units[$0].needs }
    let isElection = check.codes.contains(.noMesosLeader)
    let awaited = HealthComponent.quorum + (component == .frameworks ? [.marathon, .jobs] : [])
    let isWaiting =
      hasJustStarted { $0 < component }
      || needs.contains { if case .unit(let name) = $0 { isYoung(name) } else { false } }
      || masters.contains { master in
        master.hasJustStarted {
          awaited.contains($0) && (isElection || $0 < component) || needs.contains(.masters($0))
        }
      }
    if isWaiting || check.isStarting { return .dependency }
    // A unit that waits in systemd's queue has no process, and so no age.
    let isStarting = own.contains { unit in
      units.ages[unit].map { $0 < Startup.loopSeconds } ?? (units.conditions[unit] == .starting)
    }
    return isStarting ? .own : nil
  }
}

extension ClusterHealth {
  package func startup(of component: HealthComponent, on name: NodeName) -> Startup? {
    nodes.first { $0.node == name }?
      .startup(of: component, masters: nodes.filter { $0.role == .master })
  }
}
