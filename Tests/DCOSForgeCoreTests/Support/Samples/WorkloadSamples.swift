@testable import ForgeModel
@testable import ForgeNodeProtocol

/// Answers of Marathon and Mesos around the entries that a test gives.
enum WorkloadSamples {
  static let app = """
    {"id":"/web","instances":2,"cpus":0.1,"mem":32.0,"requirePorts":true,\
    "portDefinitions":[{"port":80,"name":"http"}],"upgradeStrategy":{"minimumHealthCapacity":0.5},\
    "healthChecks":[{"gracePeriodSeconds":300,"maxConsecutiveFailures":3}],\
    "tasks":[{"id":"web.1","state":"TASK_RUNNING","host":"10.1.1.13","ports":[80]}]}
    """
  static let tasks = """
    {"get_tasks":{"completed_tasks":[{"task_id":{"value":"a"},"framework_id":{"value":"F"},\
    "agent_id":{"value":"S"},"state":"TASK_FAILED","statuses":[{"timestamp":1704067200.5}],\
    "resources":[{"name":"ports","ranges":{"range":[{"begin":80,"end":80}]}}]}]}}
    """

  static func output(
    apps: String = "", pods: String = "", queue: String = "", deployments: String = "",
    agents: String = "", frameworks: String = ""
  ) -> CommandResult {
    let answers: [(ClusterQuery.Request.Kind, String)] = [
      (.appStatus, #"{"apps":[\#(apps)]}"#), (.podStatus, "[\(pods)]"),
      (.queue, #"{"queue":[\#(queue)]}"#), (.deployments, "[\(deployments)]"),
      (.summary, #"{"slaves":[\#(agents)],"frameworks":[\#(frameworks)]}"#), (.master, "{}"),
    ]
    let url = "http://10.1.1.49:5050/"
    let text = ClusterQuery.text(answers.map { ($0, HTTPResult(url: url, text: $1)) })
    return CommandResult(status: .exited(0), standardOutput: text)
  }

  /// Returns the Mesos leader's list of these agents.
  static func agents(_ entries: [String]) throws -> AgentsReport {
    let url = "http://10.1.1.49:5050/"
    let text = AgentsReport.text(
      master: HTTPResult(url: url, text: "{}"),
      slaves: HTTPResult(url: url, text: #"{"slaves":[\#(entries.joined(separator: ","))]}"#))
    let master = Samples.spec.nodes(.master)[0]
    return try AgentsRequest(at: master.address)
      .report(of: CommandResult(status: .exited(0), standardOutput: text), on: master.name)
  }
}
