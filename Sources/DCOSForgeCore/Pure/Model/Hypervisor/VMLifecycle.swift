/// What runs have begun on a VM and not finished. It is stored in the VM's metadata before the work
/// begins, so that a later run can finish or undo it, whenever this one is killed.
///
/// A new domain definition starts from one of the initializers. After that, only ``applying(_:)``
/// changes the value, and only `MetadataWriter` stores it.
package struct VMLifecycle: Hashable, Sendable {
  package enum Setup: Comparable, Sendable {
    /// A temporary VM that builds a prepared layer. A run replaces it with the node's real VM.
    case buildingLayer
    /// No login has seen cloud-init finished. A VM that is off in this stage is created again,
    /// because a power cut corrupts the files of the first boot, and cloud-init writes them once.
    case firstBoot
    /// DC/OS is not known to be installed or, on the bootstrap node, to be served.
    case installing
    case installed
    /// No VM, but the outdated disks that a migration left in the old hypervisor's pool.
    case superseded
  }

  /// The stages in which a node gets a new system disk and keeps its data disks and generation, as
  /// with `wipe --keep-data-disks`. Any `up` continues from the stage that it finds, but needs
  /// consent while the old system disk exists. Until then, `wipe --undo` cancels the system disk
  /// wipe.
  package enum SystemDiskWipe: Sendable {
    /// The old system disk is intact, and the agent's checkpoint has yet to be saved from it.
    case agreed
    /// The checkpoint is in the pool or was given up. The old system disk may or may not exist.
    case erasing
    /// The VM is defined with a new system disk, and the node has yet to rejoin with its old data.
    case recovering
  }

  /// The operator's agreement to replace the VM. It takes effect once the state directory has the
  /// node's next generation. Only a `wipe` that names the node erases the old disks.
  package struct Replacement: Hashable, Sendable {
    /// Whether `wipe` began it, and not `up` or `repair`. That permits no later run to erase.
    package var isWipe = false
    /// Whether at least one master is not replaced with it.
    package var leavesMasters = false
    /// Whether the system disk was missing when it began. The disk may reappear.
    package var lackedSystemDisk = false
    /// Whether the node had no finished installation of DC/OS to lose.
    package var wasUninstalled = false

    package init() {}
  }

  package enum DiskWork: Sendable {
    /// Disks were attached or grown, but not their file systems.
    case setUp
    /// In addition, blank disks replace lost ones.
    case replaceLost
  }

  /// Facts that hold or not, whatever the stages are.
  package enum Mark: CaseIterable, Sendable {
    /// The VM replaces another, and DC/OS's installer has not been started on it.
    case blank
    /// No run has seen this master in a ZooKeeper quorum. A master without the mark may be in one.
    case quorum
    /// The installed agent's trial task has failed or has not run.
    case trial
    /// The VM was resized, and has not been seen back in the cluster.
    case rejoin
    /// The agent may have been drained, so it must be reactivated if it returns.
    case reactivation
    /// The VM was defined over disks whose metadata was lost, so its address and keys are assumed.
    case verification
    /// Mesos may have marked the agent gone. That outlasts a canceled replacement.
    case gone
  }

  package private(set) var setup: Setup
  package private(set) var systemDiskWipe: SystemDiskWipe?
  /// A replacement may lie over any other work, which its cancellation uncovers.
  package private(set) var replacement: Replacement?
  package private(set) var disks: DiskWork?
  package private(set) var marks: Set<Mark> = []
  /// The serial numbers of the data disks that hold data. The pending work on the disks, or the
  /// reimage, must neither create nor format them.
  package private(set) var keptSerials: [String] = []
  /// The apps that had persistent volumes on the VM when it left Mesos, or nil if that is unknown.
  package private(set) var volumeOwners: [String]?
  /// The snapshot that an unfinished restore has yet to revert the VM to. The revert clears it,
  /// because the metadata that was saved with the snapshot replaces the current metadata.
  package private(set) var awaitedSnapshot: String?
  package private(set) var drain: DrainRecord?
  package private(set) var patch: PatchRecord?
  /// The line of a host key that the node may already present in place of the recorded one.
  package private(set) var nextHostKey: String?

  /// The lifecycle of a VM on which no work is pending.
  package init() { setup = .installed }

  /// Creates a stored lifecycle, or returns nil if no run can leave this combination.
  package init?(
    _ setup: Setup, systemDiskWipe: SystemDiskWipe? = nil, replacement: Replacement? = nil,
    disks: DiskWork? = nil, marks: Set<Mark> = [], keptSerials: [String] = [],
    volumeOwners: [String]? = nil, awaitedSnapshot: String? = nil
  ) {
    // A builder is deleted without a question, so it must never have a node's data.
    if setup == .buildingLayer, systemDiskWipe != nil || disks == .replaceLost { return nil }
    let hasWork = systemDiskWipe != nil || replacement != nil || disks != nil
    if setup == .superseded, hasWork || !marks.isSubset(of: [.quorum]) { return nil }
    self.setup = setup
    self.systemDiskWipe = systemDiskWipe
    self.replacement = replacement
    self.disks = disks
    self.marks = marks
    self.keptSerials = keptSerials
    self.volumeOwners = volumeOwners
    self.awaitedSnapshot = awaitedSnapshot
  }

  // MARK: New domain definitions

  /// A VM whose disks are all new.
  package init(creating node: NodeSpec, replacesVM: Bool, buildsLayer: Bool = false) {
    setup = buildsLayer ? .buildingLayer : .firstBoot
    disks = node.size.dataDisks.isEmpty ? nil : .setUp
    if replacesVM { marks.insert(.blank) }
    if node.role == .master { marks.insert(.quorum) }
  }

  /// A VM with a new system disk beside data disks that have outlived the old one.
  package init(keeping serials: [String], replacesLostDisks: Bool, awaitsQuorum: Bool) {
    setup = .firstBoot
    systemDiskWipe = .recovering
    disks = replacesLostDisks ? .replaceLost : .setUp
    keptSerials = serials
    if awaitsQuorum { marks.insert(.quorum) }
  }

  /// A VM on the used system disk of `former`, which is nil if nothing is known about that VM.
  /// `serials` are the data disks that are left, if others were lost.
  package init(
    _ node: NodeSpec, returningTo former: VMLifecycle?, awaitsQuorum: Bool,
    lostAllBut serials: [String]?
  ) {
    // A health check ends the installation, but `wipe --undo` runs none.
    setup = former?.replacement != nil && former?.setup == .installed ? .installed : .installing
    marks = former?.marks.intersection([.blank, .gone]) ?? [.verification]
    if awaitsQuorum { marks.insert(.quorum) }
    let interrupted = former?.systemDiskWipe == nil ? nil : former
    systemDiskWipe = interrupted?.systemDiskWipe
    keptSerials = serials ?? interrupted?.keptSerials ?? []
    let hasWork = !node.size.dataDisks.isEmpty || interrupted?.disks != nil
    disks = serials != nil ? .replaceLost : hasWork ? .setUp : nil
  }

  // MARK: Events

  package enum Event: Hashable, Sendable {
    case loggedIn, installerStarted, installed, quorumVerified
    case trialDue, trialPassed
    /// The whole cluster is healthy, which shows that Mesos has accepted the node.
    case healthy
    case resized, rejoined, disksGrown, disksSetUp
    case drained, reactivated, markedGone
    /// The operator's `drain`, which is finished once the agent is emptied, until it is taken back.
    case keptOut(DrainRecord)
    case emptied, takenBack
    case patchBegun(PatchRecord)
    case patched, patchEnded
    case hostKeyOffered(line: String)
    case hostKeySettled
    case volumesListed(owners: [String])
    case replacementAgreed(Replacement, volumeOwners: [String]?)
    case replacementCanceled
    case systemDiskWipeAgreed(dataDisks: [String], savesCheckpoint: Bool)
    case checkpointSaved, systemDiskReplaced, recovered
    case checkpointDiscarded, systemDiskWipeCanceled
    case restoreBegun(snapshot: String)
    case restoreAbandoned(snapshot: String)
    case superseded
  }

  /// Returns the lifecycle after `event`, or nil if the event cannot happen in this state. An event
  /// may be repeated, because a step is retried if its write only seems to have failed.
  package func applying(_ event: Event) -> VMLifecycle? {
    guard allows(event) else { return nil }
    var next = self
    switch event {
    case .loggedIn:
      next.setup = max(setup, .installing)
      next.marks.remove(.verification)
    case .installerStarted:
      next.setup = max(setup, .installing)
      next.marks.remove(.blank)
    case .installed: next.setup = .installed
    case .quorumVerified: next.marks.remove(.quorum)
    case .trialDue: next.marks.insert(.trial)
    case .trialPassed: next.marks.remove(.trial)
    case .healthy: next.marks.subtract([.rejoin, .gone])
    case .resized: next.marks.insert(.rejoin)
    case .rejoined: next.marks.remove(.rejoin)
    case .disksGrown: next.disks = disks ?? .setUp
    case .disksSetUp: next.disks = nil
    case .drained: next.marks.insert(.reactivation)
    case .reactivated: next.marks.remove(.reactivation)
    case .markedGone: next.marks = marks.union([.gone]).subtracting([.reactivation])
    case .keptOut(let record): next.drain = record
    case .emptied: next.drain?.isFinished = true
    case .takenBack: (next.drain, next.marks) = (nil, marks.union([.reactivation]))
    case .patchBegun(let record): next.patch = record
    case .patched: next.patch?.isDone = true
    case .patchEnded: next.patch = nil
    case .hostKeyOffered(let line): next.nextHostKey = line
    case .hostKeySettled: next.nextHostKey = nil
    case .volumesListed(let owners): next.volumeOwners = owners
    case .replacementAgreed(let replacement, let owners):
      next.replacement = replacement
      next.volumeOwners = owners ?? volumeOwners
    case .replacementCanceled: (next.replacement, next.volumeOwners) = (nil, nil)
    case .systemDiskWipeAgreed(let dataDisks, let savesCheckpoint):
      (next.replacement, next.volumeOwners) = (nil, nil)
      next.systemDiskWipe = savesCheckpoint && systemDiskWipe != .erasing ? .agreed : .erasing
      if disks == nil { next.keptSerials = dataDisks }
    case .checkpointSaved: next.systemDiskWipe = .erasing
    case .systemDiskReplaced:
      (next.setup, next.systemDiskWipe, next.disks) = (.firstBoot, .recovering, disks ?? .setUp)
      (next.replacement, next.volumeOwners, next.awaitedSnapshot) = (nil, nil, nil)
      (next.patch, next.nextHostKey) = (nil, nil)
      next.marks.formIntersection([.blank, .quorum, .rejoin])
    case .recovered, .systemDiskWipeCanceled: next.systemDiskWipe = nil
    case .checkpointDiscarded: if systemDiskWipe == .erasing { next.systemDiskWipe = .agreed }
    case .restoreBegun(let snapshot): next.awaitedSnapshot = snapshot
    case .restoreAbandoned(let snapshot):
      if awaitedSnapshot == snapshot { next.awaitedSnapshot = nil }
    case .superseded:
      (next.setup, next.systemDiskWipe, next.replacement, next.disks) = (.superseded, nil, nil, nil)
      (next.drain, next.patch, next.nextHostKey) = (nil, nil, nil)
      next.marks.formIntersection([.quorum])
    }
    if next.disks == nil, next.systemDiskWipe == nil { next.keptSerials = [] }
    return next
  }

  private func allows(_ event: Event) -> Bool {
    guard setup != .superseded else { return event == .superseded }
    return switch event {
    case .loggedIn, .installerStarted, .installed, .systemDiskWipeAgreed: setup != .buildingLayer
    case .superseded: setup > .firstBoot
    case .checkpointSaved: systemDiskWipe == .agreed || systemDiskWipe == .erasing
    case .systemDiskReplaced: systemDiskWipe == .erasing || systemDiskWipe == .recovering
    case .recovered: systemDiskWipe == .recovering || systemDiskWipe == nil
    case .checkpointDiscarded: systemDiskWipe != .recovering
    case .systemDiskWipeCanceled: systemDiskWipe == .agreed || systemDiskWipe == nil
    default: true
    }
  }
}
