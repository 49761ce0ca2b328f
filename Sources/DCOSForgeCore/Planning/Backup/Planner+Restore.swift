import ForgeModel

extension Planner {
  /// The plan of `restore`, which is the same whatever an earlier run has left.
  package static func restorePlan(_ wanted: WantedCluster) -> Plan {
    let planner = Planner(wanted, observed: ObservedCluster(hypervisors: [:]))
    let onMasters: [(kind: StepKind, reason: String)] = [
      (.stageBackup, "unpack the backup while the cluster runs"),
      (.replaceData, "stop the services and replace their data"),
      (.resumeServices, "start the services"),
    ]
    var steps = onMasters.flatMap { kind, reason in
      wanted.spec.nodes(.master).map { planner.step(kind, $0.name, reason: reason) }
    }
    steps.append(planner.step(.quorum, reason: "the masters must elect a leader again"))
    if wanted.backup?.hasUsers == true {
      steps.append(planner.step(.restoreUsers, reason: "the backup holds the IAM database"))
    }
    steps.append(
      planner.step(
        .health, reason: "verify that every component is healthy", requires: steps.map(\.id)))
    var plan = Plan(ordering: steps, refusals: [], warnings: [])
    plan.needsConfirmation = true
    return plan
  }
}
