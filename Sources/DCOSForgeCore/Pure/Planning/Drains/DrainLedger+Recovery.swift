import ForgeHealth
package import ForgeModel
package import ForgeNodeProtocol

/// The return of the workloads that a run has disturbed.
extension DrainLedger {
  /// Returns what is awaited before the next agent goes. A single replica that has moved need only
  /// run again, because no later kill depends on it. The wait began at `start`.
  package func recovery(
    of agent: Departure, _ workloads: [Workload], since start: Int64, at now: Int64
  ) -> Verdict {
    let away = active.values.filter { $0 != agent && emptied.contains($0.address) }
      .min { $0.node < $1.node }
    let waits = workloads.compactMap { workload -> Wait? in
      guard lastAgents[workload.id] == agent.address else { return nil }
      let needed = baseline(workload)
      let isBack =
        workload.wanted > 1 || workload.isStateful
        ? isBack(workload, with: needed)
        : workload.members.count { $0.isRunning && counts($0) } >= needed
      return isBack ? nil : waitIfComing(workload, away: away, since: start, at: now)
    }
    return Verdict(waits: waits)
  }

  /// Returns what is awaited before the command ends. A workload must be as it was, unless the plan
  /// said otherwise, and so must one whose volumes are on the `revived` agents. If those are not
  /// nil, all other workloads are awaited for as long as they are on their way.
  package func comeback(
    _ listing: WorkloadListing, revived: Set<IPv4Address>?, since start: Int64
  ) -> [Wait] {
    let now = listing.time
    return listing.workloads.filter { $0.kind != .job }.compactMap { workload in
      let outlook = outlooks[workload.id]
      let lost = listing.membersWithoutVolumes(of: workload)
      let residents = workload.members.filter { member in
        !member.volumes.isEmpty && member.address.map { revived?.contains($0) == true } == true
      }
      let hoped = revived == nil ? 0 : workload.wanted - lost.count
      var needed = min(workload.wanted, residents.count)
      if let outlook {
        needed = outlook.isGivenUp ? 0 : max(0, baseline(workload) - outlook.staysDown)
      }
      let isSound = outlook.map { $0.staysDown == 0 && needed >= $0.wanted } ?? false
      if isSound ? !isBack(workload, with: needed) : workload.readyCount < needed {
        var wait = wait(for: workload, at: now)
        wait.isOptional = false
        return wait
      }
      let before = max(baseline(workload), min(workload.wanted, outlook?.expected ?? 0))
      let expected = max(hoped, before - (outlook?.staysDown ?? 0))
      guard workload.readyCount < expected, isComing(workload, since: start, at: now) else {
        return nil
      }
      var wait = wait(for: workload, isComing: true, at: now)
      wait.isOptional = true
      return wait
    }
  }

  /// Lets the members on all agents count again, once no drain is in progress.
  package mutating func endDrains(_ agents: some Sequence<Departure>) {
    for agent in agents { markReturned(agent) }
    givenUp = [:]
  }

  private func isBack(_ workload: Workload, with needed: Int) -> Bool {
    // The plans of a service that was short before cannot be complete.
    readyCount(workload) >= needed
      && (workload.scheduler == .idle || needed < outlooks[workload.id]?.wanted ?? 0)
  }

  private func isComing(_ workload: Workload, since start: Int64, at now: Int64) -> Bool {
    guard !isFailing(workload) else { return false }
    // Only Marathon says why it launches nothing, and only once it has had an offer.
    let isQueued =
      workload.queue != nil && !isRefused(workload, since: start, at: now)
      && now - start < Self.patience.none
    return isQueued || hasStartingMember(workload, at: now)
  }

  /// Returns the wait for a workload, or nil if it was given up and nothing is on its way.
  func waitIfComing(_ workload: Workload, away: Departure? = nil, since start: Int64, at now: Int64)
    -> Wait?
  {
    let wait = wait(for: workload, away: away, at: now)
    return wait.isOptional && !isComing(workload, since: start, at: now) ? nil : wait
  }
}
