import ForgeSupport

extension AgentsReport.Answer.Slave {
  /// The tolerance for comparing resources, which Mesos rounds to thousandths.
  private static let tolerance = 0.0005
  private static let maximumShownRoles = 3

  /// The reason why the trial task does not fit on the agent, or nil if it does. The task asks for
  /// no disk space and no ports, so their reservations do not matter.
  var trialShortage: String? {
    guard let usedCPUs = used?.cpus, let usedMemory = used?.memory else { return nil }
    let needs = [
      ("cpus", "CPUs are", (resources?.cpus ?? 0) - usedCPUs - TrialRequest.cpus),
      ("mem", "memory is", (resources?.memory ?? 0) - usedMemory - TrialRequest.memory),
    ]
    if needs.contains(where: { $0.2 < -Self.tolerance }) { return "the agent is full" }
    for (name, subject, spare) in needs {
      let idle = idleReservations(of: name)
      guard spare - idle.values.reduce(0, +) < -Self.tolerance else { continue }
      let roles = idle.keys.sorted().map { $0.shortened(to: 80).escaped }
      let shown = roles.prefix(Self.maximumShownRoles).joined(separator: ", ")
      return "the agent's free \(subject) reserved for the role\(roles.count == 1 ? "" : "s") "
        + shown + (roles.count > Self.maximumShownRoles ? " and others" : "")
    }
    return nil
  }

  /// Returns how much of a resource each role has reserved, does not use, and keeps from the trial.
  private func idleReservations(of name: String) -> [String: Double] {
    guard let usedInFull else { return [:] }
    var idle: [String: Double] = [:]
    for (role, resources) in reserved ?? [:] {
      for resource in resources where resource.name == name && resource.excludesTrial(role) {
        idle[role, default: 0] += resource.scalar?.value ?? 0
      }
    }
    for resource in usedInFull where resource.name == name {
      guard let role = resource.reservations?.last?.role, resource.excludesTrial(role) else {
        continue
      }
      idle[role]? -= resource.scalar?.value ?? 0
    }
    return idle.filter { $0.value > Self.tolerance }
  }
}

extension ReservedResource {
  /// Whether Marathon keeps it for the app with persistent volumes that it was made for
  /// (`ResourceMatcher.scala`).
  var isReservedForOneApp: Bool {
    reservations?.last?.labels?.labels?.contains { $0.key == "marathon_task_id" } == true
  }

  fileprivate func excludesTrial(_ role: String) -> Bool {
    role != TrialRequest.role || isReservedForOneApp
  }
}
