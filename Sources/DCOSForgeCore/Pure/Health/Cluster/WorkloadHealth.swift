package import ForgeModel
package import ForgeNodeProtocol
import ForgeSupport

/// How many of a workload's members are ready, and why the others are not.
package struct WorkloadHealth: Hashable, Sendable {
  package let id: String
  package let name: String
  package let kind: Workload.Kind
  package let wanted: Int
  package let ready: Int
  /// The number of members that wait for an agent that `drain` keeps out of service.
  package let drained: Int
  /// Why it is short, or nil if it is not.
  package private(set) var cause: String?
  package private(set) var next: [Remedy] = []
  /// Whether it has been short for longer than a start takes.
  package private(set) var isOverdue = false
  /// Whether a member waits for a persistent volume that no agent has.
  package private(set) var lacksVolume = false
  /// Whether the ``cause`` is that Marathon declines all offers.
  package private(set) var isRefused = false
  private let noun: String

  /// The seconds in which a scheduler launches a task that fits.
  private static let launchTime: Int64 = 60

  /// The agents of the cluster file, and what is known of those that are out.
  package struct Agents: Sendable {
    fileprivate let names: [IPv4Address: NodeName]
    fileprivate let master: NodeSpec?
    fileprivate var drained: Set<NodeName>
    /// The agents with an unfinished wipe, which may yet get their volumes back.
    fileprivate var beingWiped: Set<NodeName>

    package init(of spec: ClusterSpec, vms: [VMMetadata]) {
      names = Dictionary(spec.nodes.map { ($0.address, $0.name) }) { first, _ in first }
      master = spec.nodes(.master).first
      drained = Set(vms.filter { $0.drain != nil }.map(\.node))
      beingWiped = Set(vms.filter { $0.isWipingSystemDisk || $0.isPendingReplacement }.map(\.node))
    }

    package init(of spec: ClusterSpec, _ health: ClusterHealth) {
      self.init(of: spec, vms: [])
      drained = Set(health.nodes.filter { $0.drain != nil }.map(\.node))
      beingWiped = Set(health.unfinishedWipes.compactMap { NodeName($0.subject) })
    }
  }

  package init(_ workload: Workload, in listing: WorkloadListing, _ agents: Agents) {
    func agent(_ member: Workload.Member) -> NodeName? {
      member.address.flatMap { agents.names[$0] }
    }
    id = workload.id
    name = workload.name
    kind = workload.kind
    noun = workload.noun
    wanted = workload.wanted
    ready = workload.readyCount
    func isDrained(_ member: Workload.Member) -> Bool {
      agent(member).map(agents.drained.contains) == true
    }
    let waiting = workload.members.filter {
      workload.isStateful && !$0.mayServe
        && (isDrained($0) || $0.address.map(listing.activeAgents.contains) != true)
    }
    let displaced =
      workload.demand.isOnePerAgent ? min(workload.queue?.count ?? 0, agents.drained.count) : 0
    drained = min(max(0, wanted - ready), max(displaced, waiting.count(where: isDrained)))
    let isBusy = if case .busy = workload.scheduler { true } else { false }
    guard ready < wanted || isBusy, workload.kind != .job else { return }

    let now = listing.time
    let queued = workload.queue.flatMap { now - ($0.since ?? 0) < Self.launchTime ? $0.count : nil }
    let starting = workload.members.count { $0.isStarting(at: now) } + (queued ?? 0)
    let failure = workload.recentFailure(at: now)
    isOverdue = ready + starting < wanted || failure != nil && ready < wanted
    let lost = listing.membersWithoutVolumes(of: workload) { agents.names[$0] != nil }.filter {
      agent($0).map(agents.beingWiped.contains) != true
    }
    let logs = Remedy.run(["logs", "--app", workload.schedulerApp ?? name], to: "read its output")
    if let member = lost.first {
      lacksVolume = isOverdue
      cause = "it waits for \(lost.count.of("persistent volume")) that no agent has"
      next = Self.remedies(forLost: member, of: workload, isInFile: agent(member) != nil, agents)
    } else if let name = waiting.lazy.compactMap(agent).first {
      let isDrained = agents.drained.contains(name)
      let part = workload.hasVolumes ? "its volume is" : "a member was"
      cause = "\(part) on \(name), which " + (isDrained ? "is drained" : "takes no tasks")
      next = [
        .run(isDrained ? ["drain", name, "--undo"] : ["start", name], to: "bring that back")
      ]
    } else if let member = workload.members.first(where: { $0.condition == .unreachable }) {
      cause = "a \(noun) is on \(agent(member)?.description ?? "an agent"), which does not respond"
      next = [.run("repair", to: "see what that needs")]
    } else if let failure {
      (cause, next) = ("its last task failed: \(failure.message)", [logs])
    } else if let reason = workload.queue?.reason {
      (cause, isRefused) = ("Marathon cannot launch another: \(reason)", true)
      next = [.run("services", to: "see the room on each agent")] + Self.undoing(agents)
    } else if workload.members.contains(where: { $0.condition == .failing }) {
      (cause, next) = ("a \(noun) fails its health check", [logs])
    } else if workload.members.contains(where: { $0.condition == .pending }) {
      (cause, next) = ("a \(noun) is not ready, judged by \(workload.signal)", [logs])
    } else if case .busy(let text) = workload.scheduler {
      (cause, next) = (text, [logs] + Self.undoing(agents))
    } else {
      cause = (workload.isMarathons ? "Marathon" : "its scheduler") + " has not launched another"
      next = [.run("services", to: "see the room on each agent")] + Self.undoing(agents)
    }
  }

  private static func undoing(_ agents: Agents) -> [Remedy] {
    agents.drained.isEmpty
      ? [] : [.run(["drain", agents.drained.sorted(), "--undo"], to: "return what is drained")]
  }

  private static func remedies(
    forLost member: Workload.Member, of app: Workload, isInFile: Bool, _ agents: Agents
  ) -> [Remedy] {
    let release = agents.master.map { master in
      let url = "http://\(master.address):8080" + app.killPath(of: member, wiping: true)
      return AdvisedCommand.dcosforge(["exec", master.name, "--", "curl", "-fsS", "-XDELETE", url])
    }
    return [
      isInFile
        ? .external(.restoreVolume, "bring back the disk that has it", command: .dcosforge("disks"))
        : .edit("put its agent back into the cluster file, and run \(dcosforge: "up")"),
      .external(
        .useOtherTool, "if it is lost for good, start that replica empty", command: release,
        erasing: "its volume, if that returns"),
    ]
  }

  /// Its state, such as `has 1 of 2 replicas ready`.
  package var state: String { "has \(ready) of \(wanted.of(noun)) ready" }

  /// The shortage with its ways out, or nil if there is none.
  package var shortage: ForgeError? {
    cause.map { ForgeError(.refused, "\(state): \($0)", on: id, next: next, disposition: .final) }
  }
}

