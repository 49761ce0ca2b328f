/// These are the durations of operations in a simulated world. Each actual duration is drawn from
/// its range with the seed.
package struct SimulationTimings: Hashable, Sendable {
  package var hypervisorCall = Duration.milliseconds(2)...(.milliseconds(80))
  /// Simulated uploads transfer data at this rate.
  package var bytesPerSecond: Int64 = 200_000_000
  /// Opening an SSH connection takes this long, and so does each request on it.
  package var exchange = Duration.milliseconds(5)...(.milliseconds(60))
  /// This is the time from the start of a VM until its sshd accepts connections.
  package var boot = Duration.seconds(15)...(.seconds(60))
  /// This is the time from the start of sshd until cloud-init has finished.
  package var cloudInit = Duration.seconds(2)...(.seconds(20))
  /// This is the time from configuring a node's clock until it is synchronized.
  package var clockSync = Duration.seconds(3)...(.seconds(40))
  /// Installing one prerequisite takes this long.
  package var prerequisite = Duration.milliseconds(200)...(.seconds(12))
  /// Turning a VM's disk into a template for new VMs, by removing its machine-specific identity,
  /// takes this long.
  package var seal = Duration.milliseconds(500)...(.seconds(5))
  /// This is the time from the start of a guest's shutdown until the VM is off.
  package var powerOff = Duration.seconds(2)...(.seconds(20))
  /// Running `dcos_generate_config.sh` takes this long.
  package var generate = Duration.seconds(60)...(.seconds(240))
  /// Running DC/OS's preflight checks takes this long.
  package var preflight = Duration.seconds(1)...(.seconds(6))
  /// Running `dcos_install.sh` takes this long if no packages were unpacked in advance.
  package var install = Duration.seconds(90)...(.seconds(300))
  /// Downloading the packages for an upgrade takes this long.
  package var fetch = Duration.seconds(5)...(.seconds(60))
  /// Stopping DC/OS, replacing its packages and starting it again takes this long.
  package var upgrade = Duration.seconds(5)...(.seconds(40))
  /// Taking a backup on a node takes this long.
  package var backup = Duration.seconds(1)...(.seconds(10))
  /// This is the time from Exhibitor's first poll until ZooKeeper is running.
  package var zooKeeperStart = Duration.milliseconds(200)...(.seconds(2))
  /// Electing a ZooKeeper leader takes this long.
  package var election = Duration.seconds(2)...(.seconds(25))
  /// This is the time from a ZooKeeper election until another member follows the leader.
  package var follow = Duration.milliseconds(500)...(.seconds(10))
  /// Exhibitor polls the ensemble at this interval.
  package var exhibitorPoll = Duration.seconds(30)
  /// This is the time from when the ensemble is serving until a Mesos leader is elected.
  package var mesosElection = Duration.seconds(3)...(.seconds(30))
  /// This is the time from a Mesos election, or from an agent's start, until the agent is
  /// registered.
  package var registration = Duration.seconds(1)...(.seconds(20))
  /// This is the time from a Mesos election or an agent's registration until every component of the
  /// node is healthy.
  package var settling = Duration.seconds(1)...(.seconds(15))

  /// The standard durations are those of a typical host with KVM.
  package static let standard = SimulationTimings()

  package init() {}
}
