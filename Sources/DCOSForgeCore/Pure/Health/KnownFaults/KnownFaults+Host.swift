import ForgeModel

/// The known faults of the hypervisor host's daemons, networks, permissions and QEMU.
extension KnownFaults {
  static let hosts: [KnownFault] = [
    KnownFault(
      "virtlogd-down", "virtlogd is not running",
      signs: [.init(.error, "Failed to connect socket to…virtlogd-sock")],
      cause: "libvirt needs virtlogd to start a VM, and the virtlogd socket is stopped or masked",
      fix: "start it on the host", cure: .onHypervisor("systemctl enable --now virtlogd.socket"),
      command: .onHypervisor("systemctl status virtlogd.socket", asRoot: false),
      source: "libvirt src/logging/log_manager.c, src/rpc/virnetsocket.c"),
    KnownFault(
      "libvirt-denied", "permission denied when connecting to libvirt",
      signs: [
        .init(
          .error, "Failed to connect socket to…Permission denied", "no polkit agent available",
          "access denied by policy")
      ],
      cause: "the user is not in the libvirt group, or has not logged in since joining it",
      fix: "join that group on the host, then log in again",
      cure: .onHypervisor(["sh", "-c", #"usermod -aG libvirt "$SUDO_USER""#]),
      command: .onHypervisor("id", asRoot: false),
      source: "libvirt src/rpc/virnetsocket.c, src/util/virpolkit.c"),
    KnownFault(
      "libvirt-driver-down", "libvirt's storage or network daemon is not running",
      signs: [
        .init(
          .error, "Failed to connect socket to…virtstoraged-sock",
          "Failed to connect socket to…virtnetworkd-sock")
      ],
      cause: "the host runs modular daemons, and some of their sockets are not started",
      fix: "start them on the host",
      cure: .onHypervisor("systemctl enable --now virtstoraged.socket virtnetworkd.socket"),
      command: .onHypervisor(
        "systemctl status virtstoraged.socket virtnetworkd.socket", asRoot: false),
      source: "libvirt src/rpc/virnetsocket.c"),
    KnownFault(
      "libvirt-down", "the libvirt daemon is not running",
      signs: [
        .init(
          .error, "Failed to connect socket to…libvirt-sock",
          "Failed to connect socket to…virtqemud-sock")
      ],
      cause: "the daemon is stopped or not installed",
      fix:
        "start it on the host", cure: .onHypervisor("systemctl enable --now libvirtd.socket"),
      command: .onHypervisor("systemctl status libvirtd.socket virtqemud.socket", asRoot: false),
      next: [
        .fix(
          "libvirt-down", "with modular daemons, as on Fedora and RHEL",
          command: .onHypervisor([
            "systemctl", "enable", "--now", "virtqemud.socket", "virtstoraged.socket",
            "virtnetworkd.socket", "virtproxyd.socket",
          ])),
        .fix(
          "libvirt-down",
          "if the host has neither, install the daemon (libvirt-daemon-system on Debian)"),
      ],
      source: "libvirt src/rpc/virnetsocket.c"),
    KnownFault(
      "libvirt-no-driver", "libvirt has no driver for the URI",
      signs: [.init(.error, "no connection driver available")],
      cause: "hypervisor.uri is misspelled, or libvirt's QEMU driver is not installed",
      fix: "correct the URI, or install libvirt-daemon-driver-qemu and restart libvirtd",
      command: .virsh("version"),
      source: "libvirt src/util/virerror.c"),
    KnownFault(
      "dnsmasq-missing", "dnsmasq is not installed on the host",
      signs: [.init(.error, "Unable to find 'dnsmasq' binary", "Cannot check dnsmasq binary")],
      cause: "libvirt runs dnsmasq for DHCP and DNS on its networks",
      fix: "install dnsmasq-base (Debian, Ubuntu) or dnsmasq, then restart libvirtd",
      command: .onHypervisor("/usr/sbin/dnsmasq --version", asRoot: false),
      source: "libvirt src/util/virdnsmasq.c"),
    KnownFault(
      "dnsmasq-port-taken", "the DNS or DHCP port is in use on the host",
      signs: [
        .init(
          .error, "failed to create listening socket…Address already in use",
          "failed to bind DHCP server socket…Address already in use")
      ],
      cause: "another dnsmasq, named or DHCP server listens on all addresses",
      fix:
        "stop that server, or bind it to its own interfaces: `interface=` and `bind-interfaces` "
        + "in dnsmasq.conf", command: .onHypervisor("ss -lntup"),
      source: "libvirt src/util/vircommand.c; dnsmasq 2.90"),
    KnownFault(
      "firewalld-zone-missing", "firewalld on the host has no libvirt zone",
      signs: [.init(.error, "'libvirt' zone is missing", "can't find the 'libvirt' zone")],
      cause: "firewalld was not reloaded after libvirt was installed, or is older than 0.7",
      fix:
        "reload firewalld, which deletes the rules that are not permanent; reinstall libvirt's "
        + "network driver first if the zone stays missing",
      cure: .onHypervisor("firewall-cmd --reload"),
      command: .onHypervisor("firewall-cmd --get-zones"),
      source: "libvirt src/network/bridge_driver_linux.c"),
    KnownFault(
      "host-firewall-missing", "libvirt cannot find a firewall backend",
      signs: [
        .init(
          .error, "Failed to initialize a valid firewall backend",
          "No firewall backend is available", "could not find a usable firewall backend",
          "requested firewall_backend…is not available", "Cannot find '…tables' in path")
      ],
      cause: "iptables, ebtables or nftables is not installed on the host",
      fix:
        "install iptables and ebtables, or nftables if /etc/libvirt/network.conf selects it; "
        + "then restart libvirtd",
      command: .onHypervisor("whereis iptables ebtables nft", asRoot: false),
      source: "libvirt src/util/virfirewall.c, vircommand.c, src/network/bridge_driver_conf.c"),
    KnownFault(
      "host-firewall-rules", "libvirt cannot apply its firewall rules",
      signs: [.init(.error, "Failed to apply firewall rules", "Failed to apply firewall command")],
      cause:
        "the host's rules were flushed, or the running kernel lacks the NAT modules, as after "
        + "an update without a reboot",
      fix:
        "restart libvirtd (or virtnetworkd), which recreates its chains; after a kernel update, "
        + "reboot the host", command: .onHypervisor("journalctl -b -u libvirtd -u virtnetworkd"),
      source: "libvirt src/util/virfirewall.c"),
    KnownFault(
      "bridge-not-permitted", "libvirt is not permitted to create a bridge",
      signs: [
        .init(
          .error, "error creating bridge interface…Operation not permitted",
          "Unable to create bridge…Operation not permitted")
      ],
      cause: "libvirt runs without CAP_NET_ADMIN: as qemu:///session, or in a container",
      fix: "set hypervisor.uri to qemu:///system", command: .virsh("uri"),
      source: "libvirt src/util/virnetdevbridge.c"),
    KnownFault(
      "bridge-missing", "the bridge does not exist on the host",
      signs: [.init(.error, "Cannot get interface MTU on…No such device", "to nonexistent bridge")],
      cause:
        "network.name does not match a bridge on the host, or the network's bridge was deleted",
      fix:
        "create the bridge or correct the name; for a libvirt network, stop it with virsh "
        + "net-destroy, and \(dcosforge: "repair --auto") starts it again",
      command: .onHypervisor("ip link show type bridge", asRoot: false),
      source: "libvirt src/util/virnetdev.c"),
    KnownFault(
      "bridge-left-over", "the network's bridge exists although the network is stopped",
      signs: [.init(.error, "error creating bridge interface…File exists", "use by interface dcf")],
      cause: "libvirtd was killed while it started the network, and cannot remove the bridge",
      fix: "on the host: `ip link delete` the bridge that the error names",
      command: .onHypervisor("ip link show type bridge", asRoot: false),
      source: "libvirt src/network/bridge_driver.c"),
    KnownFault(
      "vm-detached", "running VMs are not attached to their bridge",
      cause:
        "the network was stopped or the bridge was deleted while the VMs ran; starting it again "
        + "does not attach them",
      fix:
        "\(dcosforge: "repair --auto") starts the network and attaches the VMs, which keep running",
      command: .dcosforge("repair"), next: [.repair], source: "libvirt src/qemu/qemu_hotplug.c"),
    KnownFault(
      "bridge-unusable", "the host cannot reach its VMs over their bridge",
      cause:
        "a network manager, a VPN or a command has taken the bridge or a port down, removed its "
        + "address, or routed its subnet elsewhere",
      fix: "run the `ip` command that \(dcosforge: "diagnose") prints",
      command: .onHypervisor("ip address show type bridge", asRoot: false), source: "ip-link(8)"),
    KnownFault(
      "forwarding-off", "the host does not forward the packets of its NAT network",
      cause:
        "libvirt enables forwarding and adds its NAT rules only when the network starts; `sysctl "
        + "--system` or a reloaded firewall can undo that",
      fix:
        "enable forwarding on the host", cure: .onHypervisor("sysctl -w net.ipv4.ip_forward=1"),
      command: .onHypervisor("sysctl net.ipv4.ip_forward"),
      next: [
        .fix(
          "forwarding-off",
          "restart libvirtd (or virtnetworkd), which restores the rules; the VMs keep running")
      ], source: "libvirt src/network/bridge_driver.c"),
    KnownFault(
      "forwarding-dropped", "a firewall drops the packets that libvirt forwards",
      cause:
        "libvirt's nftables backend has a table of its own, which cannot override the drop policy "
        + "of another table's forward chain",
      fix:
        "set firewall_backend = \"iptables\" in /etc/libvirt/network.conf, then restart "
        + "virtnetworkd (or libvirtd); the VMs keep running",
      command: .onHypervisor("nft list ruleset"),
      source: "libvirt src/network/network_nftables.c; moby/moby issue 52612"),
    KnownFault(
      "ssh-forwarding-off", "the hypervisor host's sshd forbids forwarding",
      cause: "dcosforge reaches libvirt's socket and the nodes through forwardings of one login",
      fix:
        "set AllowTcpForwarding and AllowStreamLocalForwarding to yes or local in the host's "
        + "sshd_config, without DisableForwarding or a key option that forbids it; then "
        + "reload sshd",
      command: .onHypervisor("sshd -T"), source: "sshd_config(5)"),
    KnownFault(
      "tun-missing", "the host has no usable /dev/net/tun",
      signs: [.init(.error, "is tun module loaded?")],
      cause: "the tun module is not loaded, or libvirt runs in a container without the device",
      fix: "pass /dev/net/tun through to a container, or load the module",
      cure: .onHypervisor("modprobe tun"),
      command: .onHypervisor("ls -l /dev/net/tun", asRoot: false),
      source: "libvirt src/util/virnetdevtap.c"),
    KnownFault(
      "qemu-img-missing", "qemu-img is not installed on the host",
      signs: [.init(.error, "not supported without qemu-img", "unable to find qemu-img")],
      cause: "libvirt needs qemu-img to create qcow2 volumes",
      fix: "install qemu-utils (Debian, Ubuntu) or qemu-img",
      command: .onHypervisor("qemu-img --version", asRoot: false),
      source: "libvirt src/storage/storage_util.c"),
    KnownFault(
      "image-locked", "a disk image is in use by another process",
      signs: [
        .init(
          .error, "Failed to get \"write\" lock", "Failed to get shared \"write\" lock",
          "Is another process using the image")
      ],
      cause: "another QEMU, qemu-nbd or qemu-img has the disk or its backing file open",
      fix: "stop that process; do not disable locking, because two writers corrupt the image",
      command: .onHypervisor("lslocks"),
      source: "QEMU 7.2 block/file-posix.c"),
    KnownFault(
      "disk-denied", "QEMU is denied access to a disk",
      signs: [
        .init(
          .error, "Cannot access storage file…Permission denied",
          "Cannot access backing file…Permission denied",
          "process exited while connecting to monitor…Could not open…Permission denied",
          "unexpectedly closed the monitor…Could not open…Permission denied")
      ],
      cause:
        "the QEMU user cannot enter a parent directory, such as a home directory, or AppArmor "
        + "or SELinux denies access",
      fix:
        "`chmod o+x` each parent directory; for a new cluster, remove hypervisor.pool_path",
      command: .dcosforge("doctor"),
      source: "libvirt src/storage_file/storage_source.c; QEMU 7.2"),
    KnownFault(
      "disk-missing", "a disk or its backing file does not exist",
      signs: [
        .init(
          .error, "Cannot access storage file…No such file",
          "Cannot access backing file…No such file")
      ],
      cause: "the file was deleted or moved, or the pool's file system is not mounted",
      fix: "mount or restore it", command: .dcosforge("plan"), orWipe: true,
      source: "libvirt src/storage_file/storage_source.c"),
    KnownFault(
      "apparmor-profile", "the domain's AppArmor profile cannot be loaded",
      signs: [.init(.error, "cannot load AppArmor profile")],
      cause:
        "virt-aa-helper failed: it rejects a disk path, or the AppArmor tools or libvirt's "
        + "templates are missing",
      fix:
        "check libvirt's journal for the reason; for a new cluster, use the default "
        + "hypervisor.pool_path", command: .onHypervisor("journalctl -b -u libvirtd -u virtqemud"),
      source: "libvirt src/security/security_apparmor.c"),
    KnownFault(
      "console-log-denied", "virtlogd is denied access to a log file",
      signs: [
        .init(
          .error, "Unable to open file: …Permission denied",
          "Unable to delete file …Permission denied")
      ],
      cause:
        "SELinux allows virtlogd to write only to directories labeled for it, and not to files "
        + "owned by other users",
      fix:
        "make root the owner of the file and its directory, and restore their labels",
      cure: .onHypervisor("restorecon -R /var/log/libvirt"),
      command: .onHypervisor("ausearch -m avc -c virtlogd -ts recent"),
      source: "libvirt src/util/virrotatingfile.c; stackhpc/ansible-role-libvirt-vm issue 56"),
    KnownFault(
      "selinux-label", "libvirt cannot set the SELinux label of a file",
      signs: [.init(.error, "unable to set security context")],
      cause:
        "the pool is on a file system that does not support labels, such as NFS, or the file is "
        + "immutable",
      fix: "move hypervisor.pool_path to a local disk, or allow NFS",
      cure: .onHypervisor("setsebool -P virt_use_nfs on"),
      command: .onHypervisor("getsebool virt_use_nfs", asRoot: false),
      source: "libvirt src/security/security_selinux.c"),
    KnownFault(
      "pool-path-in-use", "another storage pool already uses the directory",
      signs: [.init(.error, "Storage source conflict with pool")],
      cause:
        "libvirt allows one pool per directory, and the default pool uses /var/lib/libvirt/images",
      fix: "set the hypervisor's pool_path to a dedicated directory",
      command: .virsh("pool-list --all --details"),
      source: "libvirt src/conf/virstorageobj.c"),
    KnownFault(
      "host-disk-full", "the storage pool's file system is full",
      signs: [
        .init(.hypervisorError, "No space left on device")
      ],
      cause: "the host has no space left for the volumes",
      fix: "free up space on the host, or set hypervisor.pool_path to a larger file system",
      command: .virsh("pool-list --all --details"),
      source: "write(2): ENOSPC"),
    KnownFault(
      "libvirt-out-of-reach", "libvirt is unreachable",
      cause: "libvirtd is not running, the URI is wrong, or the user lacks permission",
      fix: "start libvirtd, correct hypervisor.uri, or add the user to the libvirt group",
      command: .virsh("list --all"),
      next: [
        .external(.startHypervisor, "start the host and its libvirtd, or join the libvirt group"),
        .edit("correct hypervisor.uri"),
      ], source: "libvirt: connection URIs"),
    KnownFault(
      "network-in-use", "the network's subnet is already in use on the host",
      signs: [.init(.error, "already in use by interface")],
      cause: "another network or interface on the host uses the same subnet",
      fix: "choose another subnet in network.cidr, or stop the other network",
      command: .virsh("net-list --all"), source: "libvirt: virNetworkCreate"),
    KnownFault(
      "host-memory", "the host does not have enough memory for the cluster",
      signs: [.init(.hypervisorError, "Cannot allocate memory", "cannot set up guest memory")],
      cause: "the VMs need more memory in total than the host has free",
      fix: "reduce the memory in `sizes`, run fewer VMs, or use a larger host",
      command: .virsh("nodememstats"),
      source: "QEMU: memory is allocated at startup"),
  ]
}
