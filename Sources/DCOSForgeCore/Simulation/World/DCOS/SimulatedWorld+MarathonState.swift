import ForgeModel

/// Marathon's state in ZooKeeper, which decides what becomes of an offered persistent volume. It is
/// a part of ``SimulatedData/content``, so that backups, snapshots and elections carry it along.
extension SimulatedData {
  private static let frameworkPrefix = "framework="

  var words: [String] { content.split(separator: " ").map(String.init) }

  /// Marathon's framework ID, which masters that start without data do not inherit.
  var framework: String? { words.first { $0.hasPrefix(Self.frameworkPrefix) } }

  var volumes: [String] { words.filter { $0.contains("#") } }

  mutating func add(_ word: String) {
    content += " " + word
    transactions += 1
  }

  mutating func remove(_ volumes: [String]) {
    content = words.filter { !volumes.contains($0) }.joined(separator: " ")
    transactions += 1
  }

  fileprivate mutating func register(framework number: Int) {
    add(Self.frameworkPrefix + "\(number)")
  }
}

extension SimulatedWorld {
  /// The data that Marathon has loaded, or nil while ZooKeeper has no leader.
  var marathonData: SimulatedData? { ensemble.leader.flatMap(disk).flatMap { machines[$0]?.data } }

  mutating func commit(_ change: (inout SimulatedData) -> Void) {
    guard var data = marathonData else { return }
    change(&data)
    for disk in ensemble.serving.compactMap(disk) { machines[disk]?.data = data }
  }

  /// Gives a Marathon that has just started without data its framework ID.
  mutating func registerMarathon() {
    guard ensemble.mesosLeader != nil, marathonData?.framework == nil else { return }
    marathon.frameworkCount += 1
    commit { [number = marathon.frameworkCount] in $0.register(framework: number) }
  }

  /// Destroys the offered volumes of Marathon's framework that its data lacks
  /// (`OfferMatcherReconciler.scala`). Mesos then deletes their directories (`slave.cpp`).
  mutating func destroyUnknownVolumes(on agents: [IPv4Address]) {
    guard let data = marathonData, let framework = data.framework else { return }
    let known = Set(data.volumes)
    let isUnknown = { [marathon] in marathon.frameworks[$0] == framework && !known.contains($0) }
    marathon.residents = marathon.residents.filter {
      $1.state == .released || !isUnknown($1.volume)
    }
    for node in agents.compactMap(disk).compactMap({ machines[$0] }) where node.isUp {
      for volume in node.residentVolumes where isUnknown(volume) {
        let path = SimulatedNode.volumesPath + volume
        for file in node.files.keys where file == path || file.hasPrefix(path + "/") {
          machines[node.disk]?.files[file] = nil
        }
        let isEmpty = node.files[path + "/data"].map { $0.count == 0 } ?? true
        if !isEmpty { marathon.destroyedVolumes.append(volume) }
      }
    }
  }

  /// Starts a new app that writes its agent's name and its own to a persistent volume. Returns the
  /// app's name, or nil if the agent takes no tasks.
  @discardableResult
  mutating func deployApp(on agent: NodeName) -> String? {
    let app = "app\(marathon.volumeCount + 1)x"
    return startResidentApp(app, on: agent, writing: "\(agent):\(app)") ? app : nil
  }
}
