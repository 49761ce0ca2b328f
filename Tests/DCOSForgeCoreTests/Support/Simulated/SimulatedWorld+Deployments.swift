@testable import ForgeWorld

extension SimulatedWorld {
  mutating func deploy(_ app: SimulatedApp, as name: String) {
    marathon.replicated[name] = app
    launchReplicas()
  }

  mutating func resetFewestServing() {
    for (name, count) in marathon.replicated.mapValues(servingCount) {
      marathon.replicated[name]?.fewestServing = count
    }
  }
}
