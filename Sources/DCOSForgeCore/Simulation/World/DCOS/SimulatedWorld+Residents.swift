import ForgeModel
import ForgeNodeProtocol

/// A Marathon app with one instance, which has a persistent volume.
struct ResidentApp: Hashable, Sendable {
  /// The app's path without the leading slash.
  let name: String
  /// The Mesos ID of the agent that has the volume.
  var agentID: String
  var agent: NodeName
  /// The volume's persistence ID.
  var volume: String
}

extension SimulatedNode {
  /// The directory in which Mesos keeps the persistent volumes of the root disk.
  static let volumesPath = "/var/lib/mesos/slave/volumes/roles/slave_public/"

  /// The IDs of the persistent volumes that resident apps have on this node.
  var residentVolumes: [String] {
    files.keys.filter { $0.hasPrefix(Self.volumesPath) }
      .map { String($0.dropFirst(Self.volumesPath.count).prefix { $0 != "/" }) }.sorted()
  }
}

extension SimulatedWorld {
  /// Starts an app on an agent, where it writes `content` to a new persistent volume.
  ///
  /// Returns false, and does nothing, unless Mesos offers the agent's resources.
  @discardableResult
  mutating func startResidentApp(_ name: String, on agent: NodeName, writing content: String)
    -> Bool
  {
    guard let node = node(agent), node.isUp, let address = node.address,
      ensemble.registered.contains(address), !ensemble.drained.contains(address)
    else { return false }
    marathon.volumeCount += 1
    let volume = "\(name)#data#\(marathon.volumeCount)"
    marathon.residents[name] = ResidentApp(
      name: name, agentID: agentID(address), agent: agent, volume: volume)
    machines[node.disk]?.files[SimulatedNode.volumesPath + volume + "/data"] = .bytes(
      Array(content.utf8))
    return true
  }

  /// Returns the IDs of the agent's persistent volumes, of resident apps and of `hasVolume` faults.
  func persistentVolumes(on agent: NodeName?) -> [String] {
    var ids = agent.flatMap(node)?.residentVolumes ?? []
    for case .hasVolume(agent, let id) in faults { ids.append(id) }
    return ids
  }
}
