import ForgeDCOS

/// DC/OS's own parts, and building a cluster.
extension KnownFaults {
  static let services: [KnownFault] = [
    KnownFault(
      "zookeeper-hangs", "ZooKeeper runs and does not answer",
      cause:
        "its process is stopped or starved, or its disk does not take writes; the kernel goes on "
        + "taking connections for it",
      fix: "restart Exhibitor, which starts ZooKeeper again",
      command: "dcosforge exec --node NODE -- systemctl restart dcos-exhibitor",
      source: "listen(2): the backlog"),
    KnownFault(
      "two-zookeeper-leaders", "two masters claim to lead the ensemble",
      cause:
        "an election is under way, or masters were installed with different master_list values",
      fix:
        "look again; if it stays, compare Exhibitor's lists: "
        + "a mixed ensemble is only repaired from scratch",
      command: "dcosforge status --watch", source: "ZooKeeper: one leader per quorum"),
    KnownFault(
      "no-zookeeper-leader", "no master leads the ensemble",
      cause:
        "too few servers reach each other; up to 2.0.5, and in 2.1.0, masters also wait until all "
        + "of them serve",
      fix: "bring the other masters back, then see that 2888 and 3888 are open between them",
      command: "dcosforge logs --component exhibitor",
      source: "dcos/dcos packages/bootstrap: exhibitor.py"),
    KnownFault(
      "exhibitor-memory", "Exhibitor or ZooKeeper has no memory",
      signs: [
        .init(
          .journal(.exhibitor), "OutOfMemoryError: Java heap", "OutOfMemoryError: GC overhead",
          "Cannot allocate memory", "oom-kill")
      ],
      cause: "the machine is too small: 8 GiB are advised",
      fix: "give it more: `sizes.master.memory` in the cluster file, then wipe NODE --rejoin",
      command: "dcosforge exec --node NODE -- free -m",
      source: "OpenJDK: OutOfMemoryError, os::commit_memory; systemd.service(5): OOMPolicy"),
    KnownFault(
      "exhibitor-noexec", "Exhibitor may not run the code that it unpacks",
      signs: [
        .init(
          .journal(.exhibitor), "failed to map segment from shared object")
      ],
      cause: "ZooKeeper's logger unpacks native code under /var/lib/dcos, which is mounted noexec",
      fix: "mount /opt, /tmp and /var/lib without noexec: DC/OS runs programs there",
      command: "dcosforge exec --node NODE -- findmnt -T /var/lib/dcos",
      source: "dcos/dcos packages/exhibitor/extra/start_exhibitor.py"),
    KnownFault(
      "address-changed", "dcos-net refuses the node's new address",
      signs: [.init(.journal(.dnsForwarder), "IP address was changed")],
      cause: "the node once had another address; dcos-net remembers it",
      fix: "put the old address back, or give the node a new disk: `dcosforge wipe NODE`",
      command: "dcosforge logs NODE --component dns-forwarder",
      source: "dcos/dcos packages/dcos-net/extra/dcos-net-env"),
    KnownFault(
      "exhibitor-down", "Exhibitor or ZooKeeper does not run on a master",
      cause:
        "the unit was stopped or fails; with one of three masters gone the ensemble goes on, "
        + "with two it does not",
      fix: "start it, and read its journal if it does not stay up",
      command: "dcosforge exec --node NODE -- systemctl restart dcos-exhibitor",
      source: "DC/OS troubleshooting: Exhibitor first"),
    KnownFault(
      "mesos-dns-no-leader", "Mesos-DNS does not know the leader",
      signs: [
        .init(.journal(.mesosDNS), "master detection timed out after"),
        .init(
          .journal(.marathon), "UnknownHostException: leader.mesos",
          "UnknownHostException: master.mesos"),
      ],
      cause: "no Mesos master is elected, or it cannot reach ZooKeeper; it exits after 30 s",
      fix: "see that a Mesos master is elected; restart it if it stays",
      command: "dcosforge exec --node NODE -- systemctl restart dcos-mesos-dns",
      source: "mesosphere/mesos-dns main.go"),
    KnownFault(
      "mesos-dns-down", "Mesos-DNS does not run",
      cause:
        "the unit was stopped or fails, or has not read a leading master's state yet; names under "
        + ".mesos do not resolve through this master",
      fix: "start it, and read its journal if it does not stay up",
      command: "dcosforge logs NODE --component mesos-dns",
      source: "mesosphere/mesos-dns main.go"),
    KnownFault(
      "port-53-taken", "something else answers on port 53",
      signs: [
        .init(.journal(.dnsForwarder), "eaddrinuse")
      ],
      cause:
        "dnsmasq, named or systemd-resolved listens there; dcos-net needs the port on every node",
      fix: "stop and disable it", command: "dcosforge exec --node NODE -- ss -lntup",
      source: "dcos/dcos-net apps/dcos_dns/src/dcos_dns_udp_server.erl"),
    KnownFault(
      "net-modules", "the kernel lacks modules that dcos-net needs",
      signs: [
        .init(.journal(.dnsForwarder), "Module…not found")
      ],
      cause: "ip_vs_wlc, dummy, xt_ipvs or vxlan are not there for the running kernel",
      fix: "install the kernel's modules for the running release, or start the matching kernel",
      command: "dcosforge exec --node NODE -- modprobe ip_vs_wlc",
      source: "dcos/dcos packages/dcos-net/extra/dcos-net.service; kmod tools/modprobe.c"),
    KnownFault(
      "net-ipv6-off", "IPv6 is off while DC/OS expects it",
      signs: [
        // Not the dotted key: sysctl prints that when it succeeds.
        .init(.journal(.dnsForwarder), "cannot stat /proc/sys/net/ipv6/conf/spartan/")
      ],
      cause: "the kernel was started with ipv6.disable=1 and enable_ipv6 is true",
      fix: "set enable_ipv6: 'false' in the DC/OS configuration, or switch IPv6 on in the kernel",
      command: "dcosforge explain enable_ipv6",
      source: "dcos/dcos packages/dcos-net/extra/dcos-net.service"),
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
        "dcos-net gives these names and knows no masters yet: it is dcos-net that fails, "
        + "not the configuration",
      fix: "look at dns-forwarder on the same node first",
      command: "dcosforge logs NODE --component dns-forwarder",
      source: "apache/mesos src/zookeeper/zookeeper.cpp; dcos/dcos pull request 662"),
    KnownFault(
      "hostname-unresolvable", "the node's own name does not resolve",
      signs: [
        .init(.journal(.marathon), "UnknownHostException")
      ],
      cause: "Marathon looks up its own host name, and exits when that fails",
      fix: "put it into /etc/hosts or DNS", command: "dcosforge exec --node NODE -- hostname -f",
      source: "mesosphere/marathon MarathonConf.scala, issue 2482"),
    KnownFault(
      "name-server-silent", "a name server does not answer",
      cause:
        "it is down, or the node does not reach it; names outside the cluster do not resolve, so "
        + "images are not pulled",
      fix:
        "bring it back; others are named in `network.resolvers` and in `resolvers` of the DC/OS "
        + "configuration",
      command: "dcosforge exec --node NODE -- cat /etc/resolv.conf",
      source: "DC/OS: resolvers must be reachable from all nodes"),
    KnownFault(
      "dns-forwarder-down", "dcos-net does not answer names",
      cause:
        "dcos-net fails at start for want of a synchronised clock, kernel modules, IPv6 or port 53",
      fix: "its journal says which; it tries again every 5 s",
      command: "dcosforge logs NODE --component dns-forwarder", source: "dcos-net's ExecStartPre"),
    KnownFault(
      "marathon-no-leader", "Marathon has no leader",
      cause: "it starts after Mesos-DNS answers leader.mesos, and elects through ZooKeeper",
      fix: "see the checks before it; then its journal",
      command: "dcosforge logs NODE --component marathon",
      source: "mesosphere/marathon api/LeaderProxyFilter.scala"),
    KnownFault(
      "jobs-down", "Metronome does not answer",
      cause: "it starts once leader.mesos resolves, and answers 503 until it has a leader",
      fix: "wait a minute, then read its journal", command: "dcosforge logs NODE --component jobs",
      source: "dcos/metronome api/v1/LeaderProxyFilter.scala"),
    KnownFault(
      "router-other-release", "another release of DC/OS runs than the file says",
      cause:
        "dcos.version in the cluster file was changed after the installation, or an upgrade is not "
        + "finished",
      fix: "`dcosforge up` upgrades the nodes, or goes on with it; see docs/upgrading.md",
      command: "dcosforge plan", source: "DC/OS: /dcos-metadata/dcos-version.json"),
    KnownFault(
      "router-down", "Admin Router does not answer",
      cause: "it waits for marathon.mesos and leader.mesos, and in 1.11 for the cluster id",
      fix: "see the checks before it; then its journal",
      command: "dcosforge logs NODE --component admin-router",
      source: "dcos/dcos packages/adminrouter"),
    KnownFault(
      "not-installed", "DC/OS is not on the node",
      cause: "the node was wiped or never installed",
      fix: "`dcosforge up` installs it and leaves the others alone", command: "dcosforge plan",
      source: "/opt/mesosphere"),
  ]

  static let building: [KnownFault] = [
    KnownFault(
      "leftovers", "an earlier installation is in the way",
      signs: [
        .init(.error, "DC/OS is already installed")
      ],
      cause:
        "DC/OS has no uninstall, and an old ZooKeeper id or agent identity spoils a new "
        + "installation",
      fix: "give the node a new disk: `dcosforge wipe NODE`, then `up`",
      command: "dcosforge wipe NODE",
      source: "dcos/dcos gen/build_deploy/bash.py"),
    KnownFault(
      "docker-misread", "the installer takes this Docker for one that is too old",
      cause:
        "before 1.11.12, 1.12.5 and 1.13.4 its preflight reads docker-init's version from Docker "
        + "19.03 on",
      fix: "pin an older docker-ce in `packages.docker`",
      command: "dcosforge exec --node NODE -- docker version",
      source: "dcos/dcos gen/build_deploy/bash.py; dcos-ansible pull request 46"),
    KnownFault(
      "selinux", "SELinux is enforcing",
      signs: [.init(.error, "Is SELinux disabled?", "Is SELinux in…mode?")],
      cause: "DC/OS 1.11 refuses it",
      fix: "permissive now and after a reboot: `dcosforge up` sets both",
      command: "dcosforge exec --node NODE -- getenforce",
      source: "dcos/dcos gen/build_deploy/bash.py"),
    KnownFault(
      "xfs-ftype", "the file system under Docker cannot carry overlay2",
      signs: [.init(.error, "ftype=1")],
      cause: "XFS was made with ftype=0",
      fix: "make the image's file system again with mkfs.xfs -n ftype=1",
      command: "dcosforge exec --node NODE -- xfs_info /",
      source: "dcos/dcos gen/build_deploy/bash.py, pull requests 2768, 2822"),
    KnownFault(
      "nogroup", "the group nogroup does not exist",
      signs: [.init(.error, "group 'nogroup'")],
      cause: "the preflight before 1.11.12, 1.12.5 and 1.13.6 demands it",
      fix: "`groupadd nogroup`: `dcosforge up` does",
      command: "dcosforge exec --node NODE -- groupadd nogroup",
      source: "dcos/dcos gen/build_deploy/bash.py"),
    KnownFault(
      "generation-rejected", "dcos_generate_config.sh failed",
      cause: "a parameter is wrong, the installer is incomplete, or Docker cannot run it",
      fix: "the error says which; `dcosforge validate` checks the parameters",
      command: "dcosforge validate", source: "DC/OS genconf"),
    KnownFault(
      "installation-not-served", "the nodes cannot fetch the installation",
      signs: [
        .init(.error, "Unable to fetch package")
      ],
      cause:
        "the web server on the bootstrap node does not run, serves another folder, "
        + "or cannot be reached",
      fix:
        "`dcosforge up` starts it again; see that port and address of bootstrap_url are the "
        + "bootstrap node's",
      command: "dcosforge exec --role bootstrap -- docker ps",
      source: "dcos/dcos pkgpanda/actions.py; dcos-vagrant issue 57"),
    KnownFault(
      "installation-torn", "the installation was ended from outside",
      cause: "the machine ran out of memory, was stopped, or somebody killed it",
      fix: "`dcosforge up` goes on where that is possible and says where only a wipe helps",
      command: "dcosforge logs NODE --component install", source: "systemd: transient units"),
    KnownFault(
      "installation-failed", "dcos_install.sh failed",
      cause: "the end of its output and of the journal of dcos-setup is in the error",
      fix: "fix what it names and run `dcosforge up`; if it fails again, reimage the node",
      command: "dcosforge logs NODE --component install",
      source: "dcos/dcos gen/build_deploy/bash.py"),
    KnownFault(
      "image-checksum", "a file is not the one that the cluster file names",
      cause: "the download was cut off, or the file was replaced at its source",
      fix: "check where it came from, then correct the sha256", command: "sha256sum FILE",
      source: "the cluster file's sha256"),
    KnownFault(
      "disk-too-small", "the image is larger than the machine's disk",
      cause: "a copy-on-write disk cannot be smaller than what it starts from",
      fix: "give the machine a larger disk in `sizes`", command: "qemu-img info IMAGE",
      source: "QEMU: backing files"),
    KnownFault(
      "cloud-init", "cloud-init ended with an error",
      cause: "the image has no cloud-init or an old one, or a setting in it failed",
      fix: "read its log on the node",
      command: "dcosforge exec --node NODE -- cloud-init status --long",
      source: "cloud-init: status"),
  ]
}
