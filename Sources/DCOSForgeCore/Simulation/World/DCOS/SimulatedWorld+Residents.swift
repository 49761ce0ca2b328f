import ForgeModel
import ForgeNodeProtocol

/// A Marathon app with one instance, which has a persistent volume.
struct ResidentApp: Hashable, Sendable {
  /// The app's path without the leading slash.
  let name: String
  var agentID: String
  var agent: NodeName
  var host: IPv4Address
  /// The volume's persistence ID.
  var volume: String
  var state = State.running
  var launchCount = 1

  /// The state of the instance as Marathon knows it.
  enum State: Hashable, Sendable {
    /// Not reported as ended, although its agent may be unreachable.
    case running
    /// Ended, and waiting for an offer of its volume.
    case waiting
    /// Waiting for an offer of any agent, because Marathon has forgotten the volume.
    case released
  }

  /// Returns a volume ID as Marathon makes it, with the number in place of a random UUID.
  static func volume(of app: String, number: Int) -> String {
    "\(app)#data#00000000-0000-4000-8000-\(100_000_000_000 + number)"
  }

  var taskID: String { "\(name).\(volume.split(separator: "#").last ?? "")" }
  var launchID: String { "\(taskID).\(launchCount)" }
}

extension SimulatedNode {
  /// The directory in which Mesos keeps the persistent volumes of the root disk.
  static let volumesPath = "/var/lib/mesos/slave/volumes/roles/slave_public/"

  var residentVolumes: [String] {
    files.keys.filter { $0.hasPrefix(Self.volumesPath) }
      .map { String($0.dropFirst(Self.volumesPath.count).prefix { $0 != "/" }) }.sorted()
  }
}

extension SimulatedWorld {
  /// Starts an app that writes `content` to a new persistent volume. Returns false, and does
  /// nothing, unless Mesos offers the agent's resources.
  @discardableResult
  mutating func startResidentApp(_ name: String, on agent: NodeName, writing content: String)
    -> Bool
  {
    guard let node = node(agent), node.isUp, let address = node.address,
      offeringAgents.contains(address), !isInMaintenance(address)
    else { return false }
    marathon.volumeCount += 1
    let volume = ResidentApp.volume(of: name, number: marathon.volumeCount)
    registerMarathon()
    commit { $0.add(volume) }
    marathon.frameworks[volume] = marathonData?.framework
    marathon.residents[name] = ResidentApp(
      name: name, agentID: agentID(address), agent: agent, host: address, volume: volume)
    machines[node.disk]?.files[SimulatedNode.volumesPath + volume + "/data"] = .bytes(
      Array(content.utf8))
    return true
  }

  /// Returns the IDs of the agent's persistent volumes. The Mesos leader also remembers those of
  /// the agent with the ID `listed` after its VM is gone.
  func persistentVolumes(on agent: NodeName?, listedAs listed: String? = nil) -> [String] {
    var ids = agent.flatMap(node)?.residentVolumes ?? []
    ids += marathon.residents.values.filter { $0.agentID == listed && !ids.contains($0.volume) }
      .map(\.volume).sorted()
    for case .hasVolume(agent, let id) in faults { ids.append(id) }
    return ids
  }

  // MARK: Marathon's reactions

  /// Applies a Mesos call to the agent's tasks. `isListed` is false if the agent was unreachable.
  mutating func endResidentTasks(after call: OperatorCall, isListed: Bool, on master: SimulatedNode)
  {
    let version = DCOSVersion(release(of: master)) ?? .default
    // The fix of MESOS-9545, which reports such tasks as gone, is in DC/OS 1.12.5 and from 1.13.5.
    let reportsUnreachableTasks =
      version >= DCOSVersion(1, 13, 5) || version == DCOSVersion(1, 12, 5)
    // Marathon ignores updates for a task that has ended (`Task.scala`).
    for (name, app) in marathon.residents where app.agentID == call.agent && app.state == .running {
      switch call {
      case .drain: marathon.residents[name]?.state = .waiting
      case .markGone where isListed || reportsUnreachableTasks:
        // `shouldAbandonReservation` in `InstanceUpdater.scala` arrived with Marathon 1.8.
        marathon.residents[name]?.state = version < DCOSVersion(1, 13, 0) ? .waiting : .released
      default: break
      }
    }
    launchResidentApps()
  }

  /// Starts the instances whose volumes are offered again, and gives released ones an empty volume.
  mutating func launchResidentApps() {
    guard marathon.volumeCount > 0 else { return }
    let offering = offeringAgents
    let released = marathon.residents.values.filter { $0.state == .released }.map(\.volume)
    if !released.isEmpty { commit { $0.remove(released) } }
    destroyUnknownVolumes(on: offering)
    let open = offering.filter { !isInMaintenance($0) }
    for app in marathon.residents.values.sorted(by: { $0.name < $1.name }) {
      if app.state == .released {
        guard let agent = open.compactMap(name).first(where: { node($0)?.isUp == true })
        else { continue }
        startResidentApp(app.name, on: agent, writing: "")
      } else if let node = node(app.agent), node.residentVolumes.contains(app.volume),
        let address = node.address, open.contains(address)
      {
        let id = agentID(address)
        if app.state == .waiting { marathon.residents[app.name]?.launchCount += 1 }
        marathon.residents[app.name]?.state = .running
        marathon.residents[app.name]?.agentID = id
      }
    }
  }

  /// Simulates `POST /v2/tasks/delete?wipe=true`, and returns the script's output.
  mutating func release(_ instances: [ResidentInstance], through master: SimulatedNode) -> String {
    if let error = marathonError(on: master) {
      return ResidentsReport.text(tasks: error, pods: error)
    }
    let ids = Set(instances.map(\.id))
    for (name, app) in marathon.residents where ids.contains(app.taskID) && app.state != .released {
      if let node = node(app.agent), !node.isGone, node.residentVolumes.contains(app.volume) {
        violation = "volumes: \(app.volume) is released, but \(app.agent) can still offer it"
      }
      marathon.residents[name]?.state = .released
      change(.changed(master.name, "released \(name)"))
    }
    launchResidentApps()
    // Marathon 1.6 and 1.7 show an instance that waits as staging (`TaskConversion.scala`).
    let isOld = DCOSVersion(release(of: master)) ?? .default < DCOSVersion(1, 13, 0)
    let tasks = marathon.residents.values.filter { $0.state != .released }.map { app in
      let state = app.state == .running ? "TASK_RUNNING" : isOld ? "TASK_STAGING" : "TASK_KILLED"
      return """
        {"id":"\(app.taskID)","appId":"/\(app.name)","slaveId":"\(app.agentID)",\
        "host":"\(app.host)","state":"\(state)",\
        "localVolumes":[{"persistenceId":"\(app.volume)"}]}
        """
    }
    return ResidentsReport.text(
      tasks: HTTPResult(url: "", text: #"{"tasks":[\#(tasks.sorted().joined(separator: ","))]}"#),
      pods: HTTPResult(url: "", text: "[]"))
  }
}

extension ResidentsRequest: SimulatedTask {
  func simulate(_ run: TaskRun) async throws(ForgeError) -> CommandResult {
    try await run.work(.milliseconds(200)) { .printed($0.release(released, through: $1)) }
  }
}
