import ForgeDCOS
package import ForgeEngine
package import ForgeHealth
package import ForgeModel
package import ForgeNodeProtocol
package import ForgePlanning
package import ForgePorts
package import ForgeSupport

/// The last look of a command: the wait until the workloads that it has disturbed are back.
package final class Comeback: Sendable {
  private let spec: ClusterSpec
  private let context: ForgeContext
  private let reader: WorkloadReader
  private let ledger: Locked<DrainLedger>
  private let departures: [Departure]
  private let revived: Set<IPv4Address>?
  private let hasPromises: Bool
  /// The agents that the command boots, and the seconds for which their old tasks are doubted.
  private let booted: Set<IPv4Address>
  private static let reconciliation: Int64 = 30
  private let firstLook = Locked<Int64?>(nil)
  private let lastSeen = Locked<[WorkloadHealth]?>(nil)

  package init(
    after plan: Plan, of spec: ClusterSpec, ledger: Locked<DrainLedger>, reader: WorkloadReader,
    context: ForgeContext
  ) {
    self.spec = spec
    self.context = context
    self.reader = reader
    self.ledger = ledger
    departures = Array(plan.departures.values)
    revived = plan.revivedAgents
    hasPromises = !plan.outlooks.isEmpty
    let bootsAll = plan.steps.contains { [.createSnapshot, .revertSnapshot].contains($0.id.kind) }
    let started = Set(plan.steps.filter { $0.id.kind == .start }.map(\.id.node))
    booted = Set(spec.nodes.filter { bootsAll || started.contains($0.name) }.map(\.address))
  }

  /// The workloads that were short at the last look, or nil if there was none.
  package var short: [WorkloadHealth]? { lastSeen.withLock(\.self) }

  /// Waits until they are back, or throws. Returns a warning if Marathon could not be asked about
  /// workloads that were promised nothing.
  package func wait(until deadline: Moment, onChange: (String) -> Void) async throws(ForgeError)
    -> [String]
  {
    let start = context.clock.now
    let began = context.clock.wallMilliseconds / 1000
    var hoped = start
    return try await context.poll(
      until: deadline, every: .backoff(from: .milliseconds(250), upTo: .seconds(2)),
      onChange: { status, _ in onChange(status) },
      { () async throws(ForgeError) -> PollResult<[String]> in
        let now = context.clock.now
        let isLate = now.since(start) >= spec.limits.join
        let listing: WorkloadListing
        do throws(ForgeError) {
          listing = try await look()
        } catch {
          guard error.category != .interrupted else { throw error }
          let silence = failure("Marathon does not answer", error.observed, [.run("diagnose")])
          if !hasPromises, now.since(start) >= .seconds(30) {
            return .done(["the workloads were not checked: \(silence.summary)"])
          }
          let isStalled = now.since(hoped) >= spec.dcos.version.stallLimit
          return isLate || isStalled ? .failed(silence) : .pending(silence.summary, silence)
        }
        let waits = ledger.withLock { $0.comeback(listing, revived: revived, since: began) }
        guard let first = waits.first else { return .done([]) }
        if waits.contains(where: { $0.prospect != .none }) { hoped = now }
        let missing = waits.filter { !$0.isOptional }
        let error = failure(missing)
        let lost = Set((short ?? []).filter(\.lacksVolume).map(\.id))
        guard !isLate, now.since(hoped) < spec.dcos.version.stallLimit,
          hasPromises || !waits.allSatisfy({ lost.contains($0.workload) })
        else { return missing.isEmpty ? .done([]) : .failed(error) }
        let more = waits.count > 1 ? " (and \(waits.count - 1) more)" : ""
        return .pending("\(first.workload): \(first.text)" + more, error)
      })
  }

  /// Lists the workloads once, and remembers those that are short.
  @discardableResult
  package func look() async throws(ForgeError) -> WorkloadListing {
    var listing = try await reader.read { workload in
      revived != nil || ledger.withLock { $0.hasDisturbed(workload) }
    }
    doubtTasksFromBeforeBoot(in: &listing)
    ledger.withLock {
      $0.endDrains(departures)
      $0.record(&listing)
    }
    var short: [WorkloadHealth] = []
    if listing.workloads.contains(where: { $0.readyCount < $0.wanted || $0.scheduler != .idle }) {
      let domains = (try? await context.hypervisors.domains()) ?? []
      let vms = ClusterIdentity(spec).owned(among: domains).map(\.metadata)
      let agents = WorkloadHealth.Agents(of: spec, vms: vms)
      short = listing.health(agents).filter { $0.cause != nil }
    }
    lastSeen.withLock { $0 = short }
    return listing
  }

  /// Marathon lists a task as it last knew it, until the agent has reported its end. The doubt is
  /// brief, because clocks differ, and the tasks of a VM that was only paused do go on.
  private func doubtTasksFromBeforeBoot(in listing: inout WorkloadListing) {
    let now = listing.time
    let first = firstLook.withLock { first in
      first = first ?? now
      return first ?? now
    }
    guard !booted.isEmpty, now - first < Self.reconciliation else { return }
    let began = now - context.clock.now.since(context.start).wholeSeconds
    for (index, workload) in listing.workloads.enumerated() {
      for (place, member) in workload.members.enumerated()
      where member.isReady && member.started ?? now < began
        && member.address.map(booted.contains) == true
      {
        listing.workloads[index].members[place].condition = .pending
        listing.workloads[index].members[place].started = now
      }
    }
  }

  private func failure(_ waits: [DrainLedger.Wait]) -> ForgeError {
    let known = Dictionary((short ?? []).map { ($0.id, $0) }) { first, _ in first }
    let lines = waits.map { wait in
      "\(wait.workload) " + (known[wait.workload]?.shortage?.summary ?? "has \(wait.text)")
    }
    var next = waits.first.flatMap { known[$0.workload]?.next } ?? []
    if waits.count > 1 || next.isEmpty { next.append(.run("status", to: "see what each needs")) }
    let ids = waits.map(\.workload)
    return failure(
      "\(ids.brief) \(ids.count == 1 ? "is" : "are") not back", lines.joined(separator: "\n"), next)
  }

  private func failure(_ summary: String, _ observed: String, _ next: [Remedy]) -> ForgeError {
    ForgeError(
      .timeout, summary, on: spec.name, observed: observed, next: next,
      note: "all other work of the command is done", disposition: .final, code: .workloadNotBack)
  }
}

extension DCOSVersion {
  /// The time after which a wait without any prospect ends. DC/OS's Marathon declines an offer for
  /// five minutes, so it may not see sooner that an agent has left a maintenance window.
  package var stallLimit: Duration { .seconds(drainsAgents ? 180 : 360) }
}