extension WorkloadListing {
  package func health(_ agents: WorkloadHealth.Agents) -> [WorkloadHealth] {
    workloads.filter { $0.wanted > 0 }.map { WorkloadHealth($0, in: self, agents) }
  }

  /// Returns the members whose persistent volumes no agent has. An agent that Mesos does not list
  /// may still have them if `isExpected` says that one belongs at its address.
  package func membersWithoutVolumes(
    of workload: Workload, isExpected: (IPv4Address) -> Bool = { _ in true }
  ) -> [Workload.Member] {
    guard let agents, agents.agents != nil else { return [] }
    return workload.members.filter { member in
      guard !member.volumes.isEmpty, !member.mayServe, let address = member.address else {
        return false
      }
      let listed = agents.agents(at: address)
      guard let agent = listed.first(where: \.isActive) ?? listed.first else {
        return !isExpected(address) && !agents.awaits(address, id: member.agentID)
      }
      return !Set(agent.volumes.map(\.id)).isSuperset(of: member.volumes)
    }
  }
}

extension Workload {
  /// Marathon's longest default delay of a launch, in seconds.
  private static let longestDelay: Int64 = 300

  /// Returns the last failure, unless it is old or a later task has become ready.
  package func recentFailure(at now: Int64) -> Failure? {
    guard let failure = lastFailure, let time = failure.time,
      now - time < checks.startTime + Self.longestDelay,
      !members.contains(where: { $0.isReady && $0.started ?? 0 > time })
    else { return nil }
    return failure
  }
}
