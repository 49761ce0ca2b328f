import ForgeNodeProtocol

/// A Marathon app or pod in `services`.
struct AppRecord: Encodable, Sendable {
  var id: String
  var kind: String
  var instances: Int
  var running: Int
  /// The replicas that pass their health checks, or nil if there are no checks.
  var healthy: Int?
  /// The replicas that Marathon has yet to launch.
  var waiting: Int
  var reason: String?

  init(_ app: MarathonApp) {
    id = app.id
    kind = app.isPod ? "pod" : "app"
    instances = app.instances
    running = app.replicas.count(where: \.isRunning)
    healthy = app.hasHealthChecks ? app.readyCount : nil
    waiting = app.queued
    reason = app.waitReason
  }
}
