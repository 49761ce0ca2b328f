package import ForgeModel

/// Something about a cluster's objects that is not as dcosforge left it, with what repairs it.
package struct Problem: Hashable, Sendable {
  /// The kinds of problem, by the names that `repair` prints.
  package enum Kind: String, CaseIterable, Sendable {
    /// The domain exists and does not run.
    case machineStopped = "machine-stopped"
    /// The domain's network interface is disconnected.
    case linkDown = "link-down"
    /// The node's clock differs from the other nodes, or from the right time.
    case clockApart = "clock-apart"
    /// A master's ZooKeeper cannot load its data.
    case zooKeeperData = "zookeeper-data"
    /// Too few masters have Mesos's replicated log.
    case replicatedLogLost = "replicated-log-lost"
    /// Too few masters have their data for a quorum, or their rebuild is unfinished.
    case majorityLost = "majority-lost"
    /// No master has its data.
    case mastersLost = "masters-lost"
    /// An agent cannot read its checkpoint.
    case agentCheckpoint = "agent-checkpoint"
    /// An agent's ID is marked gone.
    case agentGone = "agent-gone"
    /// There is no domain, although the cluster has others.
    case machineMissing = "machine-missing"
    /// A wipe was decided and has not come to its end.
    case wipeUnfinished = "wipe-unfinished"
    /// One of the domain's disks is not in its pool.
    case volumeMissing = "volume-missing"
    /// DC/OS's set-up was cut off, or is there for another role.
    case halfInstalled = "half-installed"
    /// The machine runs, but under another address than the planned one.
    case addressElsewhere = "address-elsewhere"
    /// The file wants a machine that is otherwise made.
    case machineChanged = "machine-changed"
    /// Something that is not ours has the name or UUID of an object of ours.
    case foreignObject = "foreign-object"
    /// The network is stopped, gone, lacks a fixed host, or has lost its VMs.
    case network
    /// The storage pool is stopped or gone.
    case pool
    /// All objects are in place, and the cluster is not healthy.
    case unhealthy
  }

  /// What repairs a problem.
  package enum Resolution: String, CaseIterable, Sendable {
    /// Starts what is stopped, paused or disconnected.
    case start
    /// Steps the clock to its time source.
    case stepClock = "step-clock"
    /// Moves ZooKeeper's data aside, so that it synchronizes from the other masters.
    case resync
    /// Lets ZooKeeper derive a torn epoch file from its data.
    case repairEpoch = "repair-epoch"
    /// Copies a surviving replica of Mesos's log to other masters.
    case copyLog = "copy-log"
    /// Lets an agent that runs no task register with a new ID.
    case reregister
    /// Makes what is missing, and installs it.
    case make
    /// Stops the machine and starts it again, so that it takes its planned address.
    case restart
    /// Makes the machine again, unless that would cost the quorum.
    case reimage
    /// Replaces the missing disks, and uses the others.
    case replaceDisk = "replace-disk"
    /// Replaces the lost masters, with the data of a survivor if there is one.
    case rebuild
    /// Nothing that dcosforge does by itself; the advice says what.
    case byHand = "by-hand"

    /// Whether it works inside a running node, not on VMs.
    package var isInsideNode: Bool {
      [.stepClock, .resync, .repairEpoch, .copyLog, .reregister].contains(self)
    }
  }

  package var kind: Kind
  /// The node, or nil for what all share.
  package var node: NodeName?
  /// What was seen.
  package var seen: String
  /// What repairs it.
  package var resolution: Resolution
  /// What the operator can do about it.
  package var next: [Remedy]
  /// What to do where dcosforge does nothing by itself.
  package var advice: String { resolution == .byHand ? next.text : "" }
  /// The masters that get the node's replica, for ``Resolution/copyLog``.
  package var recipients: [NodeName] = []
  /// False if a ``Resolution/resync`` takes the data of a minority.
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
