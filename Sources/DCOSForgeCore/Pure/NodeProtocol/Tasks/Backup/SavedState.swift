/// The tasks and persistent volumes that Mesos listed when a backup was taken.
package struct SavedState: Hashable, Sendable {
  /// The IDs of the tasks; nil if the backup does not say.
  package var tasks: Set<String>?
  /// Nil if the backup does not say, as none of 52b4c04 or f3c29dd does.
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

  /// Reads the responses of the master's `/state` and `/slaves`.
  package init(state: [UInt8]?, slaves: [UInt8]?) {
    tasks = ReportText.decodeLarge(State.self, from: state).map { state in
      Set(state.frameworks.flatMap { ($0.tasks ?? []) + ($0.unreachable ?? []) }.map(\.id))
    }
    let agents = ReportText.decodeLarge(AgentsReport.Answer.self, from: slaves)?.slaves
    volumes = agents.map { Set($0.flatMap(\.volumes)) }
    agentIDs = Set(agents?.map(\.id) ?? [])
  }
}
