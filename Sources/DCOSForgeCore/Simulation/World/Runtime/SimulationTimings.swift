/// The ranges from which the seed draws the durations of simulated operations.
package struct SimulationTimings: Hashable, Sendable {
  package var hypervisorCall = Duration.milliseconds(2)...(.milliseconds(80))
  package var bytesPerSecond: Int64 = 200_000_000
  /// The time to open an SSH connection, and for each request on it.
  package var exchange = Duration.milliseconds(5)...(.milliseconds(60))
  /// The time from the start of a VM until its sshd accepts connections.
  package var boot = Duration.seconds(15)...(.seconds(60))
  /// The time from the start of sshd until cloud-init has finished.
  package var cloudInit = Duration.seconds(2)...(.seconds(20))
  /// The time from configuring a node's clock until it is synchronized.
  package var clockSync = Duration.seconds(3)...(.seconds(40))
  package var prerequisite = Duration.milliseconds(200)...(.seconds(12))
  /// The time to remove a VM's identity from its disk, which makes it a prepared layer.
  package var seal = Duration.milliseconds(500)...(.seconds(5))
  /// The time from the start of a guest's shutdown until the VM is off.
  package var powerOff = Duration.seconds(2)...(.seconds(20))
  /// The time to run `dcos_generate_config.sh`.
  package var generate = Duration.seconds(60)...(.seconds(240))
  package var preflight = Duration.seconds(1)...(.seconds(6))
  /// The time to run `dcos_install.sh` if no packages were unpacked in advance.
  package var install = Duration.seconds(90)...(.seconds(300))
  /// The time to download the packages for an upgrade.
  package var fetch = Duration.seconds(5)...(.seconds(60))
  /// The time to stop DC/OS, replace its packages and start it again.
  package var upgrade = Duration.seconds(5)...(.seconds(40))
  package var backup = Duration.seconds(1)...(.seconds(10))
  /// The time from Exhibitor's first poll until ZooKeeper runs.
  package var zooKeeperStart = Duration.milliseconds(200)...(.seconds(2))
  package var election = Duration.seconds(2)...(.seconds(25))
  /// The time from a ZooKeeper election until another member follows the leader.
  package var follow = Duration.milliseconds(500)...(.seconds(10))
  package var exhibitorPoll = Duration.seconds(30)
  /// The time from when the ensemble serves until a Mesos leader is elected.
  package var mesosElection = Duration.seconds(3)...(.seconds(30))
  /// The time from a Mesos election or an agent's start until the agent is registered.
  package var registration = Duration.seconds(1)...(.seconds(20))
  /// The time from a Mesos election or an agent's registration until the node is healthy.
  package var settling = Duration.seconds(1)...(.seconds(15))

  /// The durations of a typical host with KVM.
  package static let standard = SimulationTimings()

  package init() {}
}
