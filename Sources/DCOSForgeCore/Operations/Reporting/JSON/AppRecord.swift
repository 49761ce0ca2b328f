import ForgeHealth
import ForgeNodeProtocol

/// A workload in `services`.
struct AppRecord: Encodable, Sendable {
  var id: String
  var kind: String
  var instances: Int
  var running: Int
  /// The members that pass their checks, or nil if there are no checks.
  var healthy: Int?
  /// The members that its scheduler has yet to launch.
  var waiting: Int
  /// Why it is short, or that a job's last run has failed.
  var reason: String?

  init(_ workload: Workload, in listing: WorkloadListing, _ agents: WorkloadHealth.Agents) {
    let health = WorkloadHealth(workload, in: listing, agents)
    id = workload.name
    kind = workload.kind.rawValue
    instances = workload.wanted
    running = workload.members.count(where: \.isRunning)
    healthy = workload.checks.isEmpty && workload.schedulerApp == nil ? nil : health.ready
    waiting = workload.queue?.count ?? 0
    reason =
      workload.kind == .job
      ? workload.lastFailure?.message
      : health.isOverdue && !health.isRefused ? health.cause : workload.queue?.reason
  }
}
