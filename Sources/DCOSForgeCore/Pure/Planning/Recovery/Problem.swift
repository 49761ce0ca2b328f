package import ForgeModel

/// A defect of the cluster that `repair` lists, together with its resolution.
package struct Problem: Hashable, Sendable {
  /// The kinds of problem. Their raw values appear in the output of `repair`.
  package enum Kind: String, CaseIterable, Sendable {
    case machineStopped = "machine-stopped"
    case linkDown = "link-down"
    /// A clock that differs from those of the other nodes, or from the correct time.
    case clockApart = "clock-apart"
    case zooKeeperData = "zookeeper-data"
    /// Too few masters with a replica of Mesos's replicated log.
    case replicatedLogLost = "replicated-log-lost"
    /// Too few masters with data for a quorum, or an unfinished rebuild of the masters.
    case majorityLost = "majority-lost"
    /// The loss of every master's data.
    case mastersLost = "masters-lost"
    case agentCheckpoint = "agent-checkpoint"
    case agentGone = "agent-gone"
    /// A node without a VM, in a cluster that has other libvirt objects.
    case machineMissing = "machine-missing"
    case wipeUnfinished = "wipe-unfinished"
    case volumeMissing = "volume-missing"
    /// An app or pod that waits for a persistent volume that no agent has.
    case persistentVolumeLost = "persistent-volume-lost"
    /// An installation of DC/OS that was interrupted, or is for another role.
    case halfInstalled = "half-installed"
    /// A VM that runs with an address other than the one in the cluster file.
    case addressElsewhere = "address-elsewhere"
    case machineChanged = "machine-changed"
    case packetFilter = "packet-filter"
    /// A libvirt object that is not the cluster's, but has a name or UUID that the cluster needs.
    case foreignObject = "foreign-object"
    /// A network that is stopped or missing, lacks a static host entry, or has detached VMs.
    case network
    case pool
    /// A cluster that is unhealthy although all its VMs, networks and pools are in place.
    case unhealthy
  }

  package enum Resolution: String, CaseIterable, Sendable {
    /// Starting, resuming or reconnecting the VM, network or pool.
    case start
    /// Setting the node's clock from its time source in one step.
    case stepClock = "step-clock"
    /// Moving ZooKeeper's data aside, so that it synchronizes from the other masters.
    case resync
    /// Recreating a partially written epoch file from ZooKeeper's data.
    case repairEpoch = "repair-epoch"
    /// Copying a surviving replica of Mesos's replicated log to other masters.
    case copyLog = "copy-log"
    /// Registering an agent that runs no tasks under a new ID.
    case reregister
    /// Having libvirt restart the network's dnsmasq.
    case restartDNS = "restart-dns"
    /// Creating and installing whatever is missing.
    case make
    /// Stopping and starting the VM, so that it takes the address from the cluster file.
    case restart
    /// Creating a new VM with a new system disk, unless that would break the quorum.
    case reimage
    /// Replacing only the VM's missing disks.
    case replaceDisk = "replace-disk"
    /// Replacing the lost masters, with the data of a survivor if there is one.
    case rebuild
    case byHand = "by-hand"

    package var isInsideNode: Bool {
      [.stepClock, .resync, .repairEpoch, .copyLog, .reregister, .restartDNS].contains(self)
    }
  }

  package var kind: Kind
  /// The affected node, or nil for a problem of the whole cluster, its network or its pool.
  package var node: NodeName?
  package var seen: String
  package var resolution: Resolution
  package var next: [Remedy]
  package var advice: String { resolution == .byHand ? next.text : "" }
  /// The masters that receive a copy of this node's replica of Mesos's replicated log.
  package var recipients: [NodeName] = []
  /// Whether a master whose ZooKeeper data is reset can synchronize from a majority.
  package var hasQuorum = true

  package init(
    _ kind: Kind, on node: NodeName? = nil, seen: String, _ resolution: Resolution,
    next: [Remedy] = [.repair]
  ) {
    self.kind = kind
    self.node = node
    self.seen = seen
    self.resolution = resolution
    self.next = next
  }
}
