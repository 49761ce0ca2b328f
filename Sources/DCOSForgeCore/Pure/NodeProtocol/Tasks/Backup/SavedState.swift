/// The tasks and persistent volumes that Mesos listed when a backup was taken.
package struct SavedState: Hashable, Sendable {
  /// The task IDs, or nil if the backup does not record them.
  package var tasks: Set<String>?
  /// The volumes, or nil if the backup does not record them, as some from before dcosforge 0.1.0.
  package var volumes: Set<PersistentVolume>?

  package var agentIDs: Set<String>

  private struct State: Decodable {
    struct Framework: Decodable {
      enum CodingKeys: String, CodingKey { case tasks, unreachable = "unreachable_tasks" }
      struct MesosTask: Decodable { var id: String }
      var tasks: [MesosTask]?
      var unreachable: [MesosTask]?
    }
    var frameworks: [Framework]
  }

  /// Parses the responses from the Mesos master's `/state` and `/slaves` endpoints.
  package init(state: [UInt8]?, slaves: [UInt8]?) {
    tasks = ReportText.decodeLarge(State.self, from: state).map { state in
      Set(state.frameworks.flatMap { ($0.tasks ?? []) + ($0.unreachable ?? []) }.map(\.id))
    }
    let agents = ReportText.decodeLarge(AgentsReport.Answer.self, from: slaves)?.slaves
    volumes = agents.map { Set($0.flatMap(\.volumes)) }
    agentIDs = Set(agents?.map(\.id) ?? [])
  }
}
