import ForgeDCOS
import ForgeModel

/// The known faults of DC/OS's services and of the installation of a cluster.
extension KnownFaults {
  static let services: [KnownFault] = [
    KnownFault(
      "zookeeper-hangs", "ZooKeeper is running but not responding",
      cause:
        "the process is stopped or starved of resources, or its disk is not accepting writes; "
        + "the kernel still accepts connections for it",
      fix: "restart Exhibitor, which restarts ZooKeeper",
      command: .onNode("systemctl restart dcos-exhibitor"),
      next: [.run(.onNode("systemctl restart dcos-exhibitor"))],
      source: "listen(2): the backlog"),
    KnownFault(
      "two-zookeeper-leaders", "two masters claim to be the ZooKeeper leader",
      cause:
        "an election is in progress, or the masters were installed with different master_list "
        + "values",
      fix:
        "check again; if the problem persists, compare Exhibitor's server lists: a mixed "
        + "ensemble must be rebuilt from scratch, which erases its data",
      command: .dcosforge("status --watch"),
      source: "ZooKeeper: one leader per quorum"),
    KnownFault(
      "no-zookeeper-leader", "a ZooKeeper server is not part of a quorum",
      cause:
        "too few servers can reach each other; in most DC/OS versions, masters also wait "
        + "until all of them are serving",
      fix: "recover any master that is down; if the others are serving, open TCP ports 2181, 2888 "
        + "and 3888 between them and this one", command: .dcosforge("logs --component exhibitor"),
      next: [
        .fix("no-zookeeper-leader", "open TCP ports 2181, 2888 and 3888 between the masters"),
        .run("repair --auto", to: "recover masters that are down or missing"),
      ],
      source: "dcos/dcos packages/bootstrap: exhibitor.py"),
    KnownFault(
      "exhibitor-memory", "Exhibitor or ZooKeeper is out of memory",
      signs: [
        .init(
          .journal(.exhibitor), "OutOfMemoryError: Java heap", "OutOfMemoryError: GC overhead",
          "Cannot allocate memory", "oom-kill")
      ],
      cause: "the machine has too little memory: 8 GiB is recommended",
      fix:
        "increase `sizes.master.memory` in the cluster file, then run \(dcosforge: "up"), which "
        + "restarts the masters one at a time", command: .onNode("free -m"),
      source: "OpenJDK: OutOfMemoryError, os::commit_memory; systemd.service(5): OOMPolicy"),
    KnownFault(
      "exhibitor-noexec", "Exhibitor cannot execute the native code that it unpacks",
      signs: [
        .init(
          .journal(.exhibitor), "failed to map segment from shared object")
      ],
      cause: "ZooKeeper's logger unpacks native code under /var/lib/dcos, which is mounted noexec",
      fix: "mount /opt, /tmp and /var/lib without noexec: DC/OS runs programs there",
      command: .onNode("findmnt -T /var/lib/dcos"),
      source: "dcos/dcos packages/exhibitor/extra/start_exhibitor.py"),
    KnownFault(
      "address-changed", "dcos-net refuses the node's new address",
      signs: [.init(.journal(.dnsForwarder), "IP address was changed")],
      cause: "the node previously had a different address, which dcos-net has stored",
      fix: "restore the old address", command: .dcosforge("logs NODE --component dns-forwarder"),
      orWipe: true,
      source: "dcos/dcos packages/dcos-net/extra/dcos-net-env"),
    KnownFault(
      "exhibitor-starting", "Exhibitor is starting",
      cause: "Exhibitor starts ZooKeeper after 30 s, and reports it as down for 30 s more",
      fix: "wait; if this lasts for more than five minutes, check Exhibitor's journal",
      command: .dcosforge("logs NODE --component exhibitor"),
      next: [.awaitStartup, .fix("exhibitor-starting", "fix the error in Exhibitor's journal")],
      source: "dcos/exhibitor MonitorRunningInstance.java; dcos/dcos start_exhibitor.py"),
    KnownFault(
      "mesos-dns-no-leader", "Mesos-DNS cannot find the leading master",
      signs: [
        .init(.journal(.mesosDNS), "master detection timed out after"),
        .init(
          .journal(.marathon), "UnknownHostException: leader.mesos",
          "UnknownHostException: master.mesos"),
      ],
      cause: "no Mesos master is elected, or Mesos-DNS cannot reach ZooKeeper; it exits after 30 s",
      fix: "make sure that a Mesos master is elected; restart Mesos-DNS if the problem persists",
      command: .onNode("systemctl restart dcos-mesos-dns"),
      next: [.run(.onNode("systemctl restart dcos-mesos-dns"))],
      source: "mesosphere/mesos-dns main.go"),
    KnownFault(
      "mesos-dns-stale", "leader.mesos resolves to a master that is not the leader",
      cause: "Mesos-DNS ignores an election while its request to the old leader hangs",
      fix: "wait: the request times out after five minutes",
      command: .dcosforge("logs NODE --component mesos-dns"),
      source: "mesosphere/mesos-dns main.go, records/config.go"),
    KnownFault(
      "port-53-taken", "port 53 is in use by another process",
      signs: [
        .init(.journal(.dnsForwarder), "eaddrinuse")
      ],
      cause:
        "dnsmasq, named or systemd-resolved is listening on the port, which dcos-net needs on "
        + "every node",
      fix: "stop and disable that service", command: .onNode("ss -lntup"),
      source: "dcos/dcos-net apps/dcos_dns/src/dcos_dns_udp_server.erl"),
    KnownFault(
      "net-modules", "the kernel lacks modules that dcos-net needs",
      signs: [
        .init(.journal(.dnsForwarder), "Module…not found")
      ],
      cause: "ip_vs_wlc, dummy, xt_ipvs or vxlan is not available for the running kernel",
      fix: "install the modules for the running kernel version, or boot the matching kernel",
      command: .onNode("modprobe ip_vs_wlc"),
      source: "dcos/dcos packages/dcos-net/extra/dcos-net.service; kmod tools/modprobe.c"),
    KnownFault(
      "net-ipv6-off", "IPv6 is disabled, but DC/OS expects it",
      signs: [
        // Match the /proc path and not the dotted key, which sysctl also prints on success.
        .init(.journal(.dnsForwarder), "cannot stat /proc/sys/net/ipv6/conf/spartan/")
      ],
      cause: "the kernel was booted with ipv6.disable=1 and enable_ipv6 is true",
      fix: "set enable_ipv6: 'false' in the DC/OS configuration, or enable IPv6 in the kernel",
      command: .dcosforge("explain enable_ipv6"),
      source: "dcos/dcos packages/dcos-net/extra/dcos-net.service"),
    KnownFault(
      "net-network-manager", "dcos-net cannot start where NetworkManager is installed",
      signs: [
        .init(.journal(.dnsForwarder), "FileExistsError…/opt/mesosphere/etc/dcos-net.conf")
      ],
      cause:
        "dcos-net-setup.py of DC/OS 2.1.2, 2.2.0 and 2.2.1 fails if NetworkManager.service "
        + "exists, even if it is disabled or masked",
      fix:
        "use another version, or an image without NetworkManager; or replace the ExecStartPre list "
        + "of dcos-net.service in a drop-in, without `networkmanager add`",
      command: .onNode("systemctl list-unit-files NetworkManager.service"),
      source: "dcos/dcos packages/dcos-net/extra/dcos-net-setup.py"),
    KnownFault(
      "zookeeper-names", "zk-N.zk names do not resolve",
      signs: [
        .init(.journal(.marathon), "UnknownHostException: zk-"),
        // Mesos does not log the name that it failed to resolve.
        .init(.journal(.mesosMaster), "zookeeper_init failed"),
        .init(.journal(.mesosAgent), "zookeeper_init failed"),
        .init(.journal(.mesosDNS), "dial tcp: lookup zk-"),
      ],
      cause:
        "dcos-net serves these names and has not discovered any masters yet: the problem is "
        + "dcos-net, not the configuration",
      fix: "check dns-forwarder on the same node first",
      command: .dcosforge("logs NODE --component dns-forwarder"),
      source: "apache/mesos src/zookeeper/zookeeper.cpp; dcos/dcos pull request 662"),
    KnownFault(
      "hostname-unresolvable", "the node's host name does not resolve",
      signs: [
        .init(.journal(.marathon), "UnknownHostException")
      ],
      cause: "Marathon looks up its own host name, and exits when that fails",
      fix: "add the host name to /etc/hosts or DNS", command: .onNode("hostname -f"),
      source: "mesosphere/marathon MarathonConf.scala, issue 2482"),
    KnownFault(
      "dnsmasq-down", "the DNS server of the cluster's libvirt network is not responding",
      cause:
        "the dnsmasq that libvirt runs for the network has died, and libvirt does not notice; "
        + "external names do not resolve, and no DHCP lease is renewed",
      fix: "\(dcosforge: "repair --auto") has libvirt start it again, and the VMs keep running",
      command: .dcosforge("repair"), next: [.repair],
      source: "libvirt src/network/bridge_driver.c: networkRefreshDhcpDaemon"),
    KnownFault(
      "name-server-silent", "a DNS server is not responding",
      cause:
        "the server is down or unreachable from the node; external names do not resolve, so "
        + "image pulls fail",
      fix:
        "restore the server, or change `network.resolvers` (and `resolvers` in the DC/OS "
        + "configuration, if set) and run \(dcosforge: "up")",
      command: .onNode("cat /etc/resolv.conf"),
      source: "DC/OS: resolvers must be reachable from all nodes"),
    KnownFault(
      "router-other-release", "the running DC/OS version does not match the cluster file",
      cause:
        "dcos.version in the cluster file was changed after installation, or an upgrade is "
        + "incomplete",
      fix:
        "\(dcosforge: "up") starts or resumes the upgrade; see the upgrading guide (`man "
        + "dcosforge`)",
      command: .dcosforge("plan"), next: [.run("up")],
      source: "DC/OS: /dcos-metadata/dcos-version.json"),
    KnownFault(
      "not-installed", "DC/OS is not installed on the node",
      cause: "the node was wiped or never installed",
      fix: "\(dcosforge: "up") installs DC/OS on it without changing the other nodes",
      command: .dcosforge("plan"),
      next: [.run("up")],
      source: "/opt/mesosphere"),
  ]

