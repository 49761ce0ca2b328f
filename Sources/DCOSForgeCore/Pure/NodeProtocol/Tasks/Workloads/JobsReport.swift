package import ForgeModel
import ForgeSupport

/// Metronome's jobs, also those that do not run now.
package struct JobsReport: QueryReport {
  package static let query = ClusterQuery.jobs

  private struct Job: Decodable {
    struct Run: Decodable {}
    struct History: Decodable { var lastSuccessAt, lastFailureAt: String? }
    var id: String
    var activeRuns: [Run]?
    var historySummary: History?
  }

  private let jobs: [Job]

  package init(_ report: NodeReport, from address: IPv4Address, on node: NodeName)
    throws(ForgeError)
  {
    jobs = try report.answer(to: .jobRuns).answer([Job].self, from: "Metronome", on: node)
  }

  /// Returns the workloads with all jobs, of which Mesos knows only the tasks.
  package func completing(_ workloads: [Workload]) -> [Workload] {
    let running = Dictionary(workloads.map { ($0.id, $0) }) { first, _ in first }
    let all = jobs.map { job in
      var idle = Workload(.job, job.id.shortened(to: 120).escaped, wanted: 0, members: [])
      idle = running[idle.id] ?? idle
      idle.wanted = max(idle.wanted, job.activeRuns?.count ?? 0)
      if idle.wanted > idle.members.count {
        idle.queue = .init(count: idle.wanted - idle.members.count)
      }
      // All times have the same form and zone.
      if let failure = job.historySummary?.lastFailureAt,
        failure > job.historySummary?.lastSuccessAt ?? ""
      {
        idle.lastFailure = .init(task: "", message: "its last run failed at \(failure.excerpt)")
      }
      return idle
    }
    let ids = Set(all.map(\.id))
    return (workloads.filter { !ids.contains($0.id) } + all).sorted { $0.id < $1.id }
  }
}
