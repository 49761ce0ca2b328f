import ForgeModel

/// A read-only query to the running cluster's HTTP APIs, sent through one of its nodes. The node
/// queries the internal ports directly, because Admin Router may require a login.
package enum ClusterQuery: String, CaseIterable, Sendable {
  case nodes
  case services
  case marathon
  case deployments
  /// The state of Marathon's apps and pods, with Mesos's summary of agents and frameworks.
  case workloads
  case jobs
  /// The app, pod, group and job definitions of Marathon and Metronome, encoded in Base64.
  case definitions
  /// The quotas, weights and maintenance schedule in Mesos's registry.
  case settings
  case maintenance
  /// An agent's ID and tasks, from the agent itself.
  case agentState = "agent-state"

  package struct Request: Hashable {
    /// A kind of request, whose raw value labels the response in the node's output.
    package enum Kind: String {
      /// The Mesos leader's summary of agents and frameworks.
      case summary
      /// The Mesos leader's own ID and fault domain.
      case master
      /// The masters' addresses, from Mesos-DNS.
      case hosts
      case marathon
      case deployments
      case apps, pods, groups, jobs
      case appStatus = "app-status", podStatus = "pod-status", queue, jobRuns = "job-runs"
      case quota, weights, maintenance
      case agent
    }

    package var kind: Kind
    package var port: Int
    package var path: String
    /// The body to send with POST. If it is empty, the request uses GET.
    var body = ""
  }

  /// The requests that answer the query, all in one SSH round trip. A Mesos master that is not the
  /// leader redirects to it with HTTP 307, even for POST, and Marathon proxies to its leader.
  package var requests: [Request] {
    let summary = Request(kind: .summary, port: 5050, path: "/master/state-summary")
    func call(_ kind: Request.Kind, _ type: String) -> Request {
      Request(kind: kind, port: 5050, path: "/master/api/v1", body: #"{"type":"\#(type)"}"#)
    }
    let master = call(.master, "GET_MASTER")
    let maintenance = call(.maintenance, "GET_MAINTENANCE_SCHEDULE")
    let deployments = Request(kind: .deployments, port: 8080, path: "/v2/deployments")
    return switch self {
    case .nodes:
      [summary, master, Request(kind: .hosts, port: 8123, path: "/v1/hosts/master.mesos")]
    case .services: [summary, master]
    case .marathon: [Request(kind: .marathon, port: 8080, path: "/v2/info")]
    case .deployments: [deployments]
    case .jobs:
      [Request(kind: .jobRuns, port: 9000, path: "/v1/jobs?embed=activeRuns&embed=historySummary")]
    case .workloads:
      [
        Request(
          kind: .appStatus, port: 8080, path: "/v2/apps?embed=apps.tasks&embed=apps.lastTaskFailure"
        ),
        Request(kind: .podStatus, port: 8080, path: "/v2/pods/::status"),
        Request(kind: .queue, port: 8080, path: "/v2/queue"), deployments, summary, master,
      ]
    case .definitions:
      [
        Request(kind: .apps, port: 8080, path: "/v2/apps"),
        Request(kind: .pods, port: 8080, path: "/v2/pods"),
        // Without `embed`, the response repeats every app and pod.
        Request(kind: .groups, port: 8080, path: "/v2/groups?embed=group.groups"),
        Request(kind: .jobs, port: 9000, path: "/v1/jobs?embed=schedules"),
      ]
    case .settings: [call(.quota, "GET_QUOTA"), call(.weights, "GET_WEIGHTS"), maintenance]
    case .maintenance: [maintenance]
    case .agentState: [Request(kind: .agent, port: 5051, path: "/state")]
    }
  }

  var services: String {
    switch self {
    case .nodes, .services, .settings, .maintenance: "Mesos"
    case .marathon, .deployments, .workloads: "Marathon"
    case .jobs: "Metronome"
    case .definitions: "Marathon and Metronome"
    case .agentState: "the Mesos agent"
    }
  }

  package static func text(_ answers: [(Request.Kind, HTTPResult)]) -> String {
    answers.map { NodeReport.line($0.rawValue, $1) }.joined() + NodeReport.end
  }
}

extension NodeReport {
  func answer(to kind: ClusterQuery.Request.Kind) throws(ForgeError) -> HTTPResult {
    try record(kind.rawValue)
  }
}
