@testable import ForgeWorld

extension SimulatedWorld {
  mutating func deploy(_ app: SimulatedApp, as name: String) {
    marathon.replicated[name] = app
    launchReplicas()
  }

  /// Updates the app to a version whose tasks fail, so that its old replicas go on serving.
  mutating func breakUpdate(of name: String) {
    guard var app = marathon.replicated[name] else { return }
    app.failsToStart = true
    for index in app.replicas.indices { app.replicas[index].isOld = true }
    deploy(app, as: name)
  }

  mutating func resetFewestServing() {
    for (name, count) in marathon.replicated.mapValues(servingCount) {
      marathon.replicated[name]?.fewestServing = count
    }
  }
}
