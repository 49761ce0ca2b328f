import ForgeModel

/// What an operator asks the running cluster, through one of its masters.
///
/// The internal ports are asked on the node itself, because Admin Router may demand a login.
package enum ClusterQuestion: String, CaseIterable, Sendable {
  /// The members, as `dcos node` lists them.
  case nodes
  /// The services that are registered with Mesos, as `dcos service` lists them.
  case services
  /// Marathon's own description, as `dcos marathon about` prints it.
  case marathon
  /// What Marathon changes now.
  case deployments
  /// The definitions of Marathon and Metronome; the bodies come in base64.
  case workloads
  /// The quotas, weights and maintenance schedule in Mesos's registry.
  case settings
  /// The identity and the tasks of an agent, which is asked itself.
  case agentState = "agent-state"

  /// One HTTP request of a question.
  package struct Request: Hashable {
    /// What is asked; its name is the kind of the record that the answer becomes.
    package enum Kind: String {
      /// The leading Mesos master's account of agents and frameworks.
      case summary
      /// The leading Mesos master's own id and place.
      case master
      /// The masters as Mesos-DNS knows them.
      case hosts
      /// Marathon's own description.
      case marathon
      /// Marathon's list of deployments.
      case deployments
      /// The lists of definitions.
      case apps, pods, groups, jobs
      /// The parts of ``MesosSettings``.
      case quota, weights, maintenance
      /// An agent's account of itself.
      case agent
    }

    /// What is asked.
    package var kind: Kind
    /// The port at the master's own address.
    package var port: Int
    /// The path.
    package var path: String
    /// What is posted; empty asks with GET.
    var body = ""
  }

  /// The requests, all sent in one round trip.
  ///
  /// A Mesos master that does not lead sends on to the one that does, posts included (307); a
  /// Marathon that does not lead asks the one that does.
  package var requests: [Request] {
    let summary = Request(kind: .summary, port: 5050, path: "/master/state-summary")
    func call(_ kind: Request.Kind, _ type: String) -> Request {
      Request(kind: kind, port: 5050, path: "/master/api/v1", body: #"{"type":"\#(type)"}"#)
    }
    let master = call(.master, "GET_MASTER")
    return switch self {
    case .nodes:
      [summary, master, Request(kind: .hosts, port: 8123, path: "/v1/hosts/master.mesos")]
    case .services: [summary, master]
    case .marathon: [Request(kind: .marathon, port: 8080, path: "/v2/info")]
    case .deployments: [Request(kind: .deployments, port: 8080, path: "/v2/deployments")]
    case .workloads:
      [
        Request(kind: .apps, port: 8080, path: "/v2/apps"),
        Request(kind: .pods, port: 8080, path: "/v2/pods"),
        // Without `embed`, the response repeats every app and pod.
        Request(kind: .groups, port: 8080, path: "/v2/groups?embed=group.groups"),
        Request(kind: .jobs, port: 9000, path: "/v1/jobs?embed=schedules"),
      ]
    case .settings:
      [
        call(.quota, "GET_QUOTA"), call(.weights, "GET_WEIGHTS"),
        call(.maintenance, "GET_MAINTENANCE_SCHEDULE"),
      ]
    case .agentState: [Request(kind: .agent, port: 5051, path: "/state")]
    }
  }

  /// The output of a script that got these answers.
  package static func text(_ answers: [(Request.Kind, HTTPReading)]) -> String {
    answers.map { NodeReport.line($0.rawValue, $1) }.joined() + NodeReport.end
  }
}

extension NodeReport {
  /// The answer to a request; throws category `step` when it did not come.
  func answer(
    to kind: ClusterQuestion.Request.Kind, of action: String, on node: NodeSpec
  ) throws(ForgeError) -> HTTPReading {
    try record(kind.rawValue, of: action, on: node.name.description)
  }
}
