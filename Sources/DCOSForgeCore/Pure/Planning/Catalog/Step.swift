package import ForgeModel

/// The stages of `up`, in order; `--until` names one.
package enum Stage: String, CaseIterable, Sendable, Comparable {
  /// Network, storage, VMs that are reachable over SSH.
  case machines
  /// Time, packages, Docker, settings, ip-detect verified.
  case prerequisites
  /// DC/OS generated, served and fetched.
  case bootstrap
  /// DC/OS's own preflight on every node.
  case preflight
  /// DC/OS on all masters.
  case masters
  /// The ZooKeeper quorum verified.
  case quorum
  /// DC/OS on all agents, each listed by the leader.
  case agents
  /// Every component is healthy.
  case health

  /// Orders by the course of a run.
  package static func < (one: Stage, other: Stage) -> Bool { one.ordinal < other.ordinal }

  private var ordinal: Int { Self.allCases.firstIndex(of: self) ?? 0 }
}

/// The kinds of step that runs are made of.
///
/// A closed list, in the order of a run.
package enum StepKind: String, CaseIterable, Sendable {
  /// A node's host key and generation are in the state directory, and the user key is on the node.
  /// Only `adopt` runs it.
  case adopt
  /// The libvirt network with its fixed hosts.
  case network
  /// The storage pool.
  case pool
  /// The base image in the pool, named by its SHA-256.
  case baseImage = "base-image"
  /// An agent whose VM is about to be removed has stopped its tasks, from DC/OS 2.0 on.
  case drain
  /// The remaining masters keep the quorum without the node.
  case quorumGuard = "quorum-guard"
  /// The masters that outlived a majority are stopped, and the newest data are downloaded.
  case saveSurvivor = "save-survivor"
  /// A node's VM of an earlier generation is gone; its disks stay, unless the pool is too full.
  case remove
  /// An agent's checkpoint is saved and its system disk erased; its data disks stay.
  case reimage
  /// An agent runs again on the system disk that an interrupted `reimage` was to erase.
  case resumeAgent = "resume-agent"
  /// The VM that builds a layer has the prerequisites, before the packages are served.
  case layerBuilder = "layer-builder"
  /// A disk with the prerequisites and the staged packages, which backs the disks of later VMs.
  case preparedLayer = "prepared-layer"
  /// A VM is shut down.
  case stop
  /// Every VM has a part of the snapshot.
  case createSnapshot = "create-snapshot"
  /// Every VM has the disks and the definition of the snapshot.
  case revertSnapshot = "revert-snapshot"
  case deleteSnapshot = "delete-snapshot"
  /// The selected kept disks of a hypervisor are deleted.
  case deleteDisks = "delete-disks"
  /// Nothing of the cluster is left on a hypervisor.
  case destroy
  /// Overlay, seed and domain of one node, started.
  case machine
  /// The VM of an installed node is started or resumed, with its network link up.
  case start
  /// SSH login works with the expected host key, and cloud-init is done.
  case reachable
  /// A VM accepts the keys of `ssh.authorized_keys`, and none that has left that list.
  case authorizedKeys = "authorized-keys"
  /// A VM's network configuration has `network.resolvers`.
  case resolvers = "set-resolvers"
  /// Data disks are formatted and mounted, and file systems fill their disks.
  case disks
  /// The VMs start with their host, or not, as the cluster file says.
  case autostart
  /// The disks that a migration left are marked, so that no VM boots from them.
  case recordMigration = "record-migration"
  /// A clock that has fallen behind or jumped is stepped.
  case stepClock = "step-clock"
  /// An agent that was drained for an interrupted restart gets tasks again.
  case reactivate
  /// The operator's scripts before the prerequisites.
  case preScripts = "pre-scripts"
  /// The clock is configured and synchronised.
  case time
  /// The prerequisites of DC/OS.
  case prerequisites
  /// ip-detect prints the node's address.
  case ipDetect = "ip-detect"
  /// The node reaches the others across hypervisors.
  case reachPeers = "reach-peers"
  /// The cluster is healthy enough to be upgraded.
  case upgradeGate = "upgrade-gate"
  /// What an upgrade could lose is in the state directory.
  case backup
  /// `dcos_generate_config.sh` is on the bootstrap node.
  case uploadInstaller = "upload-installer"
  /// genconf on the bootstrap node, `dcos_generate_config.sh` run.
  case generate
  /// The nginx container.
  case serve
  /// The original bootstrap node of an imported cluster serves what the masters run.
  case verifyServed = "verify-served"
  /// The served files arrive on the node.
  case fetch
  /// DC/OS's own preflight and ours.
  case preflight
  /// The packages of an installation are unpacked beside `/opt/mesosphere`.
  case stagePackages = "stage-packages"
  /// The packages of an upgrade are on the node.
  case fetchPackages = "fetch-packages"
  /// The databases of a new master cannot start before it has the survivor's data.
  case fenceMaster = "fence-master"
  /// `dcos_install.sh` on a master.
  case installMaster = "install-master"
  /// DC/OS on the masters is upgraded, one at a time.
  case upgradeMasters = "upgrade-masters"
  /// A backup is unpacked on a master. This and the next two belong to `restore` and rebuilds.
  case stageBackup = "stage-backup"
  /// The master's services are stopped, and its data are those of the backup.
  case replaceData = "replace-data"
  /// The master's services are started again.
  case resumeServices = "resume-services"
  /// ZooKeeper loads its data again after an epoch file was torn. Only `repair` runs it.
  case repairEpoch = "repair-epoch"
  /// A master's corrupt ZooKeeper data are replaced by those of the others. Only `repair` runs it.
  case resyncZooKeeper = "resync-zookeeper"
  /// A quorum of masters has Mesos's replicated log again, from one that kept it.
  case copyReplicatedLog = "copy-replicated-log"
  /// The ZooKeeper quorum is verified.
  case quorum
  /// etcd has the backup's keys of the v2 API.
  case restoreEtcdKeys = "restore-etcd-keys"
  /// The IAM database is that of the backup.
  case restoreUsers = "restore-users"
  /// Mesos has the backup's quotas, weights and maintenance schedule.
  case restoreMesos = "restore-mesos"
  /// The node's services that have cached restored data are restarted.
  case restartClients = "restart-clients"
  /// The master no longer records an unfinished rebuild.
  case finishRebuild = "finish-rebuild"
  /// An agent that cannot use its ID, and runs no task, registers with a new one.
  case resetAgent = "reset-agent"
  /// DC/OS on an agent is upgraded.
  case upgradeAgent = "upgrade-agent"
  /// Mesos and its frameworks have given up the agent whose disks this run erases.
  case markGone = "mark-gone"
  /// `dcos_install.sh` on an agent.
  case installAgent = "install-agent"
  /// A reimaged agent is active again, with its persistent volumes.
  case recoverAgent = "recover-agent"
  /// The leader lists the agent.
  case join
  /// The operator's scripts after the installation.
  case postScripts = "post-scripts"
  /// An agent has registered with the attributes of the cluster file.
  case attributes
  /// A node that an earlier run resized is back in the cluster.
  case rejoin
  /// A node is rebooted, with its new size if it has one, and is back in the cluster.
  case restart
  /// An agent that was removed from the cluster file is drained and undefined; its disks stay.
  case retire
  /// Every component is healthy.
  case health
  /// A task runs on each new agent.
  case trial
  /// The old disks of the nodes that this run has wiped are erased.
  case eraseDisks = "erase-disks"
}