  static let building: [KnownFault] = [
    KnownFault(
      "leftovers", "the node has leftovers from an earlier installation",
      signs: [
        .init(.error, "DC/OS is already installed")
      ],
      cause:
        "DC/OS cannot be uninstalled, and an old ZooKeeper ID or agent identity breaks a new "
        + "installation",
      fix: "\(dcosforge: "repair --auto") replaces the VM", command: .dcosforge("repair"),
      next: [.replaceVM], orWipe: true,
      source: "dcos/dcos gen/build_deploy/bash.py"),
    KnownFault(
      "docker-misread", "the installer wrongly reports Docker as too old",
      cause:
        "before 1.11.12, 1.12.5 and 1.13.4, the preflight check reads docker-init's version "
        + "instead of Docker's on Docker 19.03 and later",
      fix: "pin an older docker-ce in `packages.docker`", command: .onNode("docker version"),
      source: "dcos/dcos gen/build_deploy/bash.py; dcos-ansible pull request 46"),
    KnownFault(
      "selinux", "SELinux is enforcing",
      signs: [.init(.error, "Is SELinux disabled?", "Is SELinux in…mode?")],
      cause: "DC/OS 1.11 does not install with SELinux enforcing",
      fix: "set SELinux to permissive, now and across reboots: \(dcosforge: "up") does both",
      command: .onNode("getenforce"),
      next: [.run("up")],
      source: "dcos/dcos gen/build_deploy/bash.py"),
    KnownFault(
      "xfs-ftype", "Docker's backing file system does not support overlay2",
      signs: [.init(.error, "ftype=1")],
      cause: "the XFS file system was created with ftype=0",
      fix: "recreate the image's file system with mkfs.xfs -n ftype=1, which erases its files",
      command: .onNode("xfs_info /"),
      source: "dcos/dcos gen/build_deploy/bash.py, pull requests 2768, 2822"),
    KnownFault(
      "nogroup", "the group nogroup does not exist",
      signs: [.init(.error, "group 'nogroup'")],
      cause: "the preflight check requires it before 1.11.12, 1.12.5 and 1.13.6",
      fix: "run `groupadd nogroup`; \(dcosforge: "up") does this for you",
      command: .onNode("groupadd nogroup"), next: [.run(.onNode("groupadd nogroup"))],
      source: "dcos/dcos gen/build_deploy/bash.py"),
    KnownFault(
      "generation-rejected", "dcos_generate_config.sh failed",
      cause: "a parameter is invalid, the installer is incomplete, or Docker cannot run it",
      fix: "see the error for the reason; \(dcosforge: "validate") checks the parameters",
      command: .dcosforge("validate"), source: "DC/OS genconf"),
    KnownFault(
      "installation-not-served", "the nodes cannot download the installation files",
      signs: [
        .init(.error, "Unable to fetch package")
      ],
      cause:
        "the web server on the bootstrap node is not running, serves the wrong directory, or is "
        + "unreachable",
      fix:
        "\(dcosforge: "up") restarts the server; check that the address and port in bootstrap_url "
        + "point to the bootstrap node", command: .exec("docker ps", onEvery: .bootstrap),
      next: [.run("up")],
      source: "dcos/dcos pkgpanda/actions.py; dcos-vagrant issue 57"),
    KnownFault(
      "installation-torn", "the installation was interrupted",
      cause: "the machine ran out of memory or was stopped, or the installation was killed",
      fix: "\(dcosforge: "up") resumes where possible and reports the nodes that must be wiped",
      command: .dcosforge("logs NODE --component install"), next: [.run("up")],
      source: "systemd: transient units"),
    KnownFault(
      "installation-failed", "dcos_install.sh failed",
      cause: "the error shows the last lines of the script's output and of the dcos-setup journal",
      fix: "fix the reported problem and run \(dcosforge: "up"); if it fails again, wipe the node",
      command: .dcosforge("logs NODE --component install"),
      source: "dcos/dcos gen/build_deploy/bash.py"),
    KnownFault(
      "image-checksum", "a file's checksum does not match the cluster file",
      cause: "the download was truncated, or the file was replaced at its source",
      fix: "verify the file's origin, then correct the sha256", command: .local("sha256sum FILE"),
      source: "the cluster file's sha256"),
    KnownFault(
      "disk-too-small", "the image is larger than the VM's disk",
      cause: "a copy-on-write disk cannot be smaller than its backing image",
      fix: "increase the disk size in `sizes`", command: .local("qemu-img info IMAGE"),
      source: "QEMU: backing files"),
    KnownFault(
      "cloud-init", "cloud-init failed",
      cause: "cloud-init is missing from the image or too old, or failed to apply a setting",
      fix: "check the cloud-init log on the node", command: .onNode("cloud-init status --long"),
      source: "cloud-init: status"),
  ]
}
