import ForgeClusterAccess
package import ForgeModel
package import ForgeNodeProtocol
import ForgeRedaction
import ForgeSupport

extension Logs {
  package struct AppReport: Sendable {
    /// The redacted output of the instance that ended last, and then of those that have not ended.
    package var outputs: [TaskOutput] = []
    package var failures: [ForgeError] = []
    package var notes: [String] = []
  }

  /// Reads the newest lines of the tasks of a workload. The agents are asked for its tasks,
  /// because Marathon forgets one that has ended, and so does a Mesos master at a failover.
  package func read(
    app: String, lines: Int, on nodes: [NodeSpec]
  ) async throws(ForgeError) -> AppReport {
    let app = "/" + app.split(separator: "/").joined(separator: "/")
    let agents = nodes.filter(\.role.isAgent)
    guard !agents.isEmpty else {
      throw ForgeError(
        .configuration, "no selected node is an agent",
        next: [.external(.changeArguments, "tasks run only on agents: select those, or no node")])
    }
    return try await connections.closing { () async throws(ForgeError) in
      var report = AppReport()
      let found = await ask(agents, failures: &report.failures) {
        (agent) async throws(ForgeError) in
        try await connections.run(QueryRequest<ExecutorsReport>(at: agent.address), on: agent)
          .executors(of: app).map { (agent.name, $0) }
      }
      let last = found.filter { $0.1.ended != nil }.max { $0.1.ended ?? 0 < $1.1.ended ?? 0 }
      let chosen = (last.map { [$0] } ?? []) + found.filter { $0.1.ended == nil }
      if chosen.isEmpty {
        try await checkExists(app)
        report.notes.append("no task of \(app) was found; \(dcosforge: "services") may say why")
      }
      let executors = Dictionary(grouping: chosen, by: \.0).mapValues { $0.map(\.1) }
      let hosts = agents.filter { executors[$0.name] != nil }
      let outputs = await ask(hosts, failures: &report.failures) {
        (agent) async throws(ForgeError) in
        let request = TaskOutputRequest(
          executors[agent.name] ?? [], lines: lines, room: Self.keptLimit / hosts.count)
        return try await connections.run(request, on: agent)
      }
      let ended = Set(last?.1.tasks ?? [])
      report.outputs =
        (outputs.filter { ended.contains($0.file.task) }
        + outputs.filter { !ended.contains($0.file.task) }).map(redacted)
      report.notes += report.outputs.compactMap(Self.note)
      return report
    }
  }

  /// Joins the agents' answers in the agents' order.
  private func ask<Value: Sendable>(
    _ agents: [NodeSpec], failures: inout [ForgeError],
    _ question: @escaping @Sendable (NodeSpec) async throws(ForgeError) -> [Value]
  ) async -> [Value] {
    let results = await connections.onEach(agents, question)
    var values: [Value] = []
    for result in agents.compactMap({ results[$0.name] }) {
      switch result {
      case .success(let answer): values += answer
      case .failure(let error): failures.append(error)
      }
    }
    return values
  }

  /// Throws if Marathon answers, and no workload has the name.
  private func checkExists(_ app: String) async throws(ForgeError) {
    let mesos = MesosClient(spec, connections: connections)
    let workloads = try? await WorkloadReader(mesos, clock: clock).readWithIdleJobs().workloads
    guard let known = workloads?.map({ "/" + $0.name.trimmingPrefix("/") }), !known.contains(app)
    else { return }
    let near = known.first { $0.hasSuffix(app) } ?? nearest(to: app, among: known)
    throw ForgeError(
      .configuration, "no app, pod, job or service has this name", on: app,
      next: [
        .external(.changeArguments, near.map { "did you mean \($0.printable)?" } ?? ""),
        .run("services", to: "list them"),
      ])
  }

  private func redacted(_ output: TaskOutput) -> TaskOutput {
    var output = output
    var stream = Redaction.Stream(redaction)
    output.lines = output.lines.map { stream.texts($0) }
    return output
  }

  private static func note(_ output: TaskOutput) -> String? {
    let task = output.file.task.shortID.printable.shortened(to: 80)
    let file = "\(output.node): the \(output.file.stream) of task \(task)"
    guard output.lines != nil else {
      return "\(file) is missing: Mesos removes old sandboxes, and writes the file only if "
        + "mesos_container_log_sink includes logrotate"
    }
    return output.isTruncated ? "\(file) is too large, so older lines are omitted" : nil
  }
}
