package import ForgeModel
import ForgeSupport

/// The stages of `up`, in execution order. `up --until` stops after one of them.
package enum Stage: String, DeclarationOrdered, Sendable {
  case machines, prerequisites, bootstrap, preflight, masters, quorum, agents, health
}

/// Every kind of step, in execution order. A raw value is a permanent ID, and ``row`` has the rest.
package enum StepKind: String, CaseIterable, Sendable {
  case adopt, network, pool
  case baseImage = "base-image"
  case recordAccess = "record-access"
  case drain
  case quorumGuard = "quorum-guard"
  case saveSurvivor = "save-survivor"
  case remove
  case systemDiskWipe = "reimage"
  case resumeAgent = "resume-agent"
  case updateFilters = "update-filters"
  case layerBuilder = "layer-builder"
  case preparedLayer = "prepared-layer"
  case stop
  case createSnapshot = "create-snapshot"
  case revertSnapshot = "revert-snapshot"
  case deleteSnapshot = "delete-snapshot"
  case deleteDisks = "delete-disks"
  case destroy, machine, start, reachable
  case authorizedKeys = "authorized-keys"
  case hostKey = "host-key"
  case resolvers = "set-resolvers"
  case disks, autostart
  case recordMigration = "record-migration"
  case stepClock = "step-clock"
  case reactivate
  case preScripts = "pre-scripts"
  case time, prerequisites, filter
  case ipDetect = "ip-detect"
  case reachPeers = "reach-peers"
  case upgradeGate = "upgrade-gate"
  case backup
  case uploadInstaller = "upload-installer"
  case generate, serve
  case verifyServed = "verify-served"
  case fetch
  case preflight
  case stagePackages = "stage-packages"
  case fetchPackages = "fetch-packages"
  case fenceMaster = "fence-master"
  case installMaster = "install-master"
  case upgradeMasters = "upgrade-masters"
  case stageBackup = "stage-backup"
  case stopServices = "stop-services"
  case compareVolumes = "compare-volumes"
  case replaceData = "replace-data"
  case resumeServices = "resume-services"
  case repairEpoch = "repair-epoch"
  case resyncZooKeeper = "resync-zookeeper"
  case copyReplicatedLog = "copy-replicated-log"
  case quorum
  case restoreEtcdKeys = "restore-etcd-keys"
  case restoreUsers = "restore-users"
  case restoreMesos = "restore-mesos"
  case restartClients = "restart-clients"
  case finishRebuild = "finish-rebuild"
  case finishRestore = "finish-restore"
  case resetAgent = "reset-agent"
  case upgradeAgent = "upgrade-agent"
  case markGone = "mark-gone"
  case installAgent = "install-agent"
  case recoverAgent = "recover-agent"
  case join
  case postScripts = "post-scripts"
  case attributes
  case restartServices = "restart-services"
  case rejoin, check, restart, retire
  case pruneFilters = "prune-filters"
  case health, trial
  case eraseDisks = "erase-disks"
  case finishPatch = "finish-patch"
  case workloads
}

/// A step's kind, and the node or hypervisor that it applies to, if any.
package struct StepID: Hashable, Sendable, CustomStringConvertible {
  package var kind: StepKind
  package var node: NodeName?
  package var hypervisor: String?

  /// Creates an ID. An empty `hypervisor` stands for the cluster's single, unnamed hypervisor.
  package init(_ kind: StepKind, _ node: NodeName? = nil, on hypervisor: String = "") {
    self.kind = kind
    self.node = node
    self.hypervisor = hypervisor.isEmpty ? nil : hypervisor
  }

  /// Parses an ID such as `install-agent lxb001` or `pool on hv1`.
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

  package var description: String {
    kind.rawValue + (node.map { " \($0)" } ?? "") + (hypervisor.map { " on \($0)" } ?? "")
  }
}