/// Names a step: its kind and, unless it is the whole cluster's, its node or its hypervisor.
package struct StepID: Hashable, Sendable, CustomStringConvertible {
  package var kind: StepKind
  /// The node, or nil for a step of the whole cluster.
  package var node: NodeName?
  /// The hypervisor that it is for; nil with only one.
  package var hypervisor: String?

  /// Names a step; an empty hypervisor is the only one.
  package init(_ kind: StepKind, _ node: NodeName? = nil, on hypervisor: String = "") {
    self.kind = kind
    self.node = node
    self.hypervisor = hypervisor.isEmpty ? nil : hypervisor
  }

  /// Reads a ``description``; nil for any other text.
  package init?(_ text: String) {
    let words = text.split(separator: " ").map(String.init)
    guard (1...4).contains(words.count), let kind = StepKind(rawValue: words[0]) else { return nil }
    var node: NodeName?
    if words.count.isMultiple(of: 2) {
      guard let name = NodeName(words[1]) else { return nil }
      node = name
    }
    let isPlaced = words.count > 2
    guard !isPlaced || words[words.count - 2] == "on" else { return nil }
    self.init(kind, node, on: isPlaced ? words[words.count - 1] : "")
  }

  /// `install-agent lxb001`, `pool on hv1`, or the kind alone.
  package var description: String {
    kind.rawValue + (node.map { " \($0)" } ?? "") + (hypervisor.map { " on \($0)" } ?? "")
  }
}
