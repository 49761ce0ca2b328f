import ForgeDCOS
import ForgeModel
import ForgeNodeProtocol
import ForgePorts

/// The parts of Marathon that dcosforge uses to run a trial task on each agent.
struct SimulatedMarathon: Sendable {
  struct App: Sendable {
    /// The value of the label that marks a trial app, or nil for a user's app.
    var run: String?
    var hostname = ""
    var created = Moment(sinceStart: .zero)
    /// The moment at which a watchdog on a master deletes the trial app.
    var expires: Moment?
  }

  var apps: [String: App] = [:]
  /// The workloads whose replicas are simulated, by name.
  var replicated: [String: SimulatedApp] = [:]
  var launchCount = 0
  /// The apps that have a persistent volume, by name.
  var residents: [String: ResidentApp] = [:]
  /// The number of persistent volumes ever created, which makes each ID unique.
  var volumeCount = 0
  var frameworkCount = 0
  /// The ID of the framework that has reserved each persistent volume.
  var frameworks: [String: String] = [:]
  /// The volumes with content that Marathon has destroyed, because it did not know them.
  var destroyedVolumes: [String] = []
  /// The HTTP status codes with which the next requests fail, in order.
  var errors: [Int] = []
  var fullAgents: Set<IPv4Address> = []
  /// The agents without the task that every other agent runs, and that only the agent knows.
  var idleAgents: Set<IPv4Address> = []
  /// The agents whose CPUs are all reserved for the role `kafka`.
  var reservedAgents: Set<IPv4Address> = []
  /// The agents whose offers Mesos silently withholds, as it does to enforce a quota.
  var unoffered: Set<IPv4Address> = []
  /// Whether agents have persistent volumes of apps that the recreated masters do not know.
  var hasOrphanedVolumes = false

  /// Returns the JSON members for an agent's used and reserved resources. `reserved` is the member
  /// for its usual reservations.
  func usage(of agent: IPv4Address, reserved: String) -> String {
    if reservedAgents.contains(agent) {
      return #""used_resources":{"cpus":0,"mem":0},"used_resources_full":[],"#
        + #""reserved_resources_full":{"kafka":[{"name":"cpus","scalar":{"value":2}}]}"#
    }
    let used = #""used_resources":{"cpus":2,"mem":64},"#
    let volume = #"{"name":"disk","disk":{"persistence":{"id":"db"}}}"#
    let orphaned = #""reserved_resources_full":{"db":[\#(volume)]}"#
    return (fullAgents.contains(agent) ? used : "") + (hasOrphanedVolumes ? orphaned : reserved)
  }
}

extension SimulatedWorld {
  /// Marathon's `max_running_deployments` setting.
  private static let deploymentLimit = 100

  var marathonApps: [String: SimulatedMarathon.App] {
    marathon.apps.filter { entry in entry.value.expires.map { now < $0 } ?? true }
  }

  mutating func runTrial(_ request: TrialRequest, on master: SimulatedNode) -> String {
    marathon.apps = marathonApps
    let expires = now.advanced(by: TrialRequest.inactivityTimeout)
    for (id, app) in marathon.apps where app.run == request.run {
      marathon.apps[id]?.expires = expires
    }
    let isRestoring = master.isFenced || master.rebuild != nil || master.restoreMark != nil
    let refusal = TrialReport.text(refusal: "a restore is pending")
    switch request.part {
    case .check: return isRestoring ? refusal : TrialReport.text(nil)
    case .launch(let apps, let hasVolumes):
      if isRestoring || hasVolumes && marathon.hasOrphanedVolumes { return refusal }
      if let error = marathonError(on: master) { return TrialReport.text(error) }
      for (id, hostname) in apps.sorted(by: { $0.key < $1.key }) where marathon.apps[id] == nil {
        guard marathon.apps.count < Self.deploymentLimit else {
          return TrialReport.text(HTTPResult(http: 403, url: ""))
        }
        marathon.apps[id] = .init(
          run: request.run, hostname: hostname, created: now, expires: expires)
        if awaitsRestore { violation = "trial: \(id) is created while a restore is pending" }
        if let agent = trialAgent(hostname) { change(.changed(agent.name, "trial app")) }
      }
    case .delete(let ids):
      if let error = marathonError(on: master) { return TrialReport.text(error) }
      for id in ids {
        guard let app = marathon.apps.removeValue(forKey: id) else { continue }
        if app.run == nil { violation = "trial: the user's app \(id) is deleted" }
      }
    }
    let entries = marathon.apps.map { appEntry($0.key, $0.value) }.sorted().joined(separator: ",")
    return TrialReport.text(HTTPResult(url: "", text: #"{"apps":[\#(entries)]}"#))
  }

  private var awaitsRestore: Bool {
    let masters = ensemble.members.compactMap { disk(at: $0) }.compactMap { machines[$0] }
    return marathon.hasOrphanedVolumes || masters.contains { $0.isFenced || $0.rebuild != nil }
  }

  mutating func marathonError(on master: SimulatedNode) -> HTTPResult? {
    if faults.contains(.componentFails(master.name, .marathon)) { return Self.refused("") }
    if !getMaster(through: master).isGood { return HTTPResult(http: 503, url: "") }
    return marathon.errors.isEmpty ? nil : HTTPResult(http: marathon.errors.removeFirst(), url: "")
  }

  private func trialAgent(_ hostname: String) -> SimulatedNode? {
    guard let address = IPv4Address(hostname), let key = disk(at: address) else { return nil }
    return machines[key]
  }

  private func appEntry(_ id: String, _ app: SimulatedMarathon.App) -> String {
    let label = app.run.map { #""\#(TrialRequest.label)":"\#($0)""# } ?? ""
    let head = #"{"id":"\#(id)","labels":{\#(label)},"tasks":"#
    guard let agent = trialAgent(app.hostname), let address = agent.address,
      ensemble.registered.contains(address), !ensemble.drained.contains(address),
      !marathon.fullAgents.contains(address), !marathon.unoffered.contains(address),
      !faults.contains(.schedulerDisconnected), !isInMaintenance(address)
    else { return head + "[]}" }
    let isDue = now.since(app.created) >= .seconds(1)
    if isDue, faults.contains(.executorsFail(agent.name)) {
      return head
        + #"[],"lastTaskFailure":{"state":"TASK_FAILED","message":"Executor terminated"}}"#
    }
    let state = isDue && taskWouldStart(on: agent) ? "TASK_RUNNING" : "TASK_STAGING"
    return head + #"[{"id":"\#(id.dropFirst()).1","state":"\#(state)"}]}"#
  }
}

extension TrialRequest: SimulatedTask {
  func simulate(_ run: TaskRun) async throws(ForgeError) -> CommandResult {
    try await run.work(.milliseconds(200)) { .printed($0.runTrial(self, on: $1)) }
  }
}
