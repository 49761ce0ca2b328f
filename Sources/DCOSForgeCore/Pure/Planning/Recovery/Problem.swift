package import ForgeModel

/// A defect of the cluster that `repair` lists, together with its resolution.
package struct Problem: Hashable, Sendable {
  /// The kinds of problem. Their raw values appear in the output of `repair`.
  package enum Kind: String, CaseIterable, Sendable {
    case machineStopped = "machine-stopped"
    case linkDown = "link-down"
    /// A clock that differs from those of the other nodes, or from the correct time.
    case clockApart = "clock-apart"
    /// ZooKeeper data that a master cannot load.
    case zooKeeperData = "zookeeper-data"
    /// Too few masters with a replica of Mesos's replicated log.
    case replicatedLogLost = "replicated-log-lost"
    /// Too few masters with data for a quorum, or an unfinished rebuild of the masters.
    case majorityLost = "majority-lost"
    /// The loss of every master's data.
    case mastersLost = "masters-lost"
    /// A checkpoint that a Mesos agent cannot read.
    case agentCheckpoint = "agent-checkpoint"
    /// An agent whose ID Mesos has marked gone.
    case agentGone = "agent-gone"
    /// A node without a VM, in a cluster that has other libvirt objects.
    case machineMissing = "machine-missing"
    /// A wipe that was confirmed, but has not finished.
    case wipeUnfinished = "wipe-unfinished"
    /// A VM's disk that is missing from its pool.
    case volumeMissing = "volume-missing"
    /// An installation of DC/OS that was interrupted, or is for another role.
    case halfInstalled = "half-installed"
    /// A VM that runs with an address other than the one in the cluster file.
    case addressElsewhere = "address-elsewhere"
    /// A VM whose settings differ from those in the cluster file.
    case machineChanged = "machine-changed"
    /// A libvirt object that is not the cluster's, but has a name or UUID that the cluster needs.
    case foreignObject = "foreign-object"
    /// A network that is stopped or missing, lacks a static host entry, or has detached VMs.
    case network
    /// A storage pool that is stopped or missing.
    case pool
    /// A cluster that is unhealthy although all its VMs, networks and pools are in place.
    case unhealthy
  }

  /// The action that `repair` takes for a problem.
  package enum Resolution: String, CaseIterable, Sendable {
    /// The start, resumption or reconnection of the VM, network or pool.
    case start
    /// The setting of the node's clock from its time source in one step.
    case stepClock = "step-clock"
    /// A move of ZooKeeper's data out of the way, so that it synchronizes from the other masters.
    case resync
    /// The recreation of a partially written epoch file from ZooKeeper's data.
    case repairEpoch = "repair-epoch"
    /// The copying of a surviving replica of Mesos's replicated log to other masters.
    case copyLog = "copy-log"
    /// The registration of an agent that runs no tasks under a new ID.
    case reregister
    /// A restart of the network's dnsmasq by libvirt.
    case restartDNS = "restart-dns"
    /// The creation and installation of whatever is missing.
    case make
    /// A stop and start of the VM, so that it takes the address from the cluster file.
    case restart
    /// A new VM with a new system disk, unless that would break the quorum.
    case reimage
    /// The replacement of the VM's missing disks, keeping its other disks.
    case replaceDisk = "replace-disk"
    /// The replacement of the lost masters, with the data of a survivor if there is one.
    case rebuild
    /// A repair that is left to the operator, as ``Problem/advice`` describes.
    case byHand = "by-hand"

    /// Whether the repair mends what a running node reports, and leaves every VM as it is.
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
  /// The way to repair the problem by hand, or empty if dcosforge can repair it.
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
