package import ForgeModel

/// An instance of a Marathon app or pod whose persistent volumes tie it to one agent.
package struct ResidentInstance: Hashable, Sendable {
  /// The ID of the app's task, or of the pod's instance.
  package var id: String
  /// The path of the app or pod, such as `/prod/db`.
  package var owner: String
  package var isPod = false
  /// The Mesos ID of the agent that has the volumes.
  package var agentID: String?
  package var host: String?
  /// The persistence IDs of the volumes.
  package var volumes: [String]
  /// Whether Marathon reports a terminal state for all of the instance's tasks. Marathon 1.6 and
  /// 1.7 never do, but report `TASK_STAGING` (`TaskConversion.scala`).
  package var hasEnded = false

  fileprivate var podPath: String { "/v2/pods\(owner)::instances/\(id)" }

  /// The shell command that makes Marathon forget the instance and its volumes. The command for a
  /// pod must be run on a node, because `dcos marathon pod kill` cannot wipe.
  package var releaseCommand: AdvisedCommand {
    .local(
      isPod
        ? ["curl", "-X", "DELETE", "http://marathon.mesos:8080\(podPath)?wipe=true"]
        : ["dcos", "marathon", "task", "stop", "--wipe", id])
  }

  fileprivate var isWellFormed: Bool {
    Workload.isPlain(id, allowing: "._-") && Workload.isPlain(owner, allowing: "./-")
      && owner.hasPrefix("/")
  }
}

/// The instances with persistent volumes that Marathon knows, whether or not they run. DC/OS 1.13.0
/// to 1.13.7, 2.0.0 and 2.0.1 omit an instance of a pod that waits to be launched again
/// (`AppInfoBaseData.scala`).
package struct ResidentsReport: Hashable, TaskReport {
  private struct Volume: Decodable { var persistenceId: String }
  private struct Tasks: Decodable {
    struct Entry: Decodable {
      var id: String
      var appId: String
      var slaveId: String?
      var host: String?
      var state: String?
      var localVolumes: [Volume]?
    }
    var tasks: [Entry]
  }
  private struct Pod: Decodable {
    struct Container: Decodable { var status: String? }
    struct Instance: Decodable {
      var id: String
      var agentId: String?
      var agentHostname: String?
      var containers: [Container]?
      var localVolumes: [Volume]?
    }
    var id: String
    var instances: [Instance]?
  }

  /// The states that Marathon treats as terminal (`Condition.scala`).
  private static let terminalStates: Set<String?> = [
    "TASK_ERROR", "TASK_FAILED", "TASK_FINISHED", "TASK_KILLED", "TASK_GONE", "TASK_DROPPED",
    "TASK_UNKNOWN",
  ]

  package var instances: [ResidentInstance]

  package init(_ report: NodeReport, on node: NodeName) throws(ForgeError) {
    let tasks = try report.record("tasks", as: HTTPResult.self)
      .answer(Tasks.self, from: "Marathon", on: node).tasks
    let pods = try report.record("pods", as: HTTPResult.self)
      .answer([Pod].self, from: "Marathon", on: node)
    instances = tasks.map { task in
      ResidentInstance(
        id: task.id, owner: task.appId, agentID: task.slaveId, host: task.host,
        volumes: task.localVolumes?.map(\.persistenceId) ?? [],
        hasEnded: Self.terminalStates.contains(task.state))
    }
    for pod in pods {
      for instance in pod.instances ?? [] {
        let states = Set((instance.containers ?? []).map(\.status))
        instances.append(
          ResidentInstance(
            id: instance.id, owner: pod.id, isPod: true, agentID: instance.agentId,
            host: instance.agentHostname,
            volumes: instance.localVolumes?.map(\.persistenceId) ?? [],
            hasEnded: !states.isEmpty && states.isSubset(of: Self.terminalStates)))
      }
    }
    instances.removeAll(where: \.volumes.isEmpty)
    guard instances.allSatisfy(\.isWellFormed) else {
      throw .queryFailure(from: "Marathon", on: node, "an instance has a malformed ID")
    }
    instances.sort { $0.id < $1.id }
  }

  package static func text(tasks: HTTPResult, pods: HTTPResult) -> String {
    NodeReport.line("tasks", tasks) + NodeReport.line("pods", pods) + NodeReport.end
  }
}

/// A request to Marathon to forget these instances and their volumes, and to list the rest.
package struct ResidentsRequest: NodeTask {
  package typealias Report = ResidentsReport
  package static let name = "release-instances"
  package var action: String { "querying Marathon" }
  package var outputLimit: Int { NodeReport.largeLimit }

  package let released: [ResidentInstance]
  package let address: IPv4Address

  package init(releasing released: [ResidentInstance], at address: IPv4Address) {
    self.released = released
    self.address = address
  }

  package var variables: ScriptVariables {
    [
      "url": "http://\(address):8080", "tasks": released.filter { !$0.isPod }.map(\.id),
      "pods": released.filter(\.isPod).map(\.podPath),
    ]
  }
}
