package import ForgeDCOS
package import ForgeModel

/// A failure or condition that can be injected into a simulated world.
package enum Fault: Hashable, Sendable {
  /// A lost connection in the n-th hypervisor call, counted from 1 and including listings. With
  /// `afterEffect`, the call takes effect although the caller sees an error.
  case hypervisorCall(Int, afterEffect: Bool)
  case hypervisorSilent(String)
  /// A hypervisor that delays all calls, beginning `at` a time after the simulation's start.
  case hypervisorStalls(String, at: Duration, lasting: Duration)
  case noSpaceForLease(String)
  /// An interruption partway through the n-th upload of a volume.
  case uploadCut(Int)
  case connectionRefused(NodeName, times: Int)
  /// A dropped SSH connection in the node's n-th command or file transfer, counted from 1.
  case connectionDropped(NodeName, atCommand: Int)
  /// A reboot during the node's first task of this ``NodeTask/name``.
  case reboot(NodeName, during: String)
  case slowBoot(NodeName, by: Duration)
  /// A power cut at the given time after the simulation's start.
  case powersOff(NodeName, at: Duration)
  /// A full disk when the n-th volume is created, counted from 1. Later volumes succeed.
  case diskFull(atVolume: Int)
  case neverBoots(NodeName)
  /// A VM that prints only this text on its console before the login prompt, at each boot.
  case prints(NodeName, String)
  case neverPowersOff(NodeName)
  /// A disk that has lost its internal snapshots, as after `qemu-img convert`.
  case revertFails(NodeName)
  case cloudInitFails(NodeName)
  case wrongHostKey(NodeName)
  /// A master whose port 2181 is blocked inbound, and ports 2888 and 3888 in both directions.
  case portsBlocked(NodeName)
  /// Dropped packets from one node to a TCP port of another, or to every port if it is nil.
  case pathBlocked(from: NodeName, to: NodeName, port: Int?)
  /// An agent that stays registered, but whose executors exit before their tasks start.
  case executorsFail(NodeName)
  /// A dead dnsmasq in the cluster's libvirt network, until that network is next updated.
  case dnsmasqDies
  /// A web server on the bootstrap node that accepts connections but never responds.
  case installerHangs
  case clockNeverSyncs(NodeName)
  /// A clock that is two minutes ahead until a repair sets it.
  case clockJumps(NodeName)
  /// ZooKeeper data that cannot be loaded from the next start until it is moved aside.
  case zooKeeperCorrupt(NodeName)
  /// An empty replica of Mesos's log, which catches up only when a quorum of masters has one.
  case replicaLost(NodeName)
  /// Tasks that keep running while the Mesos agent is down.
  case executorsRemain(NodeName)
  case hasVolume(NodeName, String)
  /// A failure to install the prerequisites, which is permanent if `times` is nil.
  case prerequisiteFails(NodeName, times: Int?)
  /// An `ip-detect` that prints this text instead of the node's address.
  case wrongDetectedIP(NodeName, String)
  case generationRejected(parameter: String, message: String)
  case preflightFails(NodeName, check: String)
  /// A single failure halfway through `dcos_install.sh`, which the next run can resume.
  case installFails(NodeName)
  /// A failure of `dcos_install.sh` that leaves a partial installation, which only a wipe removes.
  case installBreaks(NodeName)
  /// A single failure of the node's upgrade, which the next run can resume.
  case upgradeFails(NodeName, UpgradeFault = .exchange)
  /// An installer for an upgrade that has another DC/OS version than the cluster file.
  case wrongInstaller
  /// A Marathon deployment that never finishes.
  case deploys(app: String)
  case neverRegisters(NodeName)
  case neverHealthy(NodeName)
  /// A component whose units stop and whose ports refuse connections.
  case componentFails(NodeName, HealthComponent)
  /// A replacement for the health script's JSON line whose `record` field has this value. An empty
  /// `json` omits the line, as when a check hangs.
  case reports(NodeName, record: String, json: String)
  /// A node that prints only this many health records before the query times out.
  case answersSlowly(NodeName, records: Int)
  /// A single call of Mesos's operator API that the leader rejects.
  case callRefused
  /// A disconnected Marathon that acknowledges no status updates, so that no drain can finish.
  case schedulerDisconnected
  /// A Marathon that is disconnected for good, because another has taken its place.
  case schedulerReplaced
  /// A second master that claims to be the ZooKeeper leader after the first election.
  case twoLeaders(lasting: Duration)
  /// An Exhibitor that wrongly reports one member as not serving after the first election.
  case exhibitorDisagrees(lasting: Duration)
  /// Masters whose Exhibitors get their list of servers from a shared backend.
  case sharedExhibitorBackend
  /// A node on which every prompt is refused.
  case promptsFail(NodeName)
  /// Repeated losses of the ZooKeeper leader, each once all members have served for `after`.
  case leaderFlaps(times: Int, after: Duration)
}

package enum UpgradeFault: CaseIterable, Sendable {
  case fetch
  /// A failure to replace the old packages with the new ones.
  case exchange
  /// A Mesos that does not start after the upgrade until the fault is removed.
  case start
  /// An agent that registers with a new ID after the upgrade.
  case identity
  /// A restart of Docker, which kills the agent's tasks.
  case tasks
  /// An unexpected DC/OS version that someone installed by hand.
  case thirdRelease
}

package struct FaultPlan: Hashable, Sendable, ExpressibleByArrayLiteral {
  /// The faults that have not been triggered yet, and those that stay in effect afterward.
  package var faults: [Fault]

  package init(_ faults: [Fault]) { self.faults = faults }
  package init(arrayLiteral elements: Fault...) { faults = elements }

  package static let none: FaultPlan = []
}
