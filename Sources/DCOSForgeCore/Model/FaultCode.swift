/// The stable name of a fault that dcosforge itself recognises.
///
/// Logic and known faults match a code, never the text of a message. A known fault has its code as
/// its id, so a raw value never changes.
package enum FaultCode: String, CaseIterable, Sendable {
  // Machines and the way in.
  case machineGone = "machine-gone"
  case machinePaused = "machine-paused"
  case machineCrashed = "machine-crashed"
  case machineOff = "machine-off"
  case machineForeign = "machine-foreign"
  case bootFailed = "boot-failed"
  case linkDown = "link-down"
  case addressElsewhere = "address-elsewhere"
  case addressTwice = "address-twice"
  case detectIPFails = "detect-ip-fails"
  case detectIPWrong = "detect-ip-wrong"
  case exhibitorOtherAddress = "exhibitor-other-address"
  case hostKeyChanged = "host-key-changed"
  case loginRefused = "login-refused"
  case sshThrottled = "ssh-throttled"
  case sshdStopped = "sshd-stopped"
  case notSSH = "not-ssh"
  case sshAlgorithms = "ssh-algorithms"
  case loginSlow = "login-slow"
  case nodeSilent = "node-silent"

  // Nodes.
  case probeFailed = "probe-failed"
  case probeTimeout = "probe-timeout"
  case cgroupV2 = "cgroup-v2"
  case clockApart = "clock-apart"
  case clockUnsynchronised = "clock-unsynchronised"
  case clockInaccurate = "clock-inaccurate"
  case readOnly = "read-only"
  case ioError = "io-error"
  case inodesGone = "inodes-gone"
  case diskFull = "disk-full"
  case mountHangs = "mount-hangs"
  case notMounted = "not-mounted"
  case dockerStopped = "docker-stopped"
  case dockerFails = "docker-fails"
  case dockerStuck = "docker-stuck"
  case dockerChainsGone = "docker-chains-gone"
  case firewalldOn = "firewalld-on"
  case packetLoss = "packet-loss"
  case lossyLink = "lossy-link"
  case filterRule = "filter-rule"
  case portsSilent = "ports-silent"

  // DC/OS.
  case telegrafOwnership = "telegraf-ownership"
  case zooKeeperHangs = "zookeeper-hangs"
  case twoZooKeeperLeaders = "two-zookeeper-leaders"
  case noZooKeeperLeader = "no-zookeeper-leader"
  case exhibitorNoexec = "exhibitor-noexec"
  case exhibitorDown = "exhibitor-down"
  case mesosDNSNoLeader = "mesos-dns-no-leader"
  case mesosDNSDown = "mesos-dns-down"
  case port53Taken = "port-53-taken"
  case netModules = "net-modules"
  case netIPv6Off = "net-ipv6-off"
  case netNetworkManager = "net-network-manager"
  case hostnameUnresolvable = "hostname-unresolvable"
  case nameServerSilent = "name-server-silent"
  case dnsForwarderDown = "dns-forwarder-down"
  case marathonNoLeader = "marathon-no-leader"
  case jobsDown = "jobs-down"
  case routerOtherRelease = "router-other-release"
  case routerDown = "router-down"
  case notInstalled = "not-installed"

  // Mesos.
  case replicatedLog = "replicated-log"
  case majorityLost = "majority-lost"
  case mastersLost = "masters-lost"
  case replicatedLogLost = "replicated-log-lost"
  case registryNotRecovered = "registry-not-recovered"
  case noMesosLeader = "no-mesos-leader"
  case mesosMasterDown = "mesos-master-down"
  case agentNotRegistered = "agent-not-registered"
  case agentDown = "agent-down"

  // Installation.
  case leftovers
  case dockerMisread = "docker-misread"
  case selinux
  case xfsFtype = "xfs-ftype"
  case yumFailed = "yum-failed"
  case nogroup
  case generationRejected = "generation-rejected"
  case installationNotServed = "installation-not-served"
  case installationTorn = "installation-torn"
  case installationFailed = "installation-failed"
  case imageChecksum = "image-checksum"
  case diskTooSmall = "disk-too-small"
  case cloudInit = "cloud-init"

  // The hypervisor.
  case libvirtOutOfReach = "libvirt-out-of-reach"
  case networkInUse = "network-in-use"
  case poolPathInUse = "pool-path-in-use"
  case hostMemory = "host-memory"

  // Without an entry among the known faults.
  case backupCorrupt = "backup-corrupt"
  case databaseDown = "database-down"
  case hostKeyUnknown = "host-key-unknown"
  case isDirectory = "is-directory"
  case openPermissions = "open-permissions"
  case tasksLost = "tasks-lost"
}
