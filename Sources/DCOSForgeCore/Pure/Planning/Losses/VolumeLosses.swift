import ForgeModel
import ForgeNodeProtocol
import ForgeSupport

/// The persistent volumes that are lost when an agent's disks are erased, named by their apps.
struct VolumeLosses {
  let inventory: ClusterInventory
  let observed: ObservedCluster

  func losses(on vm: VM, systemDiskOnly: Bool = false) -> [Loss] {
    let metadata = vm.metadata
    guard var volumes = volumes(on: vm) else { return unknownVolumesLoss(metadata) }
    if systemDiskOnly {
      let isOnDataDisk = metadata.dataDisks.contains {
        $0.containsPath("/var/lib/mesos/slave/volumes")
      }
      volumes = volumes.filter { $0.isInWorkDirectory && !isOnDataDisk }
    }
    return losses(of: volumes, on: metadata.node)
  }

  func losses(retiring vm: VM) -> [Loss] {
    let listed = observed.agentList?.agents(at: vm.metadata.address).first?.volumes
    return losses(of: volumes(on: vm) ?? listed ?? [], on: vm.metadata.node).map { loss in
      var loss = loss
      loss.key.kind = .detach
      loss.detail += ", which stays on the kept disks"
      return loss
    }
  }

  /// Returns the VM's persistent volumes, or nil if neither its agent nor Mesos reported them.
  func volumes(on vm: VM) -> Set<PersistentVolume>? {
    if let own = observed.agents[vm.metadata.node] { return own.volumes }
    guard !observed.hasNeverJoined(vm.metadata) else { return [] }
    // Until a new agent has registered, Mesos may list the old one at the same address.
    let listed = observed.listedAgents?.agents(at: vm.metadata.address).first
    return vm.metadata.awaitsInstallation && listed?.id != vm.metadata.agentID
      ? nil : listed?.volumes
  }

  func losses(on disk: KeptDisk) -> [Loss] {
    // A node that is not in the cluster file must be an agent, because only agents can be removed
    // from it.
    let role = disk.metadata?.role ?? inventory.spec.node(disk.node)?.role ?? .agent
    // No volumes are listed for a wipe that has already begun, because the agent is gone from Mesos
    // by then, and the wipe's first plan has listed them.
    guard role.isAgent, disk.supersededOn == nil,
      !inventory.replacement.committed.contains(disk.node)
    else {
      return []
    }
    guard let metadata = disk.metadata else { return [unknownVolumesLoss(on: disk.node)] }
    // If the node's current VM has the same agent ID, the volumes listed for it are that VM's.
    let isInUse = inventory.vm(of: disk.node)?.metadata.agentID == metadata.agentID
    let listed = observed.listedAgents?.readable.first { $0.id == metadata.agentID && !isInUse }
    return listed.map { losses(of: $0.volumes, on: disk.node) } ?? unknownVolumesLoss(metadata)
  }

  func losses(ofIDs ids: [String], on node: NodeName) -> [Loss] {
    let known = observed.agents[node]?.volumes ?? []
    return ids.map { id in
      var loss = loss(of: known.first { $0.id == id } ?? .init(agent: "", id: id), on: node)
      loss.detail += ", on the system disk"
      if observed.agents[node] == nil { loss.detail += "; Mesos cannot be asked for its size" }
      return loss
    }
  }

  private func losses(of volumes: Set<PersistentVolume>, on node: NodeName) -> [Loss] {
    volumes.sorted { $0.id < $1.id }.map { loss(of: $0, on: node) }
  }

  private func loss(of volume: PersistentVolume, on node: NodeName) -> Loss {
    func plain(_ text: String) -> String { text.shortened(to: 120).escaped }
    let owner =
      volume.app.map { "of app \(plain($0))" }
      ?? plain(volume.id) + (volume.role.isEmpty ? "" : " of role \(plain(volume.role))")
    var loss = Loss(.erase, .volume(volume.id), of: node, "persistent volume \(owner)")
    loss.app = volume.app.map(plain)
    if let mebibytes = volume.size, (0...1e12).contains(mebibytes) {
      let size = ByteCount(bytes: Int64(mebibytes) << 20)
      loss.size = size
      loss.detail += " (\(size))"
    }
    return loss
  }

  private func unknownVolumesLoss(_ metadata: VMMetadata) -> [Loss] {
    metadata.mayHaveVolumes && !inventory.replacement.committed.contains(metadata.node)
      ? [unknownVolumesLoss(on: metadata.node, owners: metadata.lifecycle.volumeOwners ?? [])] : []
  }

  private func unknownVolumesLoss(on node: NodeName, owners: [String] = []) -> Loss {
    guard owners.isEmpty else {
      let apps = owners.joined(separator: ", ")
      return Loss(.erase, .data, of: node, "any persistent volumes, such as those of \(apps)")
    }
    let reason =
      observed.listedAgents == nil
      ? "Mesos cannot be asked which" : "Mesos no longer lists the agent, so they cannot be named"
    return Loss(.erase, .data, of: node, "any persistent volumes; \(reason)")
  }
}

extension VMMetadata {
  package var mayHaveVolumes: Bool {
    role.isAgent && !hasNeverJoined
  }
}
