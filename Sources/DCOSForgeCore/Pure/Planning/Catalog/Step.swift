package import ForgeModel

/// The stages of `up`, in execution order. `up --until` stops after one of them.
package enum Stage: String, CaseIterable, Sendable, Comparable {
  /// Creates the network, the storage, and VMs that are reachable over SSH.
  case machines
  /// Sets up time, packages, Docker and system settings, and verifies ip-detect.
  case prerequisites
  /// Generates and serves DC/OS on the bootstrap node, and checks that nodes can fetch it.
  case bootstrap
  /// Runs DC/OS's own preflight checks on every master and agent.
  case preflight
  /// Installs DC/OS on all masters.
  case masters
  /// Verifies the ZooKeeper quorum.
  case quorum
  /// Installs DC/OS on all agents, and waits until the Mesos leader lists each one.
  case agents
  /// Verifies that every component is healthy.
  case health

  package static func < (one: Stage, other: Stage) -> Bool { one.ordinal < other.ordinal }

  private var ordinal: Int { Self.allCases.firstIndex(of: self) ?? 0 }
}

/// Every kind of step that a run can contain, in execution order.
package enum StepKind: String, CaseIterable, Sendable {
  /// Stores a node's host key and wipe counter (its generation) in the state directory, and
  /// authorizes the cluster's user key on the node. Only `adopt` runs this step.
  case adopt
  /// Creates the libvirt network with its static host entries.
  case network
  /// Creates the storage pool.
  case pool
  /// Uploads the base image to the storage pool, in a volume named after the image's SHA-256.
  case baseImage = "base-image"
  /// Stops the tasks of an agent whose VM is about to be removed. Draining requires DC/OS 2.0 or
  /// later.
  case drain
  /// Verifies that the remaining masters keep their quorum without this master.
  case quorumGuard = "quorum-guard"
  /// Stops the masters that survived the loss of a majority, and downloads the data of the most
  /// up-to-date one.
  case saveSurvivor = "save-survivor"
  /// Removes the VM that a node had before it was wiped. The VM's disks are kept unless the pool is
  /// too full.
  case remove
  /// Saves an agent's Mesos checkpoint and erases its system disk, keeping its data disks.
  case reimage
  /// Restarts an agent on its old system disk, after a run that was going to replace that disk was
  /// interrupted before erasing it.
  case resumeAgent = "resume-agent"
  /// Installs the prerequisites on the temporary VM that builds the prepared disk image for new
  /// VMs, before the bootstrap node serves the DC/OS packages.
  case layerBuilder = "layer-builder"
  /// Builds a disk image with the prerequisites and the unpacked DC/OS packages, which then backs
  /// the system disks of new VMs.
  case preparedLayer = "prepared-layer"
  /// Shuts down a VM.
  case stop
  /// Creates a libvirt snapshot on every VM, which together form a snapshot of the cluster.
  case createSnapshot = "create-snapshot"
  /// Reverts every VM's disks and definition to a snapshot.
  case revertSnapshot = "revert-snapshot"
  case deleteSnapshot = "delete-snapshot"
  /// Deletes, on one hypervisor, the selected disks that were kept after their VMs were removed.
  case deleteDisks = "delete-disks"
  /// Removes everything that belongs to the cluster from a hypervisor.
  case destroy
  /// Creates a node's system disk, seed image and domain, and starts the VM.
  case machine
  /// Starts or resumes the VM of an installed node, and brings its network link up.
  case start
  /// Waits until SSH login works with the expected host key, and cloud-init has finished.
  case reachable
  /// Authorizes the keys in `ssh.authorized_keys` on a VM, and revokes keys that were removed from
  /// that list.
  case authorizedKeys = "authorized-keys"
  /// Writes `network.resolvers` to a VM's network configuration.
  case resolvers = "set-resolvers"
  /// Formats and mounts data disks, and grows file systems to fill their disks.
  case disks
  /// Sets whether the VMs start with their hypervisor, as the cluster file specifies.
  case autostart
  /// Marks the disks that a VM's migration left on its old hypervisor as superseded, so that no VM
  /// boots from them.
  case recordMigration = "record-migration"
  /// Sets a node's clock to the right time at once, after it has fallen behind or jumped.
  case stepClock = "step-clock"
  /// Reactivates an agent that an interrupted restart left drained.
  case reactivate
  /// Runs the operator's custom scripts that are due before the prerequisites of DC/OS are
  /// installed.
  case preScripts = "pre-scripts"
  /// Configures the node's time service, and waits until the clock is synchronized.
  case time
  /// Installs the prerequisites of DC/OS.
  case prerequisites
  /// Verifies that ip-detect prints the node's address.
  case ipDetect = "ip-detect"
  /// Verifies that the node can reach the nodes on other hypervisors.
  case reachPeers = "reach-peers"
  /// Verifies that the cluster is healthy enough to be upgraded.
  case upgradeGate = "upgrade-gate"
  /// Saves the data that an upgrade could lose to the state directory.
  case backup
  /// Uploads `dcos_generate_config.sh` to the bootstrap node.
  case uploadInstaller = "upload-installer"
  /// Uploads `genconf/` to the bootstrap node, and runs `dcos_generate_config.sh`.
  case generate
  /// Starts the nginx container that serves the installation files.
  case serve
  /// Verifies that an imported cluster's original bootstrap node serves the configuration that the
  /// masters run.
  case verifyServed = "verify-served"
  /// Verifies that the node can download the DC/OS installation files from the bootstrap node.
  case fetch
  /// Runs DC/OS's own preflight and dcosforge's additional checks.
  case preflight
  /// Unpacks the DC/OS packages next to `/opt/mesosphere`, ahead of the installation.
  case stagePackages = "stage-packages"
  /// Downloads the packages for an upgrade to the node.
  case fetchPackages = "fetch-packages"
  /// Keeps a new master's databases from starting until it has the surviving master's data.
  case fenceMaster = "fence-master"
  /// Runs `dcos_install.sh` on a master.
  case installMaster = "install-master"
  /// Upgrades DC/OS on the masters, one at a time.
  case upgradeMasters = "upgrade-masters"
  /// Unpacks a backup on a master. This is part of `restore`, and of recovering from the loss of
  /// most masters with a surviving master's data.
  case stageBackup = "stage-backup"
  /// Stops a master's services and replaces their data with a backup's. This is part of `restore`,
  /// and of recovering from the loss of most masters with a surviving master's data.
  case replaceData = "replace-data"
  /// Starts a master's services again after their data was replaced. This is part of `restore`, and
  /// of recovering from the loss of most masters with a surviving master's data.
  case resumeServices = "resume-services"
  /// Repairs a corrupt epoch file so that ZooKeeper can load its data. Only `repair` runs this
  /// step.
  case repairEpoch = "repair-epoch"
  /// Replaces a master's corrupt ZooKeeper data with that of the other masters. Only `repair` runs
  /// this step.
  case resyncZooKeeper = "resync-zookeeper"
  /// Copies Mesos's replicated log from a master that still has it, so that a quorum of masters has
  /// it again.
  case copyReplicatedLog = "copy-replicated-log"
  /// Verifies the ZooKeeper quorum.
  case quorum
  /// Restores the backup's etcd v2 API keys.
  case restoreEtcdKeys = "restore-etcd-keys"
  /// Restores the backup's IAM database.
  case restoreUsers = "restore-users"
  /// Restores the backup's Mesos quotas, weights and maintenance schedule.
  case restoreMesos = "restore-mesos"
  /// Restarts the node's services that cache data which the restore replaced.
  case restartClients = "restart-clients"
  /// Records on a master that the recovery from the loss of most masters has finished, by clearing
  /// the marker that shows it as unfinished.
  case finishRebuild = "finish-rebuild"
  /// Registers an agent under a new ID, if it cannot use its old ID and runs no tasks.
  case resetAgent = "reset-agent"
  /// Upgrades DC/OS on an agent.
  case upgradeAgent = "upgrade-agent"
  /// Marks an agent gone in Mesos, so that Mesos and its frameworks give up on the agent whose
  /// disks this run erases.
  case markGone = "mark-gone"
  /// Runs `dcos_install.sh` on an agent.
  case installAgent = "install-agent"
  /// Brings an agent back into service with its persistent volumes, after its system disk was
  /// replaced.
  case recoverAgent = "recover-agent"
  /// Waits until the Mesos leader lists the agent.
  case join
  /// Runs the operator's custom scripts that are due after DC/OS is installed.
  case postScripts = "post-scripts"
  /// Makes an agent register with the attributes in the cluster file.
  case attributes
  /// Waits until a node that an earlier run resized has rejoined the cluster.
  case rejoin
  /// Reboots a node, applying any new size, and waits until it has rejoined the cluster.
  case restart
  /// Drains and undefines an agent that was removed from the cluster file, keeping its disks.
  case retire
  /// Verifies that every component is healthy.
  case health
  /// Verifies that a task can run on each new agent.
  case trial
  /// Erases the old disks of the nodes that this run wiped.
  case eraseDisks = "erase-disks"
}

/// Identifies a step by its kind and by the node or hypervisor that it applies to, if any.
package struct StepID: Hashable, Sendable, CustomStringConvertible {
  package var kind: StepKind
  /// The node is nil for a step that applies to a hypervisor or to the whole cluster.
  package var node: NodeName?
  /// The hypervisor is nil unless the step applies to a named hypervisor.
  package var hypervisor: String?

  /// An empty `hypervisor` stands for the cluster's single, unnamed hypervisor.
  package init(_ kind: StepKind, _ node: NodeName? = nil, on hypervisor: String = "") {
    self.kind = kind
    self.node = node
    self.hypervisor = hypervisor.isEmpty ? nil : hypervisor
  }

  /// Parses a step ID such as `install-agent lxb001` or `pool on hv1`, and returns nil for any
  /// other text.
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

  /// The description looks like `install-agent lxb001` or `pool on hv1`, or is just the kind.
  package var description: String {
    kind.rawValue + (node.map { " \($0)" } ?? "") + (hypervisor.map { " on \($0)" } ?? "")
  }
}
