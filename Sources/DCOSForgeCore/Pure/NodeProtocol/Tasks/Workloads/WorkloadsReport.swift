package import ForgeModel
import ForgeSupport

/// Marathon's apps and pods, and what has to be asked next about the other workloads. A member is
/// still taken for ready here if only its checks or its age speak against it.
package struct WorkloadsReport: Hashable, QueryReport {
  package static let query = ClusterQuery.workloads

  package struct Framework: Hashable, Sendable {
    package var id: String
    var name: String
    var isActive: Bool
  }

  /// The app that schedules a service of DC/OS's SDK.
  private struct SchedulerApp: Hashable {
    var id: String
    var portIndex: Int
  }

  private struct Apps: Decodable { var apps: [MarathonApp] }

  private struct Deployment: Decodable {
    struct Step: Decodable { var actions: [Action]? }
    struct Action: Decodable { var action, pod: String? }
    var steps: [Step]?
    var affectedApps: [String]?
  }

  /// The workloads by kind and ID, without the apps of a trial.
  package var workloads: [Workload]
  /// The frameworks other than DC/OS's Marathon that may have tasks.
  package let frameworks: [Framework]
  /// The addresses of the agents whose resources Mesos offers.
  package let activeAgents: Set<IPv4Address>
  private let addresses: [String: IPv4Address]
  private let schedulers: [String: SchedulerApp]

  package init(_ report: NodeReport, from address: IPv4Address, on node: NodeName)
    throws(ForgeError)
  {
    func read<Value: Decodable>(_ kind: ClusterQuery.Request.Kind, as type: Value.Type)
      throws(ForgeError) -> Value
    {
      try report.answer(to: kind).answer(type, from: "Marathon", on: node)
    }
    let apps = try read(.appStatus, as: Apps.self).apps
    let deployments = try read(.deployments, as: [Deployment].self)
    let deploying = Set(deployments.flatMap { $0.affectedApps ?? [] })
    let actions = deployments.flatMap { $0.steps ?? [] }.flatMap { $0.actions ?? [] }
    let restarting = Set(actions.filter { $0.action == "RestartPod" }.map(\.pod))
    let pods = try read(.podStatus, as: [MarathonPod].self).map {
      $0.workload(isRestarting: restarting.contains($0.id))
    }
    let waiting = try read(.queue, as: MarathonQueue.self).waiting
    workloads = (apps.map(\.workload) + pods).filter { !$0.id.hasPrefix(TrialRequest.prefix) }
      .sorted { $0.id < $1.id }
    guard
      workloads.allSatisfy({ app in
        app.id.hasPrefix("/") && Workload.isPlain(app.id, allowing: "./-")
          && app.members.allSatisfy { Workload.isPlain($0.id, allowing: "._-") }
      })
    else { throw .queryFailure(from: "Marathon", on: node, "an app or a task has a malformed ID") }

    let summary = try MesosSummary(report, from: address, on: node)
    frameworks = summary.frameworks.filter {
      $0.name != "marathon" && ($0.name != FrameworkTasks.metronome || $0.tasks != 0)
    }.map { Framework(id: $0.id, name: $0.name, isActive: $0.active ?? false) }
    let agents = summary.slaves.compactMap { slave in IPv4Address(slave.address).map { (slave, $0) }
    }
    addresses = Dictionary(agents.map { ($0.id, $1) }) { first, _ in first }
    let active = Dictionary(agents.filter(\.0.isActive).map { ($1, $0.id) }) { first, _ in first }
    activeAgents = Set(active.keys)
    schedulers = apps.reduce(into: [:]) { schedulers, app in
      guard let labels = app.labels, labels.api != nil else { return }
      let portIndex = labels.portIndex.flatMap(NodeNumbers.Port.read) ?? 0
      for name in [labels.service, labels.framework].compactMap(\.self) {
        schedulers[name] = SchedulerApp(id: app.id, portIndex: portIndex)
      }
    }

    for index in workloads.indices {
      workloads[index].isDeploying = deploying.contains(workloads[index].id)
      workloads[index].queue = waiting[workloads[index].id]
      workloads[index].members = workloads[index].members.map { member in
        var member = member
        member.address = member.agentID.flatMap { addresses[$0] } ?? member.address
        // Another agent has taken the address, so this one is gone whatever Marathon believes.
        if member.isRunning, let id = member.agentID,
          member.address.flatMap({ active[$0] }) ?? id != id
        {
          member.condition = .unreachable
        }
        return member
      }
    }
  }

  package mutating func add(_ tasks: FrameworkTasks) {
    let names = Dictionary(grouping: frameworks, by: \.name)
    workloads += frameworks.flatMap { framework in
      tasks.workloads(
        of: framework, isNameShared: names[framework.name]?.count != 1,
        schedulerApp: schedulers[framework.name]?.id, agents: addresses)
    }.sorted { $0.id < $1.id }
    plans = workloads.reduce(into: [:]) { [schedulers] plans, app in
      guard let member = app.members.first(where: \.isRunning), let host = member.address,
        let scheduler = schedulers.values.first(where: { $0.id == app.id }),
        let port = member.hostPorts.dropFirst(scheduler.portIndex).first
      else { return }
      plans[app.id] = "http://\(host):\(port)/v1/plans/"
    }
  }

  // MARK: further questions

  private static let planNames = ["deploy", "recovery"]

  /// The URL below which each running scheduler of the SDK has its plans, by its app's ID.
  private var plans: [String: String] = [:]

  /// The paths of the old definitions that running tasks have. Those never change.
  package var versionPaths: Set<String> {
    Set(workloads.flatMap { app in app.members.compactMap { Self.versionPath(of: $0, app) } })
  }

  private static func versionPath(of member: Workload.Member, _ app: Workload) -> String? {
    guard app.kind == .app, member.isRunning, let version = member.oldVersion,
      Workload.isPlain(version, allowing: ".:-")
    else { return nil }
    return "/v2/apps\(app.id)/versions/\(version)"
  }

  /// Gives the tasks of old versions their own checks, by ``versionPaths``.
  package mutating func apply(versions: [String: Checks]) {
    for (index, app) in workloads.enumerated() {
      for (place, member) in app.members.enumerated() {
        guard let checks = Self.versionPath(of: member, app).flatMap({ versions[$0] }) else {
          continue
        }
        workloads[index].members[place].checks = checks
      }
    }
  }

  /// The URLs of the readiness checks that ``judge(answers:)`` needs to know.
  package var urlsToProbe: Set<String> {
    Set(workloads.lazy.flatMap(\.members).flatMap(\.urlsToProbe))
  }

  /// The URLs of the plans that ``judge(answers:)`` needs to know, with their bodies.
  package var planURLs: Set<String> {
    let schedulers = workloads.compactMap { $0.schedulerApp.flatMap { plans[$0] } }
    return Set(schedulers.flatMap { url in Self.planNames.map { url + $0 } })
  }

  package mutating func judge(answers: [String: HTTPResult]) {
    for (index, workload) in workloads.enumerated() {
      for place in workload.members.indices {
        workloads[index].members[place].judge(answers: answers)
      }
      guard let app = workload.schedulerApp, workload.scheduler == .idle else { continue }
      for name in Self.planNames {
        workloads[index].judge(plan: name, plans[app].flatMap { answers[$0 + name] })
      }
    }
  }
}

