package import ForgeDCOS
import ForgeModel

/// A URL that a node asks itself to learn how a component is.
package struct HealthProbe: Hashable, Sendable {
  /// What is asked, in this order: Marathon, Metronome and Exhibitor come last, as they wait for
  /// other masters before they answer.
  package enum Kind: String, CaseIterable, Codable, Sendable {
    /// The numbers of the Mesos master.
    case mesosMaster = "mesos-master"
    /// Whether Mesos-DNS answers.
    case mesosDNS = "mesos-dns"
    /// Whether Mesos-DNS knows the leader.
    case leaderName = "leader-name"
    /// Whether Admin Router answers.
    case adminRouter = "admin-router"
    /// Whether Cosmos answers; asked directly, as Admin Router may demand a login.
    case cosmos
    /// Whether etcd can read through its quorum; it answers 503 if not.
    case etcd
    /// Whether Marathon has a leader.
    case marathon
    /// Whether Metronome lists jobs.
    case jobs
    /// The ensemble as Exhibitor sees it.
    case exhibitor
    /// The numbers of the Mesos agent.
    case mesosAgent = "mesos-agent"
    /// Whether Admin Router on an agent answers.
    case agentRouter = "agent-router"
    /// The frameworks and agents that the Mesos leader knows.
    case mesosSummary = "mesos-summary"
    /// Its newest tasks.
    case mesosTasks = "mesos-tasks"
    /// Marathon's framework ID.
    case marathonInfo = "marathon-info"
    /// Whether the bootstrap node serves the installation script.
    case installer

    /// The component that it speaks of.
    package var component: HealthComponent {
      switch self {
      case .exhibitor: .exhibitor
      case .mesosMaster: .mesosMaster
      case .mesosDNS, .leaderName: .mesosDNS
      case .marathon: .marathon
      case .jobs: .jobs
      case .adminRouter: .adminRouter
      case .cosmos, .etcd: .otherUnits
      case .mesosAgent: .mesosAgent
      case .agentRouter: .agentRouter
      case .mesosSummary, .mesosTasks, .marathonInfo: .frameworks
      case .installer: .installer
      }
    }

    /// The port it listens on, and the path.
    package var target: (port: Int, path: String) {
      switch self {
      case .exhibitor: (8181, "/exhibitor/v1/cluster/status")
      case .mesosMaster: (5050, "/metrics/snapshot")
      case .mesosDNS: (8123, "/v1/version")
      case .leaderName: (8123, "/v1/hosts/leader.mesos")
      case .marathon: (8080, "/v2/leader")
      case .jobs: (9000, "/v1/jobs")
      case .adminRouter: (80, "/dcos-metadata/dcos-version.json")
      case .cosmos: (7070, "/capabilities")
      case .etcd: (2379, "/health")
      case .mesosAgent: (5051, "/metrics/snapshot")
      case .mesosSummary: (5050, "/master/state-summary")
      case .mesosTasks: (5050, "/master/tasks?limit=100")
      case .marathonInfo: (8080, "/v2/info")
      case .installer: (80, "/dcos_install.sh")
      case .agentRouter: (61001, "/dcos-metadata/dcos-version.json")
      }
    }

    /// The media type to ask for; nil for any.
    ///
    /// Cosmos answers 400 to a wildcard: `RequestValidators.scala` of dcos/cosmos.
    package var accept: String? {
      self == .cosmos ? "application/vnd.dcos.capabilities+json;charset=utf-8;version=v1" : nil
    }

    /// What the node sends of the body, as `read-health.sh` takes it.
    var fields: String {
      switch self {
      case .mesosMaster, .mesosAgent: MesosMetrics.pattern
      case .mesosDNS, .jobs, .cosmos, .etcd, .installer: "none"
      case .mesosSummary, .mesosTasks, .marathonInfo: "leader"
      case .exhibitor, .leaderName, .marathon, .adminRouter, .agentRouter: "all"
      }
    }
  }

  /// What is asked.
  package var kind: Kind
  /// The URL, at the node's own address; Cosmos listens on the loopback only.
  package var url: String

  /// The probes for a node of the role.
  package static func list(for request: HealthRequest) -> [HealthProbe] {
    let components = HealthComponent.list(for: request.role)
    return Kind.allCases.compactMap { kind in
      guard components.contains(kind.component),
        kind.component != .otherUnits || request.role == .master
      else { return nil }
      let port = kind == .installer ? request.installerPort : kind.target.port
      let path = kind.target.path
      let host = kind == .cosmos ? "127.0.0.1" : request.address.description
      let authority = port == 80 ? host : "\(host):\(port)"
      return HealthProbe(kind: kind, url: "http://\(authority)\(path)")
    }
  }

  /// How long a busy service may take to respond; DC/OS gives its own checks of Mesos as much
  /// (`gen/calc.py`).
  package static let hangSeconds: Int64 = 30

  /// The units to look at beside those that the node's `dcos.target` wants.
  package static let hostUnits = ["docker.service", "firewalld.service"]

  /// What DC/OS writes to, one path for each file system that may be of its own.
  static let paths = [
    "/", "/var/lib", "/var/lib/docker", "/var/lib/mesos", "/var/log", "/opt", "/tmp",
  ]
}
