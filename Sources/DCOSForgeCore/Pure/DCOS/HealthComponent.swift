package import ForgeModel

/// Identifies a part of a node, or of DC/OS on that node, whose health is reported separately. The
/// cases are in the order of `status`'s rows, which is that of DC/OS's troubleshooting guide. It
/// does not say what causes what; ``DCOSUnit`` does.
package enum HealthComponent: String, CaseIterable, Comparable, Sendable {
  /// This check covers the libvirt domain that carries dcosforge's metadata for the node.
  case machine
  /// This check compares the node's planned IP address with its DHCP lease, its actual address, and
  /// the address that DC/OS uses.
  case address
  case ssh
  /// This check covers the node's time synchronization and its offset from the other nodes.
  case clock
  /// This check covers the free space on the file systems that DC/OS writes to.
  case disk
  case docker
  /// This check looks for a firewall that could block traffic between nodes.
  case firewall
  /// This check covers the TCP connections from this node to the other nodes.
  case connectivity
  /// This check covers Exhibitor and the ZooKeeper server that it supervises.
  case exhibitor
  case mesosMaster = "mesos-master"
  case mesosDNS = "mesos-dns"
  /// This check covers dcos-net, which serves DNS on every node.
  case dnsForwarder = "dns-forwarder"
  case marathon
  /// This check covers Metronome, DC/OS's job scheduler.
  case jobs
  /// This check covers Admin Router on a master.
  case adminRouter = "admin-router"
  case mesosAgent = "mesos-agent"
  /// This check covers Admin Router on an agent.
  case agentRouter = "agent-router"
  /// This check covers the DC/OS units that belong to no other component.
  case otherUnits = "other-units"
  /// This check reports the results of DC/OS's own node checks.
  case nodeChecks = "node-checks"
  /// This check verifies that Marathon and Metronome are subscribed to the Mesos leader.
  case frameworks
  /// This check verifies that recent tasks on an agent were able to start.
  case taskLaunch = "task-launch"
  /// This check covers the web server that serves the installation files from the bootstrap node.
  case installer

  package static func < (one: HealthComponent, other: HealthComponent) -> Bool {
    one.ordinal < other.ordinal
  }

  private static let order = allCases
  private var ordinal: Int { Self.order.firstIndex(of: self) ?? 0 }

  /// Returns the components of a node with this role, in troubleshooting order.
  package static func list(for role: NodeRole) -> [HealthComponent] {
    let node: [HealthComponent] = [.machine, .address, .ssh, .clock, .disk, .docker]
    return switch role {
    case .bootstrap: node + [.installer]
    case .master:
      node + [
        .firewall, .connectivity, .exhibitor, .mesosMaster, .mesosDNS, .dnsForwarder, .marathon,
        .jobs,
        .adminRouter, .otherUnits, .nodeChecks, .frameworks,
      ]
    case .agent, .publicAgent:
      node + [
        .firewall, .connectivity, .dnsForwarder, .mesosAgent, .agentRouter, .otherUnits,
        .nodeChecks, .taskLaunch,
      ]
    }
  }

  /// This is true for the services of DC/OS that run on the node, as opposed to the VM and its
  /// operating system.
  package var isDCOSService: Bool { self >= .exhibitor && self <= .nodeChecks }

  /// Returns the systemd units of this component for a role. The list is empty for components
  /// without units, and for `otherUnits` and `nodeChecks`, which cover the remaining units.
  package func units(for role: NodeRole) -> [String] {
    switch self {
    case .machine, .address, .ssh, .disk, .connectivity, .frameworks, .taskLaunch, .installer: []
    case .clock: ["chronyd.service", "ntpd.service"]
    case .docker: ["docker.service"]
    case .firewall: ["firewalld.service"]
    case .exhibitor: ["dcos-exhibitor.service"]
    case .mesosMaster: ["dcos-mesos-master.service"]
    case .mesosDNS: ["dcos-mesos-dns.service"]
    case .dnsForwarder:
      ["dcos-net.service", "dcos-net-watchdog.service", "dcos-gen-resolvconf.timer"]
    case .marathon: ["dcos-marathon.service"]
    case .jobs: ["dcos-metronome.service"]
    case .adminRouter: ["dcos-adminrouter.service"]
    case .mesosAgent:
      [role == .publicAgent ? "dcos-mesos-slave-public.service" : "dcos-mesos-slave.service"]
    case .agentRouter: ["dcos-adminrouter-agent.service"]
    case .otherUnits, .nodeChecks: []
    }
  }
}
