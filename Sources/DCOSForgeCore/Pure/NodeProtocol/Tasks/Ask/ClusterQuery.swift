import ForgeModel

/// A read-only query to the running cluster's HTTP APIs, sent through one of its nodes. The node
/// queries the internal ports directly, because Admin Router may require a login.
package enum ClusterQuery: String, CaseIterable, Sendable {
  /// Lists the masters and agents, as `dcos node` does.
  case nodes
  /// Lists the services that are registered with Mesos, as `dcos service` does.
  case services
  /// Reads Marathon's information about itself, as `dcos marathon about` does.
  case marathon
  /// Lists Marathon's deployments in progress.
  case deployments
  /// Reads the app, pod, group and job definitions from Marathon and Metronome. The bodies are
  /// encoded in Base64.
  case workloads
  /// Reads the quotas, weights and maintenance schedule from Mesos's registry.
  case settings
  /// Reads an agent's ID and tasks from the agent itself.
  case agentState = "agent-state"

  package struct Request: Hashable {
    /// Identifies an HTTP request that a node sends to the cluster's APIs. The raw value labels the
    /// response in the node's output.
    package enum Kind: String {
      /// Requests the Mesos leader's summary of agents and frameworks.
      case summary
      /// Requests the Mesos leader's own ID and fault domain.
      case master
      /// Requests the masters' addresses from Mesos-DNS.
      case hosts
      /// Requests Marathon's information about itself.
      case marathon
      case deployments
      /// These request the workload definitions from Marathon and Metronome.
      case apps, pods, groups, jobs
      /// These request Mesos's quotas, role weights and maintenance schedule.
      case quota, weights, maintenance
      /// Requests the state of a Mesos agent.
      case agent
    }

    package var kind: Kind
    package var port: Int
    package var path: String
    /// The body is sent with POST. If it is empty, the request uses GET.
    var body = ""
  }

  /// These are the HTTP requests that answer the query, which are all sent in one SSH round trip. A
  /// Mesos master that is not the leader redirects to the leader with HTTP 307, even for POST, and
  /// a Marathon that is not the leader proxies to its leader.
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

  /// Returns the output that a node would print after receiving these HTTP responses from the
  /// cluster's APIs.
  package static func text(_ answers: [(Request.Kind, HTTPResult)]) -> String {
    answers.map { NodeReport.line($0.rawValue, $1) }.joined() + NodeReport.end
  }
}

extension NodeReport {
  /// Extracts the response to one HTTP request from a node's output, and throws a `step` error if
  /// it is missing.
  func answer(
    to kind: ClusterQuery.Request.Kind, of action: String, on node: NodeSpec
  ) throws(ForgeError) -> HTTPResult {
    try record(kind.rawValue, of: action, on: node.name.description)
  }
}
