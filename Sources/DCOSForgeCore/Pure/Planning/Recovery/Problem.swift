package import ForgeModel

/// A problem is a defect of the cluster that `repair` lists, together with its resolution.
package struct Problem: Hashable, Sendable {
  /// These are the kinds of problem that `repair` detects. Their raw values appear in its output.
  package enum Kind: String, CaseIterable, Sendable {
    /// The node's VM exists but is not running.
    case machineStopped = "machine-stopped"
    /// The VM's network interface is disconnected.
    case linkDown = "link-down"
    /// The node's clock differs from the clocks of the other nodes, or from the correct time.
    case clockApart = "clock-apart"
    /// A master's ZooKeeper cannot load its data.
    case zooKeeperData = "zookeeper-data"
    /// Too few masters have a replica of Mesos's replicated log.
    case replicatedLogLost = "replicated-log-lost"
    /// Too few masters have their data to form a quorum, or an earlier replacement of the lost
    /// masters is unfinished.
    case majorityLost = "majority-lost"
    /// Every master has lost its data.
    case mastersLost = "masters-lost"
    /// A Mesos agent cannot read its checkpoint.
    case agentCheckpoint = "agent-checkpoint"
    /// Mesos has marked the agent's ID as gone.
    case agentGone = "agent-gone"
    /// The node has no VM, although some of the cluster's other libvirt objects exist.
    case machineMissing = "machine-missing"
    /// A wipe of the node was confirmed, but has not finished.
    case wipeUnfinished = "wipe-unfinished"
    /// One of the VM's disks is missing from its pool.
    case volumeMissing = "volume-missing"
    /// The installation of DC/OS was interrupted, or DC/OS is installed for another role.
    case halfInstalled = "half-installed"
    /// The VM is running with an address other than the one in the cluster file.
    case addressElsewhere = "address-elsewhere"
    /// The VM's settings differ from those in the cluster file.
    case machineChanged = "machine-changed"
    /// A libvirt object that the cluster does not own has a name or UUID that the cluster needs.
    case foreignObject = "foreign-object"
    /// The network is stopped or missing, lacks a static host entry, or has VMs that are detached
    /// from its bridge.
    case network
    /// The storage pool is stopped or missing.
    case pool
    /// The cluster is unhealthy although all its VMs, networks and pools are in place.
    case unhealthy
  }

  /// A resolution is the action that `repair` takes for a problem.
  package enum Resolution: String, CaseIterable, Sendable {
    /// The repair starts, resumes or reconnects the VM, network or pool.
    case start
    /// The repair sets the node's clock from its time source in one step.
    case stepClock = "step-clock"
    /// The repair moves ZooKeeper's data aside, so that ZooKeeper synchronizes from the other
    /// masters.
    case resync
    /// The repair lets ZooKeeper recreate a partially written epoch file from its data.
    case repairEpoch = "repair-epoch"
    /// The repair copies a surviving replica of Mesos's replicated log to other masters.
    case copyLog = "copy-log"
    /// The repair lets an agent that runs no tasks register with a new ID.
    case reregister
    /// The repair has libvirt start the network's dnsmasq again.
    case restartDNS = "restart-dns"
    /// The repair creates and installs whatever is missing.
    case make
    /// The repair stops and starts the VM, so that the VM takes the address from the cluster file.
    case restart
    /// The repair recreates the VM with a new system disk, unless that would break the quorum.
    case reimage
    /// The repair replaces the VM's missing disks, and keeps its other disks.
    case replaceDisk = "replace-disk"
    /// The repair replaces the lost masters, using the data of a surviving master if there is one.
    case rebuild
    /// dcosforge cannot repair the problem; ``Problem/advice`` tells the operator what to do.
    case byHand = "by-hand"

    /// Whether the repair mends what a running node reports, and leaves every VM as it is.
    package var isInsideNode: Bool {
      [.stepClock, .resync, .repairEpoch, .copyLog, .reregister, .restartDNS].contains(self)
    }
  }

  package var kind: Kind
  /// This is the affected node, or nil for a problem of the whole cluster, its network or its pool.
  package var node: NodeName?
  package var seen: String
  package var resolution: Resolution
  package var next: [Remedy]
  /// This tells the operator how to repair the problem by hand. It is empty if dcosforge can repair
  /// the problem.
  package var advice: String { resolution == .byHand ? next.text : "" }
  /// When the repair copies this node's replica of Mesos's replicated log, these masters receive
  /// the copy.
  package var recipients: [NodeName] = []
  /// This is false if a master whose ZooKeeper data is reset has to synchronize from a minority of
  /// the masters.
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