extension Workload {
  private struct Plan: Decodable {
    struct Phase: Decodable { var steps: [Step]? }
    struct Step: Decodable {
      var name, status: String

      var isStarting: Bool { status == "STARTING" || status == "STARTED" }
      /// The step `node-0:[server]` launches the task `node-0-server`, and ends once that is ready.
      var taskPrefix: String { String(name.prefix { $0 != ":" }) + "-" }
    }
    var phases: [Phase]?
  }

  /// The statuses are those of the SDK's `PlansQueries.java`. A scheduler of several services has
  /// no plans at this path.
  fileprivate mutating func judge(plan name: String, _ answer: HTTPResult?) {
    let state: Scheduler =
      switch answer?.http {
      case 200, 404: .idle
      case 202: .busy("its \(name) plan is not complete")
      case 417: .busy("its \(name) plan has errors")
      default: .away
      }
    if scheduler == .idle { scheduler = state }
    guard state != .idle, let plan = ReportText.decode(Plan.self, from: answer?.text ?? "") else {
      return
    }
    let steps: [Plan.Step] = (plan.phases ?? []).flatMap { $0.steps ?? [] }
    let starting = steps.filter(\.isStarting).map(\.taskPrefix)
    for (index, member) in members.enumerated()
    where member.isReady && starting.contains(where: member.taskName.hasPrefix) {
      members[index].condition = .pending
    }
  }
}

extension Checks {
  /// Reads the checks of one version of an app, or returns nil if Marathon no longer has it.
  package init?(definition: HTTPResult) {
    guard definition.isGood, let app = ReportText.decode(MarathonApp.self, from: definition.text)
    else { return nil }
    self = app.checks
  }
}

/// The workloads at one time, with their members judged.
package struct WorkloadListing: Sendable {
  package var workloads: [Workload]
  /// The time of the listing, in seconds since 1970.
  package var time: Int64
  /// The IDs of all workloads of the cluster, also of those that were not asked for.
  package var ids: Set<String>
  /// The addresses of the agents whose resources Mesos offers.
  package var activeAgents: Set<IPv4Address> = []
  /// The agents' room and volumes, if they were needed and Mesos has listed them.
  package var agents: AgentsReport?
  package var sightings = Sightings()

  package init(_ workloads: [Workload], at time: Int64) {
    self.workloads = workloads
    self.time = time
    ids = Set(workloads.map(\.id))
  }
}
